package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.LeaderMemoryBudget;

/**
 * Tracks the bytes that one consumer group's delivery state for one topic has reserved in the
 * {@link LeaderMemoryBudget}. Closing this object releases all of those bytes, and later charges are ignored. Used on
 * the event loop only.
 */
final class MemoryCharge {

    private final LeaderMemoryBudget.Account parentAccount;
    private LeaderMemoryBudget.Account account;
    private long bytes;
    private boolean closed;

    MemoryCharge(LeaderMemoryBudget.Account account) {
        this.parentAccount = account;
        this.account = account;
    }

    /** Counts the bytes reserved so far, and all future ones, toward this user's share of the leader's memory limit. */
    void chargeTo(String user) {
        LeaderMemoryBudget.Account next = parentAccount.forUser(user);
        if (!closed) {
            next.forceReserve(bytes);
            account.release(bytes);
        }
        account = next;
    }

    /** While this kind of data is at its memory limit, the caller may track only a small, fixed amount of it. */
    boolean isFull() {
        return account.isFull();
    }

    /** Succeeds even beyond the limit, as the bytes are already allocated. Check {@link #isFull} beforehand. */
    void charge(long more) {
        if (!closed && more != 0) {
            bytes += more;
            account.forceReserve(more);
        }
    }

    void release(long less) {
        charge(-less);
    }

    void close() {
        release(bytes);
        closed = true;
    }
}
