package io.argosy.broker.api;

import java.time.Duration;
import java.util.BitSet;
import java.util.List;

/**
 * Consumes messages under leases, on the leader. A received message is invisible to the other consumers of the group
 * until its lease ends, and its receipt handle identifies the lease. Except for {@link #receive}, a request completes
 * when its change is committed in the log. Consumer groups and topics have their full names.
 */
public interface ReceiveAndAckApi {

    /** Leases at least one message. Rejects with {@code MESSAGE_NOT_FOUND} if none becomes available in time. */
    void receive(CallContext context, ReceiveRequest request, Completion<List<DeliveredMessage>> completion);

    /** Acknowledges messages. The result has the list positions of the receipt handles that were invalid. */
    void ack(CallContext context, GroupTopic source, List<String> receiptHandles, Completion<BitSet> completion);

    /** Extends renewable leases. The result has the list positions of the receipt handles whose lease has ended. */
    void renew(CallContext context, GroupTopic source, List<String> receiptHandles, Completion<BitSet> completion);

    /**
     * Changes when a message becomes visible again; for a push consumer, this is a negative acknowledgement. The result
     * is the receipt handle that is valid from now on.
     */
    void changeInvisibleDuration(CallContext context, VisibilityChange change, Completion<String> completion);

    /** Moves a message to the group's dead-letter queue. Also succeeds if the lease has ended. */
    void deadLetter(CallContext context, GroupTopic source, String receiptHandle, Completion<EmptyResult> completion);

    /** A topic and the consumer group that consumes it. */
    record GroupTopic(String group, String topic) {}

    /** Determines how long a lease lasts. */
    enum LeaseMode {
        /** The lease lasts for the invisible duration of the request; used by simple consumers. */
        TIMED,
        /**
         * The lease lasts while the client is alive, up to the group's acknowledgement timeout; used by push consumers.
         */
        PUSH,
        /**
         * The lease lasts while the client calls {@link #renew}. Behaves like {@link #PUSH} if the feature level has no
         * renewable leases.
         */
        RENEWABLE
    }

    /**
     * A request to lease messages.
     *
     * @param messagesMax the maximum size of the result; the broker may lower it
     * @param waitMax how long to wait for a message; the broker may shorten it
     * @param invisibleDuration applies only to {@link LeaseMode#TIMED}
     * @param attemptId may be empty; a retry with the same ID gets the messages of the lost response
     */
    record ReceiveRequest(
            GroupTopic source,
            RawFilterExpression selector,
            int messagesMax,
            Duration waitMax,
            LeaseMode mode,
            Duration invisibleDuration,
            String attemptId) {}

    /**
     * @param failure why a push consumer failed to process the message; may be empty
     * @param enforceBackoff whether a push consumer gets at least the default retry delay, even if its group sets none
     */
    record VisibilityChange(
            GroupTopic source,
            String receiptHandle,
            Duration invisibleDuration,
            String failure,
            boolean enforceBackoff) {}
}
