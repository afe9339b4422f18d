package io.argosy.broker.state.message;

import static io.argosy.broker.state.message.ProtobufFieldCursor.fields;
import static io.argosy.broker.state.message.ProtobufFieldCursor.lastValueOf;
import static io.argosy.broker.state.message.ProtobufFieldCursor.value;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnsafeByteOperations;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.records.RecordBatchBuilder;
import io.argosy.broker.state.records.RecordCursor;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import io.argosy.wire.protocol.KafkaAttributes;
import io.argosy.wire.protocol.MessageBodyDecoder;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Converts the messages of other protocols into Kafka records. For a copy of a Kafka record, such as a dead-letter
 * message, it reverses {@link RecordBatchExpander}.
 */
public final class MessageToRecordConverter {
    // Protobuf field numbers in RocketMQ's Message type, and in a user property.
    private static final int USER_PROPERTY_FIELD = 2;
    private static final int SYSTEM_PROPERTIES_FIELD = 3;
    private static final int BODY_FIELD = 4;
    private static final int NAME_FIELD = 1;
    private static final int VALUE_FIELD = 2;

    // Protobuf field numbers in RocketMQ's SystemProperties type.
    private static final int TAG_FIELD = 1;
    private static final int KEYS_FIELD = 2;
    private static final int BODY_ENCODING_FIELD = 5;
    private static final int BORN_TIMESTAMP_FIELD = 7;
    private static final int BORN_HOST_FIELD = 8;
    private static final int MESSAGE_GROUP_FIELD = 17;

    private static final int ENCODING_GZIP = 2;

    /** The usual size of a record without its key, value and headers. */
    private static final int RECORD_OVERHEAD_BYTES = 16;

    private static final ByteBuffer TAG_HEADER = ByteBuffer.wrap("argosy.tag".getBytes(UTF_8));
    private static final ByteBuffer NULL_PROPERTY = ByteBuffer.wrap(RecordAttributes.NULL_PROPERTY.getBytes(UTF_8));
    private static final ByteBuffer KAFKA_BORN_HOST = ByteBuffer.wrap(KafkaAttributes.BORN_HOST.getBytes(UTF_8));

    private MessageToRecordConverter() {}

    /**
     * Converts up to {@code count} messages from position {@code first} on: as many as fit, but at least one.
     *
     * @param storeMillis the batch's store time, if copies of Kafka records are to get their original timestamps instead
     */
    public static RecordBatchBuilder convert(
            PublishBatch batch, int first, int count, int bytesMax, OptionalLong storeMillis) {
        ByteBuffer bytes = batch.encode();
        var records = new RecordBatchBuilder(bytes.remaining() / batch.count() * count, bytesMax);
        int position = batch.messagesPosition();
        boolean fits = true;
        for (int i = 0; fits && i < first + count; i++) {
            if (i >= first) {
                ByteBuffer message = bytes.slice(position, batch.messageLength(i));
                ByteBuffer system = lastValueOf(message, SYSTEM_PROPERTIES_FIELD);
                if (storeMillis.isPresent()) {
                    originalTimestampOf(system)
                            .ifPresent(millis -> records.setTimestampDelta(millis - storeMillis.getAsLong()));
                }
                fits = add(records, message, system, lastValueOf(message, BODY_FIELD));
            }
            position += batch.messageLength(i);
        }
        return records;
    }

    /** A producer can claim any born host and time, so a time that no Kafka record can have is ignored. */
    private static OptionalLong originalTimestampOf(ByteBuffer system) {
        if (!lastValueOf(system, BORN_HOST_FIELD).equals(KAFKA_BORN_HOST)) {
            return OptionalLong.empty();
        }
        try {
            Timestamp born = Timestamp.parseFrom(lastValueOf(system, BORN_TIMESTAMP_FIELD));
            long millis = Math.addExact(Math.multiplyExact(born.getSeconds(), 1000), born.getNanos() / 1_000_000);
            return millis < 0 ? OptionalLong.empty() : OptionalLong.of(millis);
        } catch (InvalidProtocolBufferException | ArithmeticException malformed) {
            return OptionalLong.empty();
        }
    }

    /** Like {@link #convert(PublishBatch, int, int, int, OptionalLong)}, for a compact batch, which holds no copies. */
    public static RecordBatchBuilder convert(CompactBatch batch, int first, int count, int bytesMax) {
        int averageBytes = (batch.metaBytes() + batch.bodiesBytes()) / batch.count() + RECORD_OVERHEAD_BYTES;
        var records = new RecordBatchBuilder(averageBytes * count, bytesMax);
        ByteBuffer bytes = batch.bytes();
        ByteBuffer bodies = batch.decompressBodies().orElseThrow(); // The leader has verified them.
        CompactBatchCursor cursor = batch.cursor();
        boolean fits = true;
        for (int i = first; fits && i < first + count; i++) {
            cursor.moveTo(i);
            ByteBuffer body = bodies.slice(cursor.bodyPosition(), cursor.bodyLength());
            fits = batch.hasAttributes()
                    ? add(
                            records,
                            bytes.slice(cursor.propertiesPosition(), cursor.propertiesLength()),
                            bytes.slice(cursor.systemPropertiesPosition(), cursor.systemPropertiesLength()),
                            body)
                    : records.add(null, body);
        }
        return records;
    }

    /** @param message a whole message, or only its user properties */
    private static boolean add(RecordBatchBuilder records, ByteBuffer message, ByteBuffer system, ByteBuffer body) {
        RecordCursor original = originalOf(message).orElse(null);
        Map<String, String> convertedHeaders = Map.of();
        if (original != null) {
            records.addHeadersOf(original);
            convertedHeaders = new RecordAttributes(original).properties;
        }
        boolean nullValue = false;
        for (ProtobufFieldCursor field = fields(message); field.next(); ) {
            if (field.fieldNumber == USER_PROPERTY_FIELD) {
                ByteBuffer name = lastValueOf(value(message, field), NAME_FIELD);
                ByteBuffer value = lastValueOf(value(message, field), VALUE_FIELD);
                if (!body.hasRemaining() && name.equals(NULL_PROPERTY)) {
                    nullValue = true;
                } else if (!contains(convertedHeaders, name, value)) {
                    records.addHeader(name, value);
                }
            }
        }
        ByteBuffer tag = lastValueOf(system, TAG_FIELD);
        if (tag.hasRemaining()) {
            records.addHeader(TAG_HEADER, tag);
        }
        ByteBuffer key = original == null ? null : original.key();
        return records.add(key != null ? key : keyOf(system), nullValue ? null : decompress(system, body));
    }

    /** Returns a message's {@link KafkaAttributes}. A producer can put any bytes there, so malformed ones are ignored. */
    public static Optional<RecordCursor> originalOf(ByteBuffer message) {
        ByteBuffer encoded = lastValueOf(message, KafkaAttributes.FIELD_NUMBER);
        return encoded.hasRemaining() ? RecordBatchBuilder.decodeKeyAndHeaders(encoded) : Optional.empty();
    }

    /** Returns the key in a message's {@link KafkaAttributes}, which takes precedence over its other keys. */
    public static Optional<ByteBuffer> originalKeyOf(ByteBuffer bytes, int position, int length) {
        return originalOf(bytes.slice(position, length)).map(RecordCursor::key);
    }

    private static boolean contains(Map<String, String> properties, ByteBuffer name, ByteBuffer value) {
        return !properties.isEmpty()
                && RecordAttributes.decode(value).equals(properties.get(RecordAttributes.decode(name)));
    }

    private static @Nullable ByteBuffer keyOf(ByteBuffer system) {
        ByteBuffer messageGroup = lastValueOf(system, MESSAGE_GROUP_FIELD);
        if (messageGroup.hasRemaining()) {
            return messageGroup;
        }
        for (ProtobufFieldCursor field = fields(system); field.next(); ) {
            if (field.fieldNumber == KEYS_FIELD) {
                return value(system, field);
            }
        }
        return null;
    }

    /** Returns the stored body if it is uncompressed, corrupt or too large. */
    private static ByteBuffer decompress(ByteBuffer system, ByteBuffer body) {
        ByteBuffer encoding = lastValueOf(system, BODY_ENCODING_FIELD);
        if (!encoding.hasRemaining() || encoding.get(0) != ENCODING_GZIP) {
            return body;
        }
        return MessageBodyDecoder.inflate(UnsafeByteOperations.unsafeWrap(body), MessageBodyDecoder.BYTES_MAX)
                .filter(inflated -> inflated.size() <= MessageBodyDecoder.BYTES_MAX)
                .map(ByteString::asReadOnlyByteBuffer)
                .orElse(body);
    }
}
