package io.argosy.broker.protocol.remoting;

/** Provides the minimum and maximum offsets of queues, as this replica currently knows them. Thread-safe. */
public interface QueueEnds {

    /** @param max the offset of the next message */
    record Ends(long min, long max) {}

    Ends of(String topic, int queueId);
}
