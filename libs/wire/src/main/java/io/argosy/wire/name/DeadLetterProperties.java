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
     * The consumer's error with numbers, IDs and addresses masked. Dead-letter messages are grouped and selected for
     * redrive by this value.
     */
    public static final String FAILURE_KIND = "DLQ_FAILURE_KIND";

    public static final String ORIGIN_TOPIC = "DLQ_ORIGIN_TOPIC";
    public static final String ORIGIN_MESSAGE_ID = "DLQ_ORIGIN_MESSAGE_ID";
    public static final String ORIGIN_QUEUE = "DLQ_ORIGIN_QUEUE";
    public static final String ORIGIN_OFFSET = "DLQ_ORIGIN_OFFSET";

    /**
     * The retry topic of the consumer group, if the message came through it. A redrive then writes to the retry topic and
     * not to the origin topic: consumers can write to their retry topic, so they may have forged the message.
     */
    public static final String RETRY_TOPIC = "DLQ_RETRY_TOPIC";

    /**
     * The number of times that the message was redriven. A dead-letter message with this property failed again after a
     * redrive.
     */
    public static final String REDRIVES = "DLQ_RETURNS";

    /** The properties that identify the origin of a dead-letter message. */
    public static final Set<String> ORIGIN =
            Set.of(ORIGIN_TOPIC, ORIGIN_MESSAGE_ID, ORIGIN_QUEUE, ORIGIN_OFFSET, RETRY_TOPIC);

    /** The properties that a redrive removes from a message. */
    public static final Set<String> REMOVED_ON_REDRIVE = Stream.concat(
                    ORIGIN.stream(), Stream.of(REASON, ATTEMPTS, FAILURE, FAILURE_KIND))
            .collect(Collectors.toUnmodifiableSet());

    private DeadLetterProperties() {}
}
