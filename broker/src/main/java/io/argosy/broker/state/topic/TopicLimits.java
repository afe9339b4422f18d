package io.argosy.broker.state.topic;

import io.argosy.broker.state.command.CreateTopic;
import java.time.Duration;
import java.util.Optional;

/** The valid ranges of a new topic's queue count and retention, for both the configuration and the admin API. */
public final class TopicLimits {

    public static final int QUEUES_MIN = 1;
    public static final int QUEUES_MAX = CreateTopic.QUEUE_COUNT_MAX;
    /** Expired messages are only deleted periodically, so a shorter retention could not be enforced. */
    public static final Duration RETENTION_MIN = Duration.ofMinutes(1);

    public static final Duration RETENTION_MAX = Duration.ofDays(3660);

    /** The largest reserve of a topic or namespace, which is also the largest size of the reserve pool. */
    public static final long RESERVE_BYTES_MAX = 16L << 30;

    /** The most changes in one {@code CheckChanges} request. The check of a change can scan all topics. */
    public static final int DRY_RUN_CHANGES_MAX = 10_000;

    private TopicLimits() {}

    /** Validates a queue count and a retention, and returns an error message; empty if both are valid. */
    public static Optional<String> validate(int queueCount, Duration retention) {
        if (queueCount < QUEUES_MIN || queueCount > QUEUES_MAX) {
            return Optional.of("a topic must have " + QUEUES_MIN + " to " + QUEUES_MAX + " queues, not " + queueCount);
        }
        if (retention.compareTo(RETENTION_MIN) < 0 || retention.compareTo(RETENTION_MAX) > 0) {
            return Optional.of("retention must be 1m to 3660d, not "
                    + (retention.toMillisPart() == 0 ? retention.toSeconds() + "s" : retention.toMillis() + "ms"));
        }
        return Optional.empty();
    }
}
