package io.argosy.chaos.history;

/** The topics of a chaos run. Each queue has a number that is unique across topics; see {@link #place}. */
@SuppressWarnings("EnumOrdinal") // Enum ordinals are safe, because they are not kept beyond one test run.
public enum ChaosTopic {
    MAIN("chaos", 8),
    /** A FIFO topic. */
    SEQUENCES("chaos-sequences", 8),
    /** A topic whose messages are nacked until they move to the dead-letter queue. */
    FAILING("chaos-failing", 2),
    /** A FIFO topic in which the first message of each message group is never acknowledged. */
    STUCK("chaos-stuck", 2);

    private static final int PLACES = 1000;

    private final String title;
    private final int queues;

    ChaosTopic(String title, int queues) {
        this.title = title;
        this.queues = queues;
    }

    /** Returns the topic's name on the broker. */
    public String title() {
        return title;
    }

    public int queues() {
        return queues;
    }

    /** Returns whether the topic's messages have message groups. */
    public boolean isFifo() {
        return this == SEQUENCES || this == STUCK;
    }

    public int place(int queue) {
        return ordinal() * PLACES + queue;
    }

    /**
     * Returns the number by which the checker identifies the only queue of a temporary topic. Such queue numbers are
     * unique across all topics of the test.
     */
    public static int passingPlace(int number) {
        return values().length * PLACES + number;
    }
}
