package io.argosy.wire.name;

import io.argosy.proto.v2.Code;
import io.argosy.wire.name.MessageAttributeRules.Violation;
import java.util.Optional;

/**
 * Validates the tag, keys and properties of a message from a remoting producer. The rules are more permissive than
 * {@link MessageAttributeRules}, because Apache RocketMQ accepts such messages and every kind of consumer can read
 * them.
 */
public final class RemotingAttributeRules {

    /**
     * The maximum size of a message's properties as the producer encodes them. It is below the 32 KiB that a remoting
     * consumer can read, to leave room for the properties that the broker adds on delivery, retry and dead-lettering.
     */
    public static final int BYTES_MAX = 30 << 10;

    /**
     * The property size limit for messages sent to a retry topic. It is higher, because a consumer resends a failed
     * message together with the properties that the broker added on delivery.
     */
    private static final int RETRY_TOPIC_BYTES_MAX = 32 << 10;

    private RemotingAttributeRules() {}

    public static Optional<Violation> checkTag(String tag) {
        return checkCharacters(tag, Code.ILLEGAL_MESSAGE_TAG, "the tag");
    }

    public static Optional<Violation> checkKey(String key) {
        return checkCharacters(key, Code.ILLEGAL_MESSAGE_KEY, "a message key");
    }

    /**
     * Validates the total size of a message's attributes, for which retry topics have a higher limit.
     *
     * @param bytes the UTF-8 size of the properties, tag and keys
     */
    public static Optional<Violation> checkSize(String topic, long bytes) {
        int max = ResourceNames.isRetryTopic(topic) ? RETRY_TOPIC_BYTES_MAX : BYTES_MAX;
        return bytes > max
                ? Optional.of(new Violation(
                        Code.MESSAGE_PROPERTIES_TOO_LARGE,
                        "properties, tag and keys have " + bytes + " bytes, at most " + max + " are allowed"))
                : Optional.empty();
    }

    private static Optional<Violation> checkCharacters(String text, Code code, String subject) {
        for (int i = 0; i < text.length(); i++) {
            char next = text.charAt(i);
            if (Character.isISOControl(next) && next != '\t' && next != '\n' && next != '\r') {
                return Optional.of(new Violation(
                        code, subject + " contains a control character other than a tab or a line break"));
            }
        }
        return Optional.empty();
    }
}
