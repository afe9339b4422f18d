package io.argosy.broker.state.filter;

import io.argosy.broker.state.message.MessageScan;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The properties of one message by name, as conditions see them. */
@FunctionalInterface
public interface Properties {

    /** Under this name conditions find the tag. */
    String TAGS = "TAGS";

    /** Under this name conditions find the keys, with blanks between them. */
    String KEYS = "KEYS";

    /** The name under which conditions find the message ID. */
    String MESSAGE_ID = "UNIQ_KEY";

    Optional<String> get(String name);

    /** Those of a scanned message; reads them once. */
    static Properties of(MessageScan message) {
        Map<String, String> properties = new HashMap<>();
        message.userProperties((bytes, keyPosition, keyLength, valuePosition, valueLength) -> {
            properties.put(text(bytes, keyPosition, keyLength), text(bytes, valuePosition, valueLength));
            return true;
        });
        message.tag().ifPresent(tag -> properties.put(TAGS, tag));
        if (message.messageIdLength() > 0) {
            properties.put(MESSAGE_ID, message.messageId());
        }
        StringBuilder keys = new StringBuilder();
        message.keys((bytes, position, length) -> {
            keys.append(keys.isEmpty() ? "" : " ").append(text(bytes, position, length));
            return true;
        });
        if (!keys.isEmpty()) {
            properties.put(KEYS, keys.toString());
        }
        return name -> Optional.ofNullable(properties.get(name));
    }

    private static String text(ByteBuffer bytes, int position, int length) {
        byte[] copy = new byte[length];
        bytes.get(position, copy);
        return new String(copy, StandardCharsets.UTF_8);
    }
}
