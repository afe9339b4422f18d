package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.WorkingMemory;

/**
 * The bytes that one {@link Subscription} has charged to an account of the working memory. Closing releases all of
 * them, and later charges are ignored. Used on the event loop only.
 */
final class Share {

    private final WorkingMemory.Account whole;
    private WorkingMemory.Account account;
    private long bytes;
    private boolean closed;

    Share(WorkingMemory.Account account) {
        this.whole = account;
        this.account = account;
    }

    /** Moves the current and all future charges to this user's share. */
    void chargeTo(String user) {
        WorkingMemory.Account next = whole.of(user);
        if (!closed) {
            next.takeAnyway(bytes);
            account.giveBack(bytes);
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
            account.takeAnyway(more);
        }
    }

    void giveBack(long less) {
        take(-less);
    }

    void close() {
        giveBack(bytes);
        closed = true;
    }
}
