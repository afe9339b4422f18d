package io.argosy.broker.leader.leases;

import io.argosy.broker.leader.core.WorkingMemory;

/**
 * What one {@link Subscription} has taken from an account of the working memory. All of it goes back when the
 * subscription ends. Calls that come later still change what it knows, and count no more. On the loop.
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

    /** Moves the bytes, and all that are taken later, to the share of this user. */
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

    /** There is a check before: what is here must be counted. */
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
