package io.argosy.broker.api;

import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/**
 * Consumes messages with per-message acknowledgement. Works only on the leader. A received message is leased: it is
 * invisible to the other consumers of the consumer group until the lease ends. The message's receipt handle identifies
 * the lease. Except for {@link #receive}, a request completes when its change is committed in the log. Consumer group
 * and topic names include their namespace.
 */
public interface ReceiveAndAckApi {

    /** Leases at least one message, or fails with {@code MESSAGE_NOT_FOUND} if none becomes available in time. */
    void receive(CallContext context, ReceiveRequest request, Completion<Delivery> completion);

    /** Acknowledges messages. The result has the list positions of the ranges with an invalid receipt handle. */
    void ack(CallContext context, GroupTopic source, List<AckRange> ranges, Completion<BitSet> completion);

    /** Extends leases. The result has the list positions of the receipt handles whose lease has already ended. */
    void renewLeases(
            CallContext context, GroupTopic source, List<String> receiptHandles, Completion<BitSet> completion);

    /**
     * Changes when a received but unacknowledged message becomes available for redelivery. A push consumer uses this as
     * a negative acknowledgement. The result is the receipt handle to use for the message from now on.
     */
    void changeInvisibleDuration(CallContext context, VisibilityChange change, Completion<String> completion);

    /** Moves a received message to the consumer group's dead-letter queue, even if its lease has ended. */
    void deadLetter(CallContext context, GroupTopic source, String receiptHandle, Completion<EmptyResult> completion);

    /** Consecutive messages of one {@link Delivery.Range}, with the receipt handle of the first. */
    record AckRange(String receiptHandle, int count) {}

    /** A topic and the consumer group that consumes it. */
    record GroupTopic(String group, String topic) {}

    /** Determines how long a delivered message stays hidden (leased) from the other members of the consumer group. */
    enum LeaseMode {
        /**
         * The message is hidden from other consumers for the fixed time given in the receive request. RocketMQ's
         * SimpleConsumer uses this mode.
         */
        TIMED,
        /**
         * The message is hidden from other consumers while the receiving client is alive, up to the consumer group's
         * acknowledgement timeout. Push consumers use this mode.
         */
        PUSH,
        /**
         * The message is hidden from other consumers as long as the client keeps calling {@link #renewLeases}. Behaves like
         * {@link #PUSH} if the cluster's feature level does not support renewal yet.
         */
        RENEWABLE
    }

    /**
     * A request to receive messages, which are then hidden from other consumers until they are acknowledged or time
     * out.
     *
     * @param messagesMax the maximum number of messages to return; the broker may lower it
     * @param batchBytesMax the size limit of a consumer that accepts whole batches; 0 for single messages
     * @param waitMax how long to wait for a message; the broker may shorten it
     * @param invisibleDuration how long the messages stay hidden; applies only to {@link LeaseMode#TIMED}
     * @param attemptId an ID for retries, which may be empty. If a response is lost, a retry with the same ID gets the
     *     same messages.
     * @param cache the state of a push consumer's cache, if its requests reveal it
     */
    record ReceiveRequest(
            GroupTopic source,
            RawFilterExpression filter,
            int messagesMax,
            int batchBytesMax,
            Duration waitMax,
            LeaseMode mode,
            Duration invisibleDuration,
            String attemptId,
            Optional<CacheReport> cache) {}

    /**
     * The state of one of a push consumer's assignments. Each has one receive in flight, and its own cache of unfinished
     * messages. All caches of a consumer have the same capacity.
     *
     * @param assignment the assignment's number, from 0 to {@link #PROBE}
     * @param assignmentHash changes when the client replaces the assignment, and with it the cache
     * @param freeSpace how many more messages fit into the cache, or {@link #UNKNOWN}
     */
    record CacheReport(int assignment, int assignmentHash, int freeSpace) {
        /** The assignment that gets no messages, so that its free space is the capacity. */
        public static final int PROBE = 15;

        public static final int UNKNOWN = 0;
    }

    /**
     * A request to change when a received but unacknowledged message is redelivered.
     *
     * @param failureReason why a push consumer failed to process the message; may be empty
     * @param enforceBackoff whether to delay the redelivery to a push consumer by at least the default retry delay,
     *     even if its consumer group configures no delays
     */
    record VisibilityChange(
            GroupTopic source,
            String receiptHandle,
            Duration invisibleDuration,
            String failureReason,
            boolean enforceBackoff) {}
}
