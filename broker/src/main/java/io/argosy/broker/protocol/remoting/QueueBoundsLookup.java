package io.argosy.broker.protocol.remoting;

/** Provides the minimum and maximum offsets of queues, as this replica currently knows them. Thread-safe. */
public interface QueueBoundsLookup {

    /**
     * The offset range of a queue.
     *
     * @param max the offset that the next message will get
     */
    record Bounds(long min, long max) {}

    Bounds of(String topic, int queueId);
}
