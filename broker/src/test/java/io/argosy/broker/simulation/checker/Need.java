package io.argosy.broker.simulation.checker;

/** How much the users of a topic need a message, in the order in which a full storage reclaims space. */
enum Need {
    /** Its topic is deleted. */
    DELETED,
    EXPIRED,
    /** A newer value of its key exists in a compacted topic. */
    REPLACED,
    /** Every consumer group has acknowledged it, or its transaction is aborted. */
    FINISHED,
    /** Acknowledged, but in a topic with a long retention for replays. Across topics, it ranks with {@link #UNREAD}. */
    REPLAYABLE,
    UNREAD,
    /** A lack of space never deletes it. */
    UNDELETABLE;

    boolean isAtLeast(Need other) {
        return compareTo(other) >= 0;
    }
}
