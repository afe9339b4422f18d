package io.argosy.broker.state.filter;

import io.argosy.broker.state.message.ProtoMessageValidator;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Looks up the properties of one message by name, for evaluating SQL92 filters. */
@FunctionalInterface
public interface MessagePropertyLookup {

    String TAGS_PROPERTY = "TAGS";

    /** The property name of the message's keys, which are separated by spaces. */
    String KEYS_PROPERTY = "KEYS";

    String MESSAGE_ID_PROPERTY = "UNIQ_KEY";

    Optional<String> get(String name);

    /** Reads all properties of the message that the validator has just parsed, and returns a lookup over them. */
    static MessagePropertyLookup of(ProtoMessageValidator message) {
        Map<String, String> properties = new HashMap<>();
        message.visitUserProperties((bytes, keyPosition, keyLength, valuePosition, valueLength) -> {
            properties.put(
                    decodeString(bytes, keyPosition, keyLength), decodeString(bytes, valuePosition, valueLength));
            return true;
        });
        message.tag().ifPresent(tag -> properties.put(TAGS_PROPERTY, tag));
        if (message.messageIdLength() > 0) {
            properties.put(MESSAGE_ID_PROPERTY, message.messageId());
        }
        StringBuilder keys = new StringBuilder();
        message.visitKeys((bytes, position, length) -> {
            keys.append(keys.isEmpty() ? "" : " ").append(decodeString(bytes, position, length));
            return true;
        });
        if (!keys.isEmpty()) {
            properties.put(KEYS_PROPERTY, keys.toString());
        }
        return name -> Optional.ofNullable(properties.get(name));
    }

    private static String decodeString(ByteBuffer bytes, int position, int length) {
        byte[] copy = new byte[length];
        bytes.get(position, copy);
        return new String(copy, StandardCharsets.UTF_8);
    }
}
