package io.argosy.broker.api;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Reads single messages from a queue by offset, on the leader. Reading changes no offset and takes no lease. */
public interface PullByOffsetApi {

    /** Reads the selected messages from the offset on, and waits for a message if there is none. */
    void pull(CallContext context, PullRequest request, Completion<PullResult> completion);

    /** The kind of client that pulls. */
    enum PullMode {
        /** A lookup of particular messages. It has no position in the queue, and ignores a pause of the group. */
        LOOKUP,
        /** A consumer that works through the queue. */
        CONSUMER,
        /** A RocketMQ remoting consumer, whose pulls the leader coordinates with the other members of its group. */
        REMOTING_CONSUMER
    }

    /**
     * @param group the full name of the consumer group
     * @param messagesMax the maximum size of the result; the broker may lower it
     * @param waitMax how long to wait for a message; the broker may shorten it
     */
    record PullRequest(
            String group,
            QueueName queue,
            long offset,
            RawFilterExpression selector,
            int messagesMax,
            Duration waitMax,
            PullMode mode) {}

    /**
     * @param nextOffset the offset at which the consumer continues, even if there are no messages
     * @param error why there are no messages: {@code MESSAGE_NOT_FOUND} if none arrived in time, {@code OFFSET_NOT_FOUND}
     *     if the offset is out of range, {@code PRECONDITION_FAILED} if it belongs to a deleted topic of the same name
     *     ({@code OFFSET_NOT_FOUND} for a remoting consumer)
     */
    record PullResult(List<DeliveredMessage> messages, long nextOffset, Optional<BrokerError> error) {

        /** Returns a result without messages. */
        public static PullResult empty(ErrorCode code, String text, long nextOffset) {
            return new PullResult(List.of(), nextOffset, Optional.of(new BrokerError(code, text)));
        }
    }
}
