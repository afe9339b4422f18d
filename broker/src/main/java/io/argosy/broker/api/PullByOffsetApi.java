package io.argosy.broker.api;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Reads individual messages from a queue by offset. Works only on the leader. A read neither commits an offset nor
 * hides the messages from other consumers.
 */
public interface PullByOffsetApi {

    /** Reads matching messages from the request's offset, and long-polls if there are none yet. */
    void pull(CallContext context, PullRequest request, Completion<PullResult> completion);

    /** The kind of client that pulls. */
    enum PullMode {
        /**
         * A one-off read of particular messages. It does not count as a consumer's position in the queue, and works
         * even while the consumer group is paused.
         */
        LOOKUP,
        /** A consumer that works through the queue. */
        CONSUMER,
        /**
         * A consumer that uses RocketMQ's remoting protocol. The leader coordinates its pulls with those of the other
         * members of its consumer group.
         */
        REMOTING_CONSUMER
    }

    /**
     * A request to read messages from a queue, starting at an offset.
     *
     * @param group the name of the consumer group, including its namespace
     * @param messagesMax the maximum number of messages to return; the broker may lower it
     * @param waitMax how long to wait for a message; the broker may shorten it
     * @param asksForPermit whether the pull comes from a follower that wants a {@link FollowerPermit}
     */
    record PullRequest(
            String group,
            QueueName queue,
            long offset,
            RawFilterExpression filter,
            int messagesMax,
            Duration waitMax,
            PullMode mode,
            boolean asksForPermit) {

        public PullRequest(
                String group,
                QueueName queue,
                long offset,
                RawFilterExpression filter,
                int messagesMax,
                Duration waitMax,
                PullMode mode) {
            this(group, queue, offset, filter, messagesMax, waitMax, mode, false);
        }

        public PullRequest withNames(String fullGroup, String fullTopic) {
            QueueName fullQueue = new QueueName(fullTopic, queue.queueId());
            return new PullRequest(fullGroup, fullQueue, offset, filter, messagesMax, waitMax, mode, asksForPermit);
        }

        /** Returns the request with which a pull continues elsewhere, after it has waited for this long. */
        public PullRequest afterWaiting(long nanos) {
            Duration left = Duration.ofNanos(Math.max(0, waitMax.toNanos() - nanos));
            return new PullRequest(group, queue, offset, filter, messagesMax, left, mode, asksForPermit);
        }

        public PullRequest askingForPermit() {
            return new PullRequest(group, queue, offset, filter, messagesMax, waitMax, mode, true);
        }
    }

    /**
     * The leader's consent that a follower serves the next pulls of a consumer in one queue.
     *
     * @param endOffset the end of the queue on the leader, by which the follower measures its lag
     */
    record FollowerPermit(int topicId, long endOffset) {}

    /**
     * The result of reading a queue by offset.
     *
     * @param nextOffset the offset at which the consumer continues, even if there are no messages
     * @param error why there are no messages: {@code MESSAGE_NOT_FOUND} if none arrived in time,
     *     {@code OFFSET_NOT_FOUND} if the offset is out of range, or {@code PRECONDITION_FAILED} if the offset belongs
     *     to a deleted topic of the same name. A RocketMQ remoting consumer gets {@code OFFSET_NOT_FOUND} in the last
     *     case too, and {@code PRECONDITION_FAILED} if a restore may have undone the offset.
     */
    record PullResult(
            List<DeliveredMessage> messages,
            long nextOffset,
            Optional<BrokerError> error,
            Optional<FollowerPermit> permit) {

        public PullResult(List<DeliveredMessage> messages, long nextOffset, Optional<BrokerError> error) {
            this(messages, nextOffset, error, Optional.empty());
        }

        public static PullResult empty(ErrorCode code, String text, long nextOffset) {
            return new PullResult(List.of(), nextOffset, Optional.of(new BrokerError(code, text)));
        }
    }
}
