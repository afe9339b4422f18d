package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.LeaderMemoryBudget;

/**
 * The bytes that one {@link SubscriptionDispatcher} has charged to an account of the working memory. Closing releases all of
 * them, and later charges are ignored. Used on the event loop only.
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

    /** Moves the current and all future charges to this user's share. */
    void chargeTo(String user) {
        LeaderMemoryBudget.Account next = whole.of(user);
        if (!closed) {
            next.forceTake(bytes);
            account.release(bytes);
        }
        account = next;
    }

    /** Returns whether the subscription is limited to the minimum that every subscription can always have. */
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
