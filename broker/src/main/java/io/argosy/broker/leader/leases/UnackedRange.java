package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.Lease;

/**
 * The leader's state of consecutive messages that were delivered together and are not acknowledged. The package
 * documentation lists the state transitions. Used on the event loop only.
 *
 * <p>A range is split when its messages begin to differ, and ranges are never joined. Failures are handled one message
 * at a time, so a range that has failed, or is a suspected poison message, has exactly one message.
 */
final class UnackedRange {

    enum State {
        /** The message is leased, and invisible to other consumers until the lease expires. */
        IN_FLIGHT,
        /** The message is waiting for redelivery. */
        AWAITING_RETRY,
        /** The message is being moved to the dead-letter queue. */
        MOVING_TO_DLQ,
        /** The time to live has ended. The message awaits its move to the dead-letter queue, and blocks no other. */
        EXPIRED
    }

    final QueueDeliveryState queue;
    /** The first offset. It rises when the beginning of the range is acknowledged or split off. */
    long offset;
    /** Never changes, so the indexes use it as their key. */
    final long lastOffset;

    Lease lease;
    State state = State.IN_FLIGHT;
    /** Of the last attempt. Not replicated: a new leader assumes a nack given an error text, else a timeout. */
    DeliveryFailureKind failureKind;

    /** Set if a connection ended or the leader changed after sending. Expiry is then not blamed on the message. */
    boolean maybeUndelivered;

    /** Set if the consumer has also reported an empty cache. Its crash is then not blamed on the message either. */
    boolean reportedMissing;

    /** The time, on the monotonic clock, when this message's lease was granted or last changed. */
    long leasedAtNanos;

    /** How many times the consumer has retried the receive request that delivered this message. */
    int resendCount;

    /** Failures that were not the message's fault, such as a lost response. Exempt from the attempt limit. */
    int failuresNotCountedAsAttempts;

    /** How many of those were clean shutdowns of the consumer. */
    int cleanCloses;

    UnackedRange(QueueDeliveryState queue, long offset, long end, Lease lease) {
        this.queue = queue;
        this.offset = offset;
        this.lastOffset = end - 1;
        this.lease = lease;
        this.failureKind = lease.failure().isEmpty() ? DeliveryFailureKind.ACK_TIMEOUT : DeliveryFailureKind.NACKED;
    }

    long endOffset() {
        return lastOffset + 1;
    }

    int count() {
        return (int) (endOffset() - offset);
    }

    void clearSignsOfLoss() {
        maybeUndelivered = false;
        reportedMissing = false;
    }

    /** Moves the messages below the offset to a new range with the same state, and returns that range. */
    UnackedRange splitBelow(long end) {
        UnackedRange lower = new UnackedRange(queue, offset, end, lease);
        lower.state = state;
        lower.failureKind = failureKind;
        lower.maybeUndelivered = maybeUndelivered;
        lower.reportedMissing = reportedMissing;
        lower.leasedAtNanos = leasedAtNanos;
        lower.resendCount = resendCount;
        offset = end;
        return lower;
    }
}
