package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.Lease;

/**
 * The leader's state of one message that was delivered to a consumer group and is not acknowledged. The package
 * documentation lists the state transitions. Used on the event loop only.
 */
final class UnackedMessage {

    enum State {
        /** The message is leased, and invisible to other consumers until the lease expires. */
        OUT,
        /** The message is waiting for redelivery. */
        COMES_AGAIN,
        /** The message is being moved to the dead-letter queue. */
        TO_LETTERS
    }

    final QueueDeliveryState queue;
    final long offset;
    Lease lease;
    State state = State.OUT;
    /**
     * The outcome of the last delivery attempt. It is not replicated, so after a leader change a nack is recognized
     * only if the lease has a failure reason.
     */
    DeliveryFailureKind outcome;

    /** Whether a connection ended or the leader changed since the delivery, so that an expiry is not the fault of the message. */
    boolean maybeLost;

    /** The time of the last change of the lease. */
    long leasedNanos;

    /** How many times the consumer has retried the receive request that delivered this message. */
    int repeats;

    /** The number of failed attempts that did not count towards the maximum. */
    int excused;

    UnackedMessage(QueueDeliveryState queue, long offset, Lease lease) {
        this.queue = queue;
        this.offset = offset;
        this.lease = lease;
        this.outcome = lease.failure().isEmpty() ? DeliveryFailureKind.TIME_OVER : DeliveryFailureKind.REFUSED;
    }
}
