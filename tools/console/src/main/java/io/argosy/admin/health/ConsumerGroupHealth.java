package io.argosy.admin.health;

import io.argosy.admin.health.AggregatedGroupStats.Backlog;

/** The health of a consumer group. {@link #of} derives it from the latest measurements, not from earlier states. */
public enum ConsumerGroupHealth {
    /** No statistics are available, because no leader responds or the leader runs an older version. */
    UNKNOWN,
    /** The consumer group keeps up: only recent and in-flight messages are unacknowledged. */
    KEEPS,
    /** No known lag, but a queue has messages and no committed offset. Only the console reports this state. */
    NO_OFFSET,
    PAUSED,
    /** Every delivery from one of the consumer group's topics fails, so the broker has throttled delivery. */
    ALL_FAIL,
    /** The consumer group has lag, and no consumer is connected. */
    NO_CONSUMER,
    /** The consumer group lags, but consumes faster than messages arrive. */
    SHRINKS,
    /** The consumer group lags, and messages arrive faster than it consumes them. */
    GROWS,
    /** The consumer group lags and has consumers, but has acknowledged nothing for about a minute. */
    STANDS,
    /** The consumer group lags. The lag is steady, or its trend is not known yet. */
    LATE,
    /** The consumer group keeps up, but one consumer receives nothing from a topic because its filter was rejected. */
    REFUSED_FILTER,
    /** The consumer group keeps up, but its consumers skip or duplicate messages because their settings conflict. */
    CONFLICT,
    /** The consumer group keeps up, except for failed messages that are being retried. */
    FAILING,
    /** The consumer group keeps up, except for messages that only the filter of an offline consumer matches. */
    ABSENT_FILTER,
    /** The consumer group keeps up, except in a topic to which its consumers no longer subscribe. */
    LEFT_TOPIC;

    private static final double LAG_THRESHOLD_SECONDS = 10;

    /** Messages that are still being processed count as lag only once the oldest has this age. */
    private static final double PROCESSING_GRACE_SECONDS = 300;

    /**
     * The most messages that one consumer is assumed to process at the same time. A push consumer may hold hundreds
     * more, but those are only prefetched.
     */
    static final int CONCURRENT_MESSAGES_PER_CONSUMER_MAX = 32;

    /** The time without an acknowledgement after which a consumer group counts as stalled. */
    private static final double STALL_THRESHOLD_SECONDS = 55;

    /** The consumption and arrival rates are equal if they differ by less than this fraction of the arrival rate. */
    private static final double RATE_TOLERANCE = 0.02;

    private static final double RATE_TOLERANCE_MIN = 0.1;

    public static ConsumerGroupHealth of(GroupMeasurements measurements) {
        AggregatedGroupStats stats = measurements.stats();
        if (!stats.hasStats()) {
            return UNKNOWN;
        }
        if (stats.pause().isPresent()) {
            return PAUSED;
        }
        if (!stats.backoffByTopic().isEmpty()) {
            return ALL_FAIL;
        }
        Backlog backlog = stats.subscribedBacklog();
        if (backlog.oldestAgeSeconds()
                < (isProcessing(measurements) ? PROCESSING_GRACE_SECONDS : LAG_THRESHOLD_SECONDS)) {
            return stateWithoutLag(stats);
        }
        if (stats.clientCount() == 0) {
            return NO_CONSUMER;
        }
        if (measurements.consumeRate().isEmpty() || measurements.arrivalRate().isEmpty()) {
            return LATE;
        }
        double consumeRate = measurements.consumeRate().getAsDouble();
        double arrivalRate = measurements.arrivalRate().getAsDouble();
        if (consumeRate == 0) {
            return backlog.lag() > backlog.inFlight() && measurements.measuredSeconds() >= STALL_THRESHOLD_SECONDS
                    ? STANDS
                    : LATE;
        }
        double equal = arrivalRate == 0 ? 0 : Math.max(RATE_TOLERANCE_MIN, RATE_TOLERANCE * arrivalRate);
        return consumeRate > arrivalRate + equal ? SHRINKS : arrivalRate > consumeRate + equal ? GROWS : LATE;
    }

    /**
     * Returns whether the consumer group's lag is just work in progress. That requires all unacknowledged messages to
     * be in flight. At the current rate, they must also be finished within {@link #PROCESSING_GRACE_SECONDS}.
     */
    private static boolean isProcessing(GroupMeasurements measurements) {
        Backlog backlog = measurements.stats().subscribedBacklog();
        double consumeRate = measurements.consumeRate().orElse(0);
        return backlog.lag() <= backlog.inFlight()
                && backlog.lag()
                        <= (long) CONCURRENT_MESSAGES_PER_CONSUMER_MAX
                                * Math.max(1, measurements.stats().clientCount())
                && (consumeRate == 0 || backlog.lag() / consumeRate < PROCESSING_GRACE_SECONDS);
    }

    private static ConsumerGroupHealth stateWithoutLag(AggregatedGroupStats stats) {
        if (!stats.rejectedFilters().isEmpty()) {
            return REFUSED_FILTER;
        }
        if (stats.memberConflicts().stream()
                .flatMap(conflict -> ConsumerConflictIssues.issueFor("", conflict).stream())
                .anyMatch(issue -> issue.kind().severity() == HealthIssueKind.Severity.WRONG)) {
            return CONFLICT;
        }
        if (!stats.failingMessagesByTopic().isEmpty()
                || stats.retries().filter(RetryBacklog::hasMessages).isPresent()) {
            return FAILING;
        }
        if (!stats.offlineFilterBacklogByTopic().isEmpty()) {
            return ABSENT_FILTER;
        }
        return stats.abandonedTopics().isEmpty() ? KEEPS : LEFT_TOPIC;
    }

    /** Returns whether this state is only a warning: some or all messages are delayed, but not critically. */
    public boolean isLagging() {
        return this == LATE || this == SHRINKS || this == FAILING || this == ABSENT_FILTER || this == LEFT_TOPIC;
    }

    /** Returns whether the state needs an operator's attention. */
    public boolean isCritical() {
        return this == ALL_FAIL
                || this == NO_CONSUMER
                || this == GROWS
                || this == STANDS
                || this == REFUSED_FILTER
                || this == CONFLICT;
    }
}
