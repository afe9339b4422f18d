package io.argosy.chaos.history;

/** The kinds of messages in a chaos run, each with its own guarantee. */
public enum ChaosMessageKind {
    /** A message that must be stored in send order relative to the producer's other messages to the same queue. */
    ORDERED(ChaosTopic.MAIN),
    /** A message without an ordering guarantee, which may be stored in any queue. */
    PLAIN(ChaosTopic.MAIN),
    /** A delayed message, which must not be delivered before its delivery time. */
    LATER(ChaosTopic.MAIN),
    /** A transactional message, which must not be delivered before its transaction commits. */
    HALF(ChaosTopic.MAIN),
    /** Part of an atomic send, of which either all messages or none must be stored. */
    TOGETHER(ChaosTopic.MAIN),
    /** A FIFO message, which must be delivered in order and one at a time within its message group. */
    SEQUENCE(ChaosTopic.SEQUENCES),
    /** A message that consumers always reject (nack). It must reach the dead-letter queue exactly once. */
    FAILING(ChaosTopic.FAILING),
    /** A poison message, which crashes or hangs its consumers until the broker or an operator dead-letters it. */
    STUCK(ChaosTopic.STUCK),
    /** A message behind a {@link #STUCK} message in its message group. It must not be dead-lettered. */
    WAITING(ChaosTopic.STUCK),
    /** A message sent to a temporary topic. The sender reads the topic's messages back and then deletes the topic. */
    PASSING(ChaosTopic.MAIN);

    private final ChaosTopic topic;

    ChaosMessageKind(ChaosTopic topic) {
        this.topic = topic;
    }

    public ChaosTopic topic() {
        return topic;
    }

    /** Returns whether messages of this kind have a message group. */
    boolean isFifo() {
        return topic.isFifo();
    }

    /**
     * Returns whether messages of this kind get their queue offset as soon as they are sent. Delayed and transactional
     * messages get it only when they are due or committed.
     */
    boolean isEnqueuedImmediately() {
        return this != LATER && this != HALF;
    }
}
