package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.LeaderMemoryBudget;

/**
 * Tracks the bytes that one {@link SubscriptionDispatcher} has reserved in the leader's memory budget. Closing releases
 * all of them, and later charges are ignored. Used on the event loop only.
 */
final class MemoryCharge {

    private final LeaderMemoryBudget.Account whole;
    private LeaderMemoryBudget.Account account;
    private long bytes;
    private boolean closed;

    MemoryCharge(LeaderMemoryBudget.Account account) {
        this.whole = account;
        this.account = account;
    }

    /** Charges the current and all future bytes to this user. */
    void chargeTo(String user) {
        LeaderMemoryBudget.Account next = whole.of(user);
        if (!closed) {
            next.forceTake(bytes);
            account.release(bytes);
        }
        account = next;
    }

    /** Returns whether the memory is exhausted. The subscription may then use only its guaranteed minimum. */
    boolean isFull() {
        return account.isFull();
    }

    /** Charges bytes that are already in use, even beyond the limit. Callers check {@link #isFull} beforehand. */
    void take(long more) {
        if (!closed && more != 0) {
            bytes += more;
            account.forceTake(more);
        }
    }

    void release(long less) {
        take(-less);
    }

    void close() {
        release(bytes);
        closed = true;
    }
}
