package io.argosy.broker.api;

import java.nio.ByteBuffer;
import java.util.List;

/** Publishes messages to several topics and acknowledges consumed messages in one atomic step. */
public interface AtomicPublisher {

    /**
     * Stores all messages and applies all acknowledgements, or does neither. The request can be retried.
     *
     * @param completion receives the location of each message, in the order of the request
     */
    void send(CallContext context, AtomicSendRequest request, Completion<List<QueueOffset>> completion);

    /**
     * The contents of an atomic send.
     *
     * @param messages each message in its stored format, from position to limit
     * @param queueIds the preferred queue of each message; empty if the broker chooses all queues
     */
    record AtomicSendRequest(List<ByteBuffer> messages, List<Integer> queueIds, List<ConsumedMessage> messagesToAck) {}

    /** A delivered message that the atomic send acknowledges. */
    record ConsumedMessage(String group, String topic, String receiptHandle) {}

    /** The location of a stored message within its topic. */
    record QueueOffset(int queueId, long offset) {}
}
