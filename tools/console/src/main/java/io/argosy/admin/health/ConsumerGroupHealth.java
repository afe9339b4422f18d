package io.argosy.admin.health;

import io.argosy.admin.health.AggregatedGroupStats.Backlog;

/**
 * The health of a consumer group, derived from its latest measurements by {@link #of}. It does not depend on the
 * previous state.
 */
public enum ConsumerGroupHealth {
    /** No statistics are available, because no leader responds or the leader runs an older version. */
    UNKNOWN,
    /** The consumer group keeps up: only recent and in-flight messages are unacknowledged. */
    KEEPS,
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
    /**
     * The consumer group keeps up, except for messages that only the filter of an offline consumer matches. Those
     * messages wait for that consumer.
     */
    ABSENT_FILTER,
    /** The consumer group keeps up, except in a topic to which its consumers no longer subscribe. */
    LEFT_TOPIC;

    private static final double LATE_SECONDS = 10;

    /**
     * Unacknowledged messages that consumers are still processing count as lag only once the oldest is this many
     * seconds old.
     */
    private static final double IN_WORK_SECONDS = 300;

    /**
     * The most messages that one consumer is assumed to process at the same time. A push consumer may hold hundreds
     * more, but those are only prefetched.
     */
    static final int IN_WORK_MAX = 32;

    /** The time without an acknowledgement after which a consumer group counts as stalled. */
    private static final double STALL_SECONDS = 55;

    /**
     * The consumption rate and the arrival rate count as equal if they differ by less than this fraction of the arrival
     * rate.
     */
    private static final double EQUAL_SHARE = 0.02;

    private static final double EQUAL_LEAST = 0.1;

    public static ConsumerGroupHealth of(GroupMeasurements facts) {
        AggregatedGroupStats seen = facts.seen();
        if (!seen.known()) {
            return UNKNOWN;
        }
        if (seen.pause().isPresent()) {
            return PAUSED;
        }
        if (!seen.allFail().isEmpty()) {
            return ALL_FAIL;
        }
        Backlog wanted = seen.wanted();
        if (wanted.seconds() < (isProcessing(facts) ? IN_WORK_SECONDS : LATE_SECONDS)) {
            return inTime(seen);
        }
        if (seen.clients() == 0) {
            return NO_CONSUMER;
        }
        if (facts.taking().isEmpty() || facts.arriving().isEmpty()) {
            return LATE;
        }
        double taking = facts.taking().getAsDouble();
        double arriving = facts.arriving().getAsDouble();
        if (taking == 0) {
            return wanted.lag() > wanted.inFlight() && facts.measuredSeconds() >= STALL_SECONDS ? STANDS : LATE;
        }
        double equal = arriving == 0 ? 0 : Math.max(EQUAL_LEAST, EQUAL_SHARE * arriving);
        return taking > arriving + equal ? SHRINKS : arriving > taking + equal ? GROWS : LATE;
    }

    /**
     * Returns whether the consumer group's lag is just work in progress. That requires all unacknowledged messages to
     * be in flight. At the current rate, they must also be finished within {@link #IN_WORK_SECONDS}.
     */
    private static boolean isProcessing(GroupMeasurements facts) {
        Backlog wanted = facts.seen().wanted();
        double taking = facts.taking().orElse(0);
        return wanted.lag() <= wanted.inFlight()
                && wanted.lag() <= (long) IN_WORK_MAX * Math.max(1, facts.seen().clients())
                && (taking == 0 || wanted.lag() / taking < IN_WORK_SECONDS);
    }

    private static ConsumerGroupHealth inTime(AggregatedGroupStats seen) {
        if (!seen.refusedFilters().isEmpty()) {
            return REFUSED_FILTER;
        }
        if (seen.conflicts().stream()
                .flatMap(conflict -> ConsumerConflictIssues.of("", conflict).stream())
                .anyMatch(issue -> issue.kind().level() == HealthIssueKind.Severity.WRONG)) {
            return CONFLICT;
        }
        if (!seen.failing().isEmpty()
                || seen.retries().filter(RetryBacklog::hasMessages).isPresent()) {
            return FAILING;
        }
        if (!seen.withoutFilter().isEmpty()) {
            return ABSENT_FILTER;
        }
        return seen.leftTopics().isEmpty() ? KEEPS : LEFT_TOPIC;
    }

    /** Returns whether this state is only a warning: some or all messages are delayed, but not critically. */
    public boolean isLate() {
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
