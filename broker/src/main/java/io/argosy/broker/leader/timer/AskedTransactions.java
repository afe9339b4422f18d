package io.argosy.broker.leader.timer;

import io.argosy.broker.state.pending.WaitingMessage;

/**
 * How far the questions about open transactions are, as far as this replica knows: only the leader does. Any thread.
 */
public interface AskedTransactions {

    /** How often a producer got a question about it. */
    int checks(WaitingMessage half);

    /** Until the next question is due, at least 1: it may wait for a producer. 0 if there is none. */
    long nextCheckMillis(WaitingMessage half);
}
