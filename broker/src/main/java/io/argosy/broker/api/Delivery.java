package io.argosy.broker.api;

import io.argosy.broker.state.queue.StoredMessages;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongFunction;

/**
 * The messages that one receive request has leased.
 *
 * @param topic the topic as the consumer names it
 * @param ackPromptly whether further deliveries wait for the acknowledgements of these messages
 * @param probe whether the broker is testing the consumer with one of these messages
 * @param expiresMillis when each message expires, or 0 if it does not; empty if no message of the topic expires
 * @param batchWaitMillis the longest time that these messages should wait for a listener's batch to fill
 */
public record Delivery(
        String topic,
        List<Range> ranges,
        boolean ackPromptly,
        boolean probe,
        List<Long> expiresMillis,
        OptionalLong batchWaitMillis) {

    /**
     * Messages of one queue that share a lease, in offset order.
     *
     * @param receiptHandles returns the receipt handle for an offset
     */
    public record Range(int queueId, int attempt, LongFunction<String> receiptHandles, List<StoredMessages> messages) {}
}
