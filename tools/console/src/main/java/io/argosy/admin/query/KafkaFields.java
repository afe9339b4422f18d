package io.argosy.admin.query;

import static io.argosy.wire.protocol.KafkaAttributes.LABEL_PREFIX;
import static io.argosy.wire.protocol.KafkaAttributes.label;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.BinaryFormat;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.format.OutputFields;
import io.argosy.wire.name.MessageAttributeRules;
import io.argosy.wire.protocol.KafkaAttributes;
import io.argosy.wire.protocol.KafkaAttributes.Header;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The parts of a Kafka record that the keys and properties of its message do not express.
 *
 * @param key empty if the record's key is null or the message's first key
 * @param headers empty if the properties begin with the same headers
 * @param incomplete whether the key or headers are too large to be shown or exported
 */
public record KafkaFields(Optional<ByteString> key, List<Header> headers, boolean incomplete) {
    /** Bounds the memory of the output, because a stored header can be as small as two bytes. */
    public static final int HEADERS_MAX = 10_000;

    public static final String INCOMPLETE_REASON = "the Kafka key and headers exceed 1 MiB or 10,000 headers";

    static final OutputFields<KafkaFields> FIELDS = new OutputFields<KafkaFields>()
            .json("keyBase64", fields -> fields.key.map(KafkaFields::base64))
            .json("keySchemaId", KafkaFields::keySchemaId)
            .json(
                    "kafkaHeaders",
                    fields -> Optional.of(fields.headers.stream()
                                    .map(KafkaFields::json)
                                    .toList())
                            .filter(all -> !all.isEmpty()))
            .json("incomplete", fields -> Optional.of(true).filter(yes -> fields.incomplete));

    static KafkaFields of(ByteBuffer attributes, List<String> keys, Map<String, String> properties, String bornHost) {
        KafkaAttributes exact = KafkaAttributes.decode(attributes, HEADERS_MAX + 1);
        boolean incomplete = attributes.hasRemaining()
                ? exact.headers().size() > HEADERS_MAX
                : bornHost.equals(KafkaAttributes.BORN_HOST)
                        && properties.containsKey(KafkaAttributes.TRUNCATED_PROPERTY);
        // The mark of a null value is no header, although a header can have the same name and value.
        List<Header> expressed = properties.entrySet().stream()
                .filter(each -> !each.getKey().equals(MessageAttributeRules.NULL_PROPERTY))
                .limit(exact.headers().size())
                .map(each -> new Header(
                        ByteString.copyFromUtf8(each.getKey()), Optional.of(ByteString.copyFromUtf8(each.getValue()))))
                .toList();
        return new KafkaFields(
                exact.key().filter(key -> keys.isEmpty() || !key.equals(ByteString.copyFromUtf8(keys.get(0)))),
                incomplete || expressed.equals(exact.headers()) ? List.of() : exact.headers(),
                incomplete);
    }

    private static ObjectNode json(Header header) {
        ObjectNode json = put(JsonDocuments.newObject(), "name", header.name());
        return header.value().map(value -> put(json, "value", value)).orElseGet(() -> json.putNull("value"));
    }

    private static ObjectNode put(ObjectNode json, String field, ByteString bytes) {
        return text(bytes)
                .map(text -> json.put(field, text))
                .orElseGet(() -> json.put(field + "Base64", base64(bytes)));
    }

    /** Returns each header as {@code NAME = VALUE}. */
    public List<String> headerLines() {
        return headers.stream()
                .map(header -> textOrLabel(header.name()) + " = "
                        + header.value().map(KafkaFields::textOrLabel).orElse("(null)"))
                .toList();
    }

    private static String textOrLabel(ByteString bytes) {
        return text(bytes).orElseGet(() -> label(bytes));
    }

    /** Returns empty unless the bytes are UTF-8 without control characters. */
    public static Optional<String> text(ByteString bytes) {
        return Optional.of(bytes)
                .filter(ByteString::isValidUtf8)
                .map(ByteString::toStringUtf8)
                .filter(text -> !MessageAttributeRules.hasControlCharacter(text));
    }

    public Optional<Integer> keySchemaId() {
        return key.map(ByteString::asReadOnlyByteBuffer).flatMap(BinaryFormat::schemaId);
    }

    /** Returns a hint if a text key looks like the displayed form of a binary key. */
    public static Optional<String> hintForPastedLabel(String key) {
        return Optional.of("--key is taken as text; pass a binary key with --key-base64")
                .filter(hint -> key.startsWith(LABEL_PREFIX));
    }

    private static String base64(ByteString bytes) {
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }

    /**
     * Also accepts the displayed form, with its prefix.
     *
     * @param source the option or field, for the error message
     */
    public static ByteString decodeBase64(String base64, String source) {
        try {
            return UnsafeByteOperations.unsafeWrap(Base64.getDecoder()
                    .decode(base64.substring(base64.startsWith(LABEL_PREFIX) ? LABEL_PREFIX.length() : 0)));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(source + " is not valid Base64");
        }
    }
}
