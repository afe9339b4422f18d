package io.argosy.broker.state.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.state.records.RecordCursor;
import io.argosy.wire.name.MessageAttributeRules;
import io.argosy.wire.protocol.KafkaAttributes;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The key and headers of a Kafka record as the key and user properties of a message. They always satisfy
 * {@link MessageAttributeRules}, so that a consumer can send them again.
 */
final class RecordAttributes {
    /** Is {@code true} if the empty body stands for a null value. */
    static final String NULL_PROPERTY = MessageAttributeRules.NULL_PROPERTY;

    /** Is {@code true} if headers were omitted. */
    static final String TRUNCATED_PROPERTY = KafkaAttributes.TRUNCATED_PROPERTY;

    private static final String BASE64_PREFIX = "kafka.base64.";

    // These limits leave space for the two properties above.
    private static final int PROPERTIES_MAX = MessageAttributeRules.PROPERTIES_MAX - 2;
    private static final int BYTES_MAX = KafkaAttributes.TEXT_BYTES_MAX;

    /** Limits the work for a record, which can have millions of headers. */
    private static final int EXAMINED_HEADERS_MAX = 1024;

    final Optional<String> key;
    final Map<String, String> properties = new LinkedHashMap<>();

    private int bytes;
    private boolean exact;
    private boolean truncated;

    RecordAttributes(RecordCursor record) {
        ByteBuffer keyBytes = record.key();
        key = keyOf(keyBytes);
        bytes = key.map(RecordAttributes::utf8Bytes).orElse(0);
        exact = keyBytes == null || key.isPresent();
        truncated = record.headerCount() > EXAMINED_HEADERS_MAX;
        record.rewindHeaders();
        for (int i = 0; i < EXAMINED_HEADERS_MAX && record.nextHeader(); i++) {
            truncated |= !addHeader(record.headerName(), record.headerValue());
        }
        if (truncated) {
            properties.put(TRUNCATED_PROPERTY, "true");
        }
    }

    private static Optional<String> keyOf(@Nullable ByteBuffer key) {
        return Optional.ofNullable(key)
                .flatMap(RecordAttributes::text)
                .filter(text -> MessageAttributeRules.checkKey(text).isEmpty());
    }

    /** Returns whether the key and the properties are the same as the record's key and headers. */
    boolean isExact() {
        return exact && !truncated;
    }

    /** Returns false if the header is omitted. */
    private boolean addHeader(ByteBuffer nameBytes, @Nullable ByteBuffer valueOrNull) {
        String name = text(nameBytes).orElse(null);
        if (name == null) {
            return false;
        }
        String base64Name = BASE64_PREFIX + name;
        boolean reserved = isReserved(name);
        remove(base64Name);
        if (!reserved) {
            remove(name);
        }
        ByteBuffer value = valueOrNull == null ? ByteBuffer.allocate(0) : valueOrNull;
        Optional<String> text = reserved ? Optional.empty() : text(value);
        exact &= valueOrNull != null && text.isPresent();
        return text.isPresent()
                ? put(name, text.get())
                : value.remaining() <= BYTES_MAX
                        && put(base64Name, decode(Base64.getEncoder().encode(value)));
    }

    /** The time to live is reserved because it has no effect: replicas index a batch without reading its records. */
    private static boolean isReserved(String name) {
        return name.isBlank()
                || name.equals(NULL_PROPERTY)
                || name.equals(TRUNCATED_PROPERTY)
                || name.startsWith(BASE64_PREFIX)
                || name.equals(MessageAttributeRules.TTL_PROPERTY)
                || MessageAttributeRules.checkProperty(name, "").isPresent();
    }

    private void remove(String name) {
        String value = properties.remove(name);
        if (value != null) {
            bytes -= utf8Bytes(name) + utf8Bytes(value);
            exact = false;
        }
    }

    private boolean put(String name, String value) {
        int bytesAfter = bytes + utf8Bytes(name) + utf8Bytes(value);
        if (properties.size() == PROPERTIES_MAX || bytesAfter > BYTES_MAX) {
            return false;
        }
        properties.put(name, value);
        bytes = bytesAfter;
        return true;
    }

    /** Returns empty unless the bytes are UTF-8 without control characters, and short enough for an attribute. */
    private static Optional<String> text(ByteBuffer bytes) {
        return bytes.remaining() <= BYTES_MAX && Utf8Validator.isValid(bytes, bytes.position(), bytes.remaining())
                ? Optional.of(decode(bytes)).filter(text -> !MessageAttributeRules.hasControlCharacter(text))
                : Optional.empty();
    }

    static String decode(ByteBuffer utf8) {
        byte[] copy = new byte[utf8.remaining()];
        utf8.get(utf8.position(), copy);
        return new String(copy, UTF_8);
    }

    private static int utf8Bytes(String text) {
        return text.getBytes(UTF_8).length;
    }
}
