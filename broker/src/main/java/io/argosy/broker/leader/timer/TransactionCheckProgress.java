package io.argosy.broker.leader.timer;

import io.argosy.broker.state.pending.PendingMessage;

/**
 * Reports the progress of the status checks of open transactions. Only the leader has this information. Thread-safe.
 */
public interface TransactionCheckProgress {

    /** Returns the number of status checks that producers have received for the transaction. */
    int checkCount(PendingMessage half);

    /**
     * Returns the milliseconds until the transaction's next status check, or 0 if all its checks have been sent.
     * Returns 1 if the check is overdue, for example because no producer is connected.
     */
    long nextCheckMillis(PendingMessage half);
}
