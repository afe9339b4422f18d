package io.argosy.broker.protocol.remoting;

/** Provides the minimum and maximum offsets of queues, as this replica currently knows them. Thread-safe. */
public interface QueueBoundsLookup {

    /** @param max the offset of the next message */
    record Bounds(long min, long max) {}

    Bounds of(String topic, int queueId);
}
