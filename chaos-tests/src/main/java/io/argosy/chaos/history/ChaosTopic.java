package io.argosy.chaos.history;

/** The topics of a chaos run. Each queue has a number that is unique across topics; see {@link #queueKey}. */
@SuppressWarnings("EnumOrdinal") // Enum ordinals are safe, because they are not kept beyond one test run.
public enum ChaosTopic {
    MAIN("chaos", 8),
    /** A FIFO topic. */
    SEQUENCES("chaos-sequences", 8),
    /** A topic whose messages are nacked until they move to the dead-letter queue. */
    FAILING("chaos-failing", 2),
    /** A FIFO topic in which the first message of each message group is never acknowledged. */
    STUCK("chaos-stuck", 2);

    private static final int QUEUE_KEYS_PER_TOPIC = 1000;

    private final String topicName;
    private final int queues;

    ChaosTopic(String topicName, int queues) {
        this.topicName = topicName;
        this.queues = queues;
    }

    public String topicName() {
        return topicName;
    }

    public int queues() {
        return queues;
    }

    /** Returns whether the topic's messages have message groups. */
    public boolean isFifo() {
        return this == SEQUENCES || this == STUCK;
    }

    public int queueKey(int queue) {
        return ordinal() * QUEUE_KEYS_PER_TOPIC + queue;
    }

    /** Returns the key of a temporary topic's only queue. Keys are unique across all topics. */
    public static int temporaryTopicQueueKey(int number) {
        return values().length * QUEUE_KEYS_PER_TOPIC + number;
    }
}
