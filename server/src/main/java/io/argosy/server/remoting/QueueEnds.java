package io.argosy.server.remoting;

/** Where the queues of topics begin and end, as this server knows it now. Any thread. */
public interface QueueEnds {

    /** For servers that have no messages. */
    QueueEnds NONE = (topic, queueId) -> new Ends(0, 0);

    /** @param max the offset of the next message */
    record Ends(long min, long max) {}

    Ends of(String topic, int queueId);
}
