package io.argosy.broker.state.message;

import static io.argosy.broker.state.message.ProtobufFieldCursor.fields;
import static io.argosy.broker.state.message.ProtobufFieldCursor.lastValueOf;
import static io.argosy.broker.state.message.ProtobufFieldCursor.value;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.name.DeadLetterProperties;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;

/**
 * Creates dead-letter copies of stored messages from their bytes, because building message objects is too slow for a
 * large backlog of expired messages. Not thread-safe.
 */
public final class DeadLetterSplicer {

    // Protobuf field numbers in RocketMQ's Message, Resource and SystemProperties types.
    private static final int TOPIC_FIELD = 1;
    private static final int USER_PROPERTY_FIELD = 2;
    private static final int SYSTEM_PROPERTIES_FIELD = 3;
    private static final int RESOURCE_NAME_FIELD = 2;
    private static final int TAG_FIELD = 1;
    private static final int DEAD_LETTER_QUEUE_FIELD = 20;

    // A user property (key, value) and a DeadLetterQueue (topic, message ID) have the same layout.
    private static final int KEY_FIELD = 1;
    private static final int VALUE_FIELD = 2;

    private static final int HEADER_BYTES_MAX = 7;
    private static final int DLQ_PREFIX = utf8("DLQ_").getInt();
    private static final ByteBuffer ID_KEY = utf8(DeadLetterProperties.ORIGIN_MESSAGE_ID);
    private static final ByteBuffer OFFSET_KEY = utf8(DeadLetterProperties.ORIGIN_OFFSET);

    /** A copy in the stored format, with the hash of its tag. */
    public record Copy(ByteBuffer bytes, int tagHash) {}

    private final ByteBuffer deadLetterTopic;
    private final ByteBuffer originTopic;
    private final ByteBuffer sharedProperties;
    private final Set<String> removedProperties;
    private byte[] out = new byte[512];
    private int size;

    /**
     * Prepares copies that get the same properties, besides their original ID and offset.
     *
     * @param removedProperties the properties of the originals that are not copied. All must begin with {@code DLQ_}.
     */
    public DeadLetterSplicer(
            String deadLetterTopic, String originTopic, Map<String, String> properties, Set<String> removedProperties) {
        this.deadLetterTopic = utf8(deadLetterTopic);
        this.originTopic = utf8(originTopic);
        this.removedProperties = removedProperties;
        properties.forEach((key, value) -> writePair(USER_PROPERTY_FIELD, utf8(key), utf8(value)));
        this.sharedProperties = takeOutput();
    }

    public Copy copy(ByteBuffer message, long offset) {
        ByteBuffer system = lastValueOf(message, SYSTEM_PROPERTIES_FIELD);
        ByteBuffer id = lastValueOf(system, SystemPropertyReader.MESSAGE_ID_FIELD);

        writeFieldsExcept(lastValueOf(message, TOPIC_FIELD), RESOURCE_NAME_FIELD);
        writeField(RESOURCE_NAME_FIELD, deadLetterTopic);
        insertHeader(TOPIC_FIELD, 0);

        int start = message.position();
        for (ProtobufFieldCursor field = fields(message); field.next(); start = field.valueEnd) {
            if (field.fieldNumber == USER_PROPERTY_FIELD && !isRemoved(value(message, field))) {
                write(message, start, field.valueEnd);
            }
        }
        write(sharedProperties, 0, sharedProperties.limit());
        writePair(USER_PROPERTY_FIELD, ID_KEY, id);
        writePair(USER_PROPERTY_FIELD, OFFSET_KEY, utf8(Long.toString(offset)));

        int systemStart = size;
        writeFieldsExcept(system, DEAD_LETTER_QUEUE_FIELD);
        writePair(DEAD_LETTER_QUEUE_FIELD, originTopic, id);
        insertHeader(SYSTEM_PROPERTIES_FIELD, systemStart);

        start = message.position();
        for (ProtobufFieldCursor field = fields(message); field.next(); start = field.valueEnd) {
            if (field.fieldNumber > SYSTEM_PROPERTIES_FIELD) {
                write(message, start, field.valueEnd);
            }
        }
        ByteBuffer tag = lastValueOf(system, TAG_FIELD);
        return new Copy(takeOutput(), BytesHash.ofTag(tag, 0, tag.limit()));
    }

    private boolean isRemoved(ByteBuffer property) {
        ByteBuffer key = lastValueOf(property, KEY_FIELD);
        return key.limit() >= Integer.BYTES
                && key.getInt(0) == DLQ_PREFIX
                && removedProperties.contains(UTF_8.decode(key).toString());
    }

    private static ByteBuffer utf8(String text) {
        return ByteBuffer.wrap(text.getBytes(UTF_8));
    }

    private void writeFieldsExcept(ByteBuffer in, int number) {
        int start = 0;
        for (ProtobufFieldCursor field = fields(in); field.next(); start = field.valueEnd) {
            if (field.fieldNumber != number) {
                write(in, start, field.valueEnd);
            }
        }
    }

    private void writePair(int number, ByteBuffer key, ByteBuffer value) {
        int start = size;
        writeField(KEY_FIELD, key);
        writeField(VALUE_FIELD, value);
        insertHeader(number, start);
    }

    private void writeField(int number, ByteBuffer value) {
        write(value, 0, value.limit());
        insertHeader(number, size - value.limit());
    }

    private void write(ByteBuffer in, int from, int end) {
        reserve(end - from);
        in.get(from, out, size, end - from);
        size += end - from;
    }

    /** Turns the bytes written since {@code start} into the content of a field. */
    private void insertHeader(int number, int start) {
        reserve(HEADER_BYTES_MAX);
        int length = size - start;
        size = start + ProtoFieldWriter.encodedFieldSize(number, length);
        System.arraycopy(out, start, out, size - length, length);
        putVarint(putVarint(start, (number << 3) | ProtobufFieldCursor.LENGTH_DELIMITED), length);
    }

    /** Returns the position after the value. */
    private int putVarint(int position, int value) {
        out[position] = (byte) (value < 0x80 ? value : value | 0x80);
        return value < 0x80 ? position + 1 : putVarint(position + 1, value >>> 7);
    }

    private void reserve(int bytes) {
        if (size + bytes > out.length) {
            out = Arrays.copyOf(out, Math.max(size + bytes, 2 * out.length));
        }
    }

    private ByteBuffer takeOutput() {
        ByteBuffer output = ByteBuffer.wrap(Arrays.copyOf(out, size));
        size = 0;
        return output;
    }
}
