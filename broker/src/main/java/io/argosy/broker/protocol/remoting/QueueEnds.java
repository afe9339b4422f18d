package io.argosy.broker.protocol.remoting;

/** Where the queues of topics begin and end, as this server knows it now. Any thread. */
public interface QueueEnds {

    /** @param max the offset of the next message */
    record Ends(long min, long max) {}

    Ends of(String topic, int queueId);
}
