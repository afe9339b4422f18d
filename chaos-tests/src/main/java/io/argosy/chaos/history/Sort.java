package io.argosy.chaos.history;

/** The kinds of messages in a chaos run, each with its own guarantee. */
public enum Sort {
    /** Must be stored in send order relative to the producer's other messages to the same queue. */
    ORDERED(RunTopic.MAIN),
    /** Has no ordering guarantee and may be stored in any queue. */
    PLAIN(RunTopic.MAIN),
    /** A delayed message, which must not be delivered before its delivery time. */
    LATER(RunTopic.MAIN),
    /** A transactional message, which must not be delivered before its transaction commits. */
    HALF(RunTopic.MAIN),
    /** Part of an atomic send, of which either all messages or none must be stored. */
    TOGETHER(RunTopic.MAIN),
    /** A FIFO message, which must be delivered in order and one at a time within its message group. */
    SEQUENCE(RunTopic.SEQUENCES),
    /** Is always nacked, and must reach the dead-letter queue exactly once. */
    FAILING(RunTopic.FAILING),
    /** Crashes or hangs every consumer that processes it, until the broker or an operator dead-letters it. */
    STUCK(RunTopic.STUCK),
    /** Is queued behind a {@link #STUCK} message in its message group, and must not be dead-lettered. */
    WAITING(RunTopic.STUCK),
    /** Is sent to a temporary topic, which the sender reads back before deleting it. */
    PASSING(RunTopic.MAIN);

    private final RunTopic topic;

    Sort(RunTopic topic) {
        this.topic = topic;
    }

    public RunTopic topic() {
        return topic;
    }

    /** Returns whether messages of this kind have a message group. */
    boolean isInTurn() {
        return topic.isInOrder();
    }

    /** Returns whether messages of this kind get their queue offset when they are sent, rather than later. */
    boolean isPlacedAtOnce() {
        return this != LATER && this != HALF;
    }
}
