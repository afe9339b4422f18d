package io.argosy.broker.api;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Publishes individual messages, which may be normal, ordered, delayed or transactional. A request can always be
 * retried: messages that were already stored are deduplicated by their IDs, and the response has their original
 * offsets.
 */
public interface Publisher {

    /** Stores the messages of one topic. Each message succeeds or fails separately, unless the request is malformed. */
    void send(CallContext context, SendRequest request, Completion<SendResult> completion);

    /**
     * Determines whether the broker uses the queue ID that the producer set in a message. If it does not, the broker
     * picks a queue round-robin. In a compacted topic, the message's key selects the queue, except with
     * {@link #PRODUCER}.
     */
    enum QueueSelection {
        PRODUCER,
        /** Uses the queue ID from a client library that does not let the application choose it. */
        LIBRARY,
        /** Uses the producer's queue ID unless it is 0. Some producers send 0 when they have not chosen a queue. */
        PRODUCER_UNLESS_ZERO,
        BROKER
    }

    /**
     * The messages to publish.
     *
     * @param messages each message in its stored format, between the buffer's position and limit; the bytes must not
     *     change afterwards
     * @param senderId the deduplication ID of a producer that uses RocketMQ's remoting protocol, and 0 for other
     *     producers. Such a producer's client ID cannot serve this purpose, because it differs between replicas. A
     *     nonzero value also selects the remoting protocol's rules for validating message attributes.
     * @param producerName the producer's name if the application chose the message IDs, and otherwise empty. Such IDs are
     *     deduplicated per user, name and topic, for the topic's deduplication window.
     * @param combined whether each message was a separate send of a remoting producer. It then gets the result that it
     *     would get alone. Otherwise, the messages of a remoting producer are a batch, which one invalid message fails.
     */
    record SendRequest(
            List<ByteBuffer> messages,
            long senderId,
            QueueSelection queueSelection,
            String producerName,
            boolean combined) {}

    /**
     * The outcome of a send.
     *
     * @param messages the results in the order of the request
     * @param fifoQueueCount the number of queues over which the topic spreads message groups or priorities. A producer
     *     needs this number to batch ordered messages by queue. It is 0 if the topic does not accept such batches.
     */
    record SendResult(List<MessageResult> messages, int fifoQueueCount) {}

    /**
     * The outcome of publishing one message.
     *
     * @param messageId the UTF-8 bytes of the message ID, between the buffer's position and limit
     * @param error empty if the message was stored
     * @param offset the queue offset; 0 for a delayed or transactional message, which is not in a queue yet
     * @param topicNumber the number that stands for the topic in the offset-based message IDs of RocketMQ remoting
     *     clients; 0 for other clients
     * @param transactionId present for a transactional message; see {@link EndTransactionApi}
     * @param recallHandle the token for cancelling a delayed message, and empty for other messages; see
     *     {@link DelayedRecallApi}
     * @param duplicate whether the message was dropped because its chosen ID was known
     */
    record MessageResult(
            ByteBuffer messageId,
            Optional<BrokerError> error,
            int queueId,
            long offset,
            int topicNumber,
            Optional<String> transactionId,
            Optional<String> recallHandle,
            boolean duplicate) {}
}
