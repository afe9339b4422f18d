package io.argosy.wire.name;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The names of the user properties that the broker adds to a dead-letter message. Other names with the {@code DLQ_}
 * prefix belong to applications.
 */
public final class DeadLetterProperties {

    public static final String REASON = "DLQ_REASON";
    public static final String ATTEMPTS = "DLQ_ATTEMPTS";

    /** The error that the consumer reported for the last delivery attempt, if any. */
    public static final String FAILURE = "DLQ_FAILURE";

    /**
     * The property that holds the consumer's error text with numbers, IDs and addresses masked, so that similar errors
     * become equal. Operators use it to sort dead-letter messages by cause and to select which ones to republish.
     */
    public static final String FAILURE_KIND = "DLQ_FAILURE_KIND";

    public static final String ORIGIN_TOPIC = "DLQ_ORIGIN_TOPIC";
    public static final String ORIGIN_MESSAGE_ID = "DLQ_ORIGIN_MESSAGE_ID";
    public static final String ORIGIN_QUEUE = "DLQ_ORIGIN_QUEUE";
    public static final String ORIGIN_OFFSET = "DLQ_ORIGIN_OFFSET";

    /**
     * The origin offset with which a message that was imported from RocketMQ is listed. Such a message has no
     * {@link #ORIGIN_OFFSET}, and is always redriven only to its consumer group.
     */
    public static final long IMPORTED_ORIGIN_OFFSET = -1;

    /**
     * The property that names the retry topic through which a dead-letter message came, if any. When an operator
     * republishes such a message, it goes back to that retry topic. It must not go to its original topic, because
     * consumers can write to their retry topic and could have forged the message.
     */
    public static final String RETRY_TOPIC = "DLQ_RETRY_TOPIC";

    /**
     * The property that counts how often the message was redriven (republished from the dead-letter queue). A
     * dead-letter message with this property has failed again after a redrive.
     */
    public static final String REDRIVE_COUNT = "DLQ_RETURNS";

    /** The properties that identify the origin of a dead-letter message. */
    public static final Set<String> ORIGIN_PROPERTIES =
            Set.of(ORIGIN_TOPIC, ORIGIN_MESSAGE_ID, ORIGIN_QUEUE, ORIGIN_OFFSET, RETRY_TOPIC);

    /** The properties that are removed from a dead-letter message when it is redriven. */
    public static final Set<String> PROPERTIES_REMOVED_ON_REDRIVE = Stream.concat(
                    ORIGIN_PROPERTIES.stream(),
                    Stream.of(REASON, ATTEMPTS, FAILURE, FAILURE_KIND, MessageAttributeRules.TTL_PROPERTY))
            .collect(Collectors.toUnmodifiableSet());

    private DeadLetterProperties() {}

    /** Explains why dead-letter messages are not redriven to a compacted topic. */
    public static String compactedOriginText(String topic) {
        return "topic " + topic + " is compacted, so a redriven message would replace the current value of its key"
                + " with an old one: exclude its messages with --where \"" + ORIGIN_TOPIC + " <> '" + topic + "'\"";
    }
}
