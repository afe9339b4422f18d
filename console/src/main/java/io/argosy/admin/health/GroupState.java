package io.argosy.admin.health;

import io.argosy.admin.health.GroupSum.Unread;

/** How a consumer group does, in one word, by what was measured. */
public enum GroupState {
    /** No leader answers, or it runs an older program. */
    UNKNOWN,
    /** It has read all, but for the last seconds and what is being worked on. */
    KEEPS,
    PAUSED,
    /** Everything fails that it gets of a topic, and it waits. */
    ALL_FAIL,
    /** No consumer is connected, and messages wait. */
    NO_CONSUMER,
    /** It is late, and reads faster than messages arrive. */
    SHRINKS,
    /** It is late, and more messages arrive than it reads. */
    GROWS,
    /** It is late, has consumers, and has taken nothing for a minute. */
    STANDS,
    /** It is late, and stays as late as it is; or how fast it reads is not known yet. */
    LATE,
    /** It keeps up, except that a consumer gets nothing of a topic. */
    REFUSED_FILTER,
    /** The group keeps up, but its consumers skip or duplicate messages because their settings conflict. */
    CONFLICT,
    /** It keeps up, except for messages that it fails on. */
    FAILING,
    /** It keeps up, except for messages of a filter that no consumer has now. */
    ABSENT_FILTER,
    /** It keeps up, except in a topic that its consumers no longer read. */
    LEFT_TOPIC;

    private static final double LATE_SECONDS = 10;

    /** So long messages that consumers work on are no delay. */
    private static final double IN_WORK_SECONDS = 300;

    /** Of one consumer, with its threads. Push consumers take hundreds ahead, which only wait there. */
    static final int IN_WORK_MAX = 32;

    /** So long a consumer may work on one message before its group stands still. */
    private static final double STANDS_SECONDS = 55;

    /** Of what arrives: rates that differ by less are equal. */
    private static final double EQUAL_SHARE = 0.02;

    private static final double EQUAL_LEAST = 0.1;

    public static GroupState of(GroupFacts facts) {
        GroupSum seen = facts.seen();
        if (!seen.known()) {
            return UNKNOWN;
        }
        if (seen.pause().isPresent()) {
            return PAUSED;
        }
        if (!seen.allFail().isEmpty()) {
            return ALL_FAIL;
        }
        Unread wanted = seen.wanted();
        if (wanted.seconds() < (isAtWork(facts) ? IN_WORK_SECONDS : LATE_SECONDS)) {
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
            return wanted.lag() > wanted.inFlight() && facts.measuredSeconds() >= STANDS_SECONDS ? STANDS : LATE;
        }
        double equal = arriving == 0 ? 0 : Math.max(EQUAL_LEAST, EQUAL_SHARE * arriving);
        return taking > arriving + equal ? SHRINKS : arriving > taking + equal ? GROWS : LATE;
    }

    /**
     * Its consumers can be working on all that is unread, and their pace does not tell that this will take too long.
     */
    private static boolean isAtWork(GroupFacts facts) {
        Unread wanted = facts.seen().wanted();
        double taking = facts.taking().orElse(0);
        return wanted.lag() <= wanted.inFlight()
                && wanted.lag() <= (long) IN_WORK_MAX * Math.max(1, facts.seen().clients())
                && (taking == 0 || wanted.lag() / taking < IN_WORK_SECONDS);
    }

    private static GroupState inTime(GroupSum seen) {
        if (!seen.refusedFilters().isEmpty()) {
            return REFUSED_FILTER;
        }
        if (seen.conflicts().stream()
                .flatMap(conflict -> ConflictTroubles.of("", conflict).stream())
                .anyMatch(trouble -> trouble.kind().level() == TroubleKind.Level.WRONG)) {
            return CONFLICT;
        }
        if (!seen.failing().isEmpty()) {
            return FAILING;
        }
        if (!seen.withoutFilter().isEmpty()) {
            return ABSENT_FILTER;
        }
        return seen.leftTopics().isEmpty() ? KEEPS : LEFT_TOPIC;
    }

    /** With all its messages, or with some. */
    public boolean isLate() {
        return this == LATE || this == SHRINKS || this == FAILING || this == ABSENT_FILTER || this == LEFT_TOPIC;
    }

    /** Somebody should look. */
    public boolean isWrong() {
        return this == ALL_FAIL
                || this == NO_CONSUMER
                || this == GROWS
                || this == STANDS
                || this == REFUSED_FILTER
                || this == CONFLICT;
    }
}
