package io.argosy.broker.api;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Publishes individual messages: normal, ordered, delayed and half messages. A request can always be retried. Messages
 * that were already stored are deduplicated by their IDs and get their original offsets.
 */
public interface Publisher {

    /** Stores the messages of one topic. Each message succeeds or fails separately, unless the request is malformed. */
    void send(CallContext context, SendRequest request, Completion<SendResult> completion);

    /**
     * Determines whether the broker uses the queue ID that the producer set in a message. If it does not, the broker
     * picks a queue round-robin.
     */
    enum QueueSelection {
        PRODUCER,
        /** Uses the producer's queue ID unless it is 0. Some producers send 0 when they have not chosen a queue. */
        PRODUCER_UNLESS_ZERO,
        BROKER
    }

    /**
     * The messages to publish.
     *
     * @param messages each message in its stored format, from position to limit; the bytes must not change afterwards
     * @param senderId identifies a remoting producer for deduplication, because its client ID differs between replicas;
     *     0 for other producers. Messages with a sender ID are validated by the remoting protocol's attribute rules.
     */
    record SendRequest(List<ByteBuffer> messages, long senderId, QueueSelection queueSelection) {}

    /**
     * The outcome of a send.
     *
     * @param messages the results in the order of the request
     * @param groupQueues the number of queues over which the topic spreads message groups, which a producer needs to
     *     send ordered messages in batches; 0 if the topic does not accept such batches
     */
    record SendResult(List<MessageResult> messages, int groupQueues) {}

    /**
     * The outcome for one message.
     *
     * @param messageId the UTF-8 bytes of the ID, from position to limit
     * @param error empty if the message was stored
     * @param offset the queue offset; 0 for a delayed or half message, which is not in a queue yet
     * @param topicNumber the topic's number in the offset IDs of remoting clients; 0 without a sender ID
     * @param transactionId present for a half message; see {@link EndTransactionApi}
     * @param recallHandle present for a delayed message; see {@link DelayedRecallApi}
     */
    record MessageResult(
            ByteBuffer messageId,
            Optional<BrokerError> error,
            int queueId,
            long offset,
            int topicNumber,
            Optional<String> transactionId,
            Optional<String> recallHandle) {}
}
