package io.argosy.broker.leader.timer;

import io.argosy.broker.state.pending.PendingMessage;

/**
 * Reports the progress of the status checks of open transactions. Only the leader has this information. Thread-safe.
 */
public interface TransactionCheckProgress {

    /** Returns the number of status checks that producers have received for the transaction. */
    int checks(PendingMessage half);

    /**
     * Returns the milliseconds until the next status check, or 0 if none remains. An overdue check, which may be
     * waiting for a producer, gives 1.
     */
    long nextCheckMillis(PendingMessage half);
}
