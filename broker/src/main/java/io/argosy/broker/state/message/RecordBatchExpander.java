package io.argosy.broker.state.message;

import static com.google.protobuf.CodedOutputStream.computeEnumSize;
import static com.google.protobuf.CodedOutputStream.computeInt32Size;
import static com.google.protobuf.CodedOutputStream.computeStringSize;
import static io.argosy.broker.state.message.ProtoFieldWriter.encodedFieldSize;

import com.google.protobuf.CodedOutputStream;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.records.RecordBatchBuilder;
import io.argosy.broker.state.records.RecordCursor;
import io.argosy.wire.batch.MessageIdFormatter;
import io.argosy.wire.protocol.KafkaAttributes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Converts the records of a Kafka batch into serialized apache.rocketmq.v2.Message values, for the consumers of other
 * protocols. It decompresses the batch once, and converts only the records that are read. Immutable.
 */
public final class RecordBatchExpander {
    // Protobuf field numbers in RocketMQ's Message and Resource types, and in a user property.
    private static final int TOPIC_FIELD = 1;
    private static final int USER_PROPERTY_FIELD = 2;
    private static final int SYSTEM_PROPERTIES_FIELD = 3;
    private static final int BODY_FIELD = 4;
    private static final int RESOURCE_NAME_FIELD = 2;
    private static final int NAME_FIELD = 1;
    private static final int VALUE_FIELD = 2;

    // Protobuf field numbers in RocketMQ's SystemProperties type.
    private static final int KEYS_FIELD = 2;
    private static final int MESSAGE_ID_FIELD = 3;
    private static final int BODY_ENCODING_FIELD = 5;
    private static final int MESSAGE_TYPE_FIELD = 6;
    private static final int BORN_TIMESTAMP_FIELD = 7;
    private static final int BORN_HOST_FIELD = 8;
    private static final int QUEUE_ID_FIELD = 13;

    private static final int ENCODING_IDENTITY = 1;

    private static final int RECORDS_PER_BOOKMARK = 128;

    private final long messageIdSeed;
    private final long timestampMillis;
    private final int queueId;
    private final int firstIndex;
    private final int count;

    /** Cursors before every {@value #RECORDS_PER_BOOKMARK}th record, so that a read does not scan the whole batch. */
    private final List<RecordCursor> bookmarks = new ArrayList<>();

    public RecordBatchExpander(PublishRecords command) {
        this.messageIdSeed = command.messageIdSeed();
        this.timestampMillis = command.timestampMillis();
        this.queueId = command.queueId();
        this.firstIndex = command.batch().firstIndex();
        this.count = command.batch().count();
        RecordCursor cursor = command.batch().cursorWithoutSpareMemory();
        for (int index = 0; index < count; index += RECORDS_PER_BOOKMARK) {
            bookmarks.add(advance(cursor, index - 1).fork());
        }
    }

    /** Returns the ID of the record with the given position in the command's batch. */
    public static String messageId(PublishRecords command, int index) {
        return messageId(
                command.messageIdSeed(),
                command.timestampMillis(),
                command.batch().firstIndex() + index);
    }

    private static String messageId(long seed, long timestampMillis, int index) {
        return MessageIdFormatter.format(seed, MessageIdFormatter.toMessageIdSeconds(timestampMillis), index);
    }

    public int count() {
        return count;
    }

    /** Returns the size of the decompressed records, which this object keeps in memory. */
    public int sizeBytes() {
        return bookmarks.get(0).recordsBytes();
    }

    /** Returns the messages by their position in the batch, for one thread. The position must not decrease. */
    public IntFunction<ByteBuffer> messages(String topic) {
        return new IntFunction<>() {
            private RecordCursor cursor = bookmarks.get(0).fork();

            @Override
            public ByteBuffer apply(int index) {
                if (index - cursor.index() > RECORDS_PER_BOOKMARK) {
                    cursor = bookmarks.get(index / RECORDS_PER_BOOKMARK).fork();
                }
                try {
                    return encode(advance(cursor, index), topic);
                } catch (IOException e) {
                    throw new UncheckedIOException(e); // unreachable: the array has the exact size
                }
            }
        };
    }

    private static RecordCursor advance(RecordCursor cursor, int index) {
        while (cursor.index() < index) {
            if (!cursor.next()) {
                throw new IndexOutOfBoundsException("the batch has no record " + index);
            }
        }
        return cursor;
    }

    private ByteBuffer encode(RecordCursor record, String topic) throws IOException {
        RecordAttributes attributes = new RecordAttributes(record);
        Map<String, String> properties = attributes.properties;
        ByteBuffer original = attributes.isExact() ? null : originalOf(record);
        if (!attributes.isExact() && original == null) {
            properties.put(RecordAttributes.TRUNCATED_PROPERTY, "true");
        }
        ByteBuffer body = record.value();
        if (body == null) {
            body = ByteBuffer.allocate(0);
            properties.put(RecordAttributes.NULL_PROPERTY, "true");
        }
        ByteBuffer system = systemProperties(record, attributes.key.orElse(null));
        int topicBytes = computeStringSize(RESOURCE_NAME_FIELD, topic);
        int size = encodedFieldSize(TOPIC_FIELD, topicBytes)
                + encodedFieldSize(SYSTEM_PROPERTIES_FIELD, system.remaining())
                + encodedFieldSize(BODY_FIELD, body.remaining())
                + (original == null ? 0 : encodedFieldSize(KafkaAttributes.FIELD_NUMBER, original.remaining()));
        for (Map.Entry<String, String> property : properties.entrySet()) {
            size += encodedFieldSize(USER_PROPERTY_FIELD, propertyBytes(property));
        }

        byte[] message = new byte[size];
        CodedOutputStream out = CodedOutputStream.newInstance(message);
        ProtoFieldWriter.writeHeader(out, TOPIC_FIELD, topicBytes);
        out.writeString(RESOURCE_NAME_FIELD, topic);
        for (Map.Entry<String, String> property : properties.entrySet()) {
            ProtoFieldWriter.writeHeader(out, USER_PROPERTY_FIELD, propertyBytes(property));
            out.writeString(NAME_FIELD, property.getKey());
            out.writeString(VALUE_FIELD, property.getValue());
        }
        writeField(out, SYSTEM_PROPERTIES_FIELD, system);
        writeField(out, BODY_FIELD, body);
        if (original != null) {
            writeField(out, KafkaAttributes.FIELD_NUMBER, original);
        }
        out.checkNoSpaceLeft();
        return ByteBuffer.wrap(message);
    }

    private static @Nullable ByteBuffer originalOf(RecordCursor record) {
        ByteBuffer key = record.key();
        int bytes =
                (key == null ? 0 : key.remaining()) + record.encodedHeaders().remaining();
        return bytes <= KafkaAttributes.BYTES_MAX ? RecordBatchBuilder.encodeKeyAndHeaders(record) : null;
    }

    private ByteBuffer systemProperties(RecordCursor record, @Nullable String key) throws IOException {
        long bornMillis = record.timestampMillis() < 0 ? timestampMillis : record.timestampMillis();
        int size = (key == null ? 0 : computeStringSize(KEYS_FIELD, key))
                + encodedFieldSize(MESSAGE_ID_FIELD, MessageIdFormatter.LENGTH)
                + computeEnumSize(BODY_ENCODING_FIELD, ENCODING_IDENTITY)
                + computeEnumSize(MESSAGE_TYPE_FIELD, ProtoMessageValidator.TYPE_NORMAL)
                + encodedFieldSize(BORN_TIMESTAMP_FIELD, ProtoFieldWriter.encodedTimeSize(bornMillis))
                + computeStringSize(BORN_HOST_FIELD, KafkaAttributes.BORN_HOST)
                + computeInt32Size(QUEUE_ID_FIELD, queueId);
        byte[] system = new byte[size];
        CodedOutputStream out = CodedOutputStream.newInstance(system);
        if (key != null) {
            out.writeString(KEYS_FIELD, key);
        }
        out.writeString(MESSAGE_ID_FIELD, messageId(messageIdSeed, timestampMillis, firstIndex + record.index()));
        out.writeEnum(BODY_ENCODING_FIELD, ENCODING_IDENTITY);
        out.writeEnum(MESSAGE_TYPE_FIELD, ProtoMessageValidator.TYPE_NORMAL);
        ProtoFieldWriter.writeTimeField(out, BORN_TIMESTAMP_FIELD, bornMillis);
        out.writeString(BORN_HOST_FIELD, KafkaAttributes.BORN_HOST);
        out.writeInt32(QUEUE_ID_FIELD, queueId);
        out.checkNoSpaceLeft();
        return ByteBuffer.wrap(system);
    }

    private static int propertyBytes(Map.Entry<String, String> property) {
        return computeStringSize(NAME_FIELD, property.getKey()) + computeStringSize(VALUE_FIELD, property.getValue());
    }

    private static void writeField(CodedOutputStream out, int number, ByteBuffer content) throws IOException {
        ProtoFieldWriter.writeHeader(out, number, content.remaining());
        out.write(content);
    }
}
