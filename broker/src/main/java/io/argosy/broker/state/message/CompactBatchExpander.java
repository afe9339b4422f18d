package io.argosy.broker.state.message;

import com.google.protobuf.CodedOutputStream;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import io.argosy.wire.batch.MessageIdFormatter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Converts a compact batch (the batch format of the Argosy client) into individual serialized
 * apache.rocketmq.v2.Message values, for consumers that cannot read batches. The batch already holds each message's
 * tag, keys and properties in protobuf format, so they are copied unchanged. Not thread-safe.
 */
public final class CompactBatchExpander {

    // Protobuf field numbers in RocketMQ's Message and Resource types.
    private static final int TOPIC_FIELD = 1;
    private static final int SYSTEM_PROPERTIES_FIELD = 3;
    private static final int BODY_FIELD = 4;
    private static final int RESOURCE_NAME_FIELD = 2;

    // Protobuf field numbers in RocketMQ's SystemProperties type.
    private static final int MESSAGE_ID_FIELD = 3;
    private static final int BODY_ENCODING_FIELD = 5;
    private static final int MESSAGE_TYPE_FIELD = 6;
    private static final int BORN_TIMESTAMP_FIELD = 7;
    private static final int BORN_HOST_FIELD = 8;
    private static final int DELIVERY_TIMESTAMP_FIELD = 11;
    private static final int QUEUE_ID_FIELD = 13;
    private static final int ENCODING_IDENTITY = 1;

    /** An upper bound on a message's growth when it gets its own topic, id, timestamps and field tags. */
    private static final int MESSAGE_BYTES_MAX = 512;

    /** The field tags and lengths of one message's topic, topic name, system properties, id and body. */
    private static final int FRAMING_BYTES = 10;

    private static final int DELIVERY_TIMESTAMP_BYTES = 12;

    private final CompactBatch batch;
    private final ByteBuffer bytes;
    private final ByteBuffer bodies;
    private final CompactBatchCursor cursor;
    private final byte[] topic;
    private final boolean delayed;

    /** The encoded system properties that all messages of the batch share. */
    private final byte[] sharedProperties;

    /**
     * Prepares to convert the messages of one batch.
     *
     * @param bodies the batch's uncompressed message bodies, from {@link CompactBatch#decompressBodies}
     */
    public CompactBatchExpander(CompactBatch batch, ByteBuffer bodies, String topic) {
        this.batch = batch;
        this.bytes = batch.bytes();
        this.bodies = bodies;
        this.cursor = batch.cursor();
        this.delayed = batch.hasDelayedOrHalfMessages() && batch.dueMillis(0) != CompactBatch.HALF_MESSAGE_DUE_TIME;
        this.topic = topic.getBytes(StandardCharsets.UTF_8);
        try {
            this.sharedProperties = sharedProperties();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // unreachable: the array is large enough
        }
    }

    /** Returns an upper bound of the total size of the batch's messages after conversion to individual messages. */
    public static long expandedBytesMax(CompactBatch batch) {
        long each = (long) MESSAGE_BYTES_MAX + batch.bornHost().getBytes(StandardCharsets.UTF_8).length;
        return batch.metaBytes() + batch.bodiesBytes() + each * batch.count();
    }

    /** Estimates the expanded size of the batch, in constant time and to within a few bytes per message. */
    public long sizeBytes() {
        long each = (long) FRAMING_BYTES
                + topic.length
                + MessageIdFormatter.LENGTH
                + sharedProperties.length
                + (delayed ? DELIVERY_TIMESTAMP_BYTES : 0);
        return batch.metaBytes() + batch.bodiesBytes() + each * batch.count();
    }

    private byte[] sharedProperties() throws IOException {
        byte[] host = batch.bornHost().getBytes(StandardCharsets.UTF_8);
        byte[] written = new byte[64 + host.length];
        CodedOutputStream out = CodedOutputStream.newInstance(written);
        out.writeEnum(BODY_ENCODING_FIELD, ENCODING_IDENTITY);
        out.writeEnum(MESSAGE_TYPE_FIELD, messageType());
        ProtoFieldWriter.writeTimeField(out, BORN_TIMESTAMP_FIELD, batch.bornMillis());
        out.writeByteArray(BORN_HOST_FIELD, host);
        out.writeInt32(QUEUE_ID_FIELD, batch.queueId());
        return Arrays.copyOf(written, out.getTotalBytesWritten());
    }

    private int messageType() {
        if (batch.hasDelayedOrHalfMessages()) {
            return delayed ? ProtoMessageValidator.TYPE_DELAY : ProtoMessageValidator.TYPE_TRANSACTION;
        }
        if (SystemPropertyReader.hasPriorities(batch)) {
            return ProtoMessageValidator.TYPE_PRIORITY;
        }
        return batch.hasMessageGroups() ? ProtoMessageValidator.TYPE_FIFO : ProtoMessageValidator.TYPE_NORMAL;
    }

    /** Expands one message. The ordinal must not decrease between calls. */
    public ByteBuffer message(int ordinal) {
        cursor.moveTo(ordinal);
        return message(cursor);
    }

    /** Expands the cursor's message. Stateless, so threads with their own cursors may call it concurrently. */
    public ByteBuffer message(CompactBatchCursor cursor) {
        int ordinal = cursor.ordinal();
        int topicBytes = CodedOutputStream.computeByteArraySize(RESOURCE_NAME_FIELD, topic);
        int systemBytes = cursor.systemPropertiesLength()
                + CodedOutputStream.computeTagSize(MESSAGE_ID_FIELD)
                + 1
                + MessageIdFormatter.LENGTH
                + sharedProperties.length
                + (delayed
                        ? ProtoFieldWriter.encodedFieldSize(
                                DELIVERY_TIMESTAMP_FIELD, ProtoFieldWriter.encodedTimeSize(batch.dueMillis(ordinal)))
                        : 0);
        int size = ProtoFieldWriter.encodedFieldSize(TOPIC_FIELD, topicBytes)
                + cursor.propertiesLength()
                + ProtoFieldWriter.encodedFieldSize(SYSTEM_PROPERTIES_FIELD, systemBytes)
                + ProtoFieldWriter.encodedFieldSize(BODY_FIELD, cursor.bodyLength());
        byte[] message = new byte[size];
        CodedOutputStream out = CodedOutputStream.newInstance(message);
        try {
            ProtoFieldWriter.writeHeader(out, TOPIC_FIELD, topicBytes);
            out.writeByteArray(RESOURCE_NAME_FIELD, topic);
            ProtoFieldWriter.copy(bytes, cursor.propertiesPosition(), cursor.propertiesLength(), out);
            ProtoFieldWriter.writeHeader(out, SYSTEM_PROPERTIES_FIELD, systemBytes);
            ProtoFieldWriter.copy(bytes, cursor.systemPropertiesPosition(), cursor.systemPropertiesLength(), out);
            byte[] id = new byte[MessageIdFormatter.LENGTH];
            batch.writeMessageId(ordinal, id, 0);
            out.writeByteArray(MESSAGE_ID_FIELD, id);
            out.writeRawBytes(sharedProperties);
            if (delayed) {
                ProtoFieldWriter.writeTimeField(out, DELIVERY_TIMESTAMP_FIELD, batch.dueMillis(ordinal));
            }
            ProtoFieldWriter.writeHeader(out, BODY_FIELD, cursor.bodyLength());
            ProtoFieldWriter.copy(bodies, cursor.bodyPosition(), cursor.bodyLength(), out);
            out.checkNoSpaceLeft();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // unreachable: the array has the exact size
        }
        return ByteBuffer.wrap(message);
    }
}
