package io.argosy.console;

import io.argosy.console.GroupSum.Unread;

/** How a consumer group does, in one word, by what was measured. */
enum GroupState {
    /** No leader answers, or it runs an older program. */
    UNKNOWN,
    /** It has read all, but for the last seconds and what is being worked on. */
    KEEPS,
    PAUSED,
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
    /** It keeps up, except in a topic that its consumers no longer read. */
    LEFT_TOPIC;

    private static final double LATE_SECONDS = 10;

    /** So long messages that were handed out are no delay. Push consumers take hundreds ahead, which then wait there. */
    private static final double IN_WORK_SECONDS = 300;

    /** So long a consumer may work on one message before its group stands still. */
    private static final double STANDS_SECONDS = 55;

    /** Of what arrives: rates that differ by less are equal. */
    private static final double EQUAL_SHARE = 0.02;

    private static final double EQUAL_LEAST = 0.1;

    static GroupState of(GroupFacts facts) {
        GroupSum seen = facts.seen();
        if (!seen.known()) {
            return UNKNOWN;
        }
        if (seen.pause().isPresent()) {
            return PAUSED;
        }
        Unread wanted = seen.wanted();
        boolean allInWork = wanted.lag() <= wanted.inFlight();
        if (wanted.seconds() < (allInWork ? IN_WORK_SECONDS : LATE_SECONDS)) {
            if (!seen.refusedFilters().isEmpty()) {
                return REFUSED_FILTER;
            }
            return seen.leftTopics().isEmpty() ? KEEPS : LEFT_TOPIC;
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
            return !allInWork && facts.measuredSeconds() >= STANDS_SECONDS ? STANDS : LATE;
        }
        double equal = arriving == 0 ? 0 : Math.max(EQUAL_LEAST, EQUAL_SHARE * arriving);
        return taking > arriving + equal ? SHRINKS : arriving > taking + equal ? GROWS : LATE;
    }

    boolean isLate() {
        return this == LATE || this == SHRINKS || this == LEFT_TOPIC;
    }

    /** Somebody should look. */
    boolean isWrong() {
        return this == NO_CONSUMER || this == GROWS || this == STANDS || this == REFUSED_FILTER;
    }
}
