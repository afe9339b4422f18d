package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.Lease;

/**
 * The leader's state of one message that was delivered to a consumer group and is not acknowledged. The package
 * documentation lists the state transitions. Used on the event loop only.
 */
final class UnackedMessage {

    enum State {
        /** The message is leased, and invisible to other consumers until the lease expires. */
        IN_FLIGHT,
        /** The message is waiting for redelivery. */
        AWAITING_RETRY,
        /** The message is being moved to the dead-letter queue. */
        MOVING_TO_DLQ
    }

    final QueueDeliveryState queue;
    final long offset;
    Lease lease;
    State state = State.IN_FLIGHT;
    /** Of the last attempt. Not replicated: a new leader assumes a nack given an error text, else a timeout. */
    DeliveryFailureKind failureKind;

    /** Set if a connection ended or the leader changed after sending. Expiry is then not blamed on the message. */
    boolean maybeUndelivered;

    /** The time, on the monotonic clock, when this message's lease was granted or last changed. */
    long leasedAtNanos;

    /** How many times the consumer has retried the receive request that delivered this message. */
    int resendCount;

    /** Failures that were not the message's fault, such as a lost response. Exempt from the attempt limit. */
    int failuresNotCountedAsAttempts;

    UnackedMessage(QueueDeliveryState queue, long offset, Lease lease) {
        this.queue = queue;
        this.offset = offset;
        this.lease = lease;
        this.failureKind = lease.failure().isEmpty() ? DeliveryFailureKind.ACK_TIMEOUT : DeliveryFailureKind.NACKED;
    }
}
