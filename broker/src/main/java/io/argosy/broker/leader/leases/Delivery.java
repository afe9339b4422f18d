package io.argosy.broker.leader.leases;

import io.argosy.broker.state.group.Lease;

/** One message that the group was given and is not done with: what this leader knows of it. On the loop. */
final class Delivery {

    enum State {
        /** No other consumer gets it until the time of its lease is over. */
        OUT,
        /** It can be handed out again. */
        COMES_AGAIN,
        /** It is on its way to the dead letters. */
        TO_LETTERS
    }

    final LiveQueue queue;
    final long offset;
    Lease lease;
    State state = State.OUT;
    /** How its last attempt ended. Of an earlier leader's, only a failure in the lease tells that it was refused. */
    End end;

    /** Whether a connection ended or the leader changed since the delivery, so that an expiry is not the fault of the message. */
    boolean doubted;

    /** The time of the last change of the lease. */
    long heardNanos;

    /** So often its consumer has asked again for the answer that brought it. */
    int repeats;

    /** So many attempts ended and did not count. */
    int excused;

    Delivery(LiveQueue queue, long offset, Lease lease) {
        this.queue = queue;
        this.offset = offset;
        this.lease = lease;
        this.end = lease.failure().isEmpty() ? End.TIME_OVER : End.REFUSED;
    }
}
