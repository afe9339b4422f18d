package io.argosy.server.listener;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the calls of one connection that have ended, but whose response the client has not read. Each keeps its stream
 * in memory, however short the response is. Thread-safe.
 */
public final class UnreadResponseCounter {

    /** The memory of an open stream. */
    public static final int STREAM_BYTES = 4 << 10;

    /**
     * The number of unread responses that a connection may always have, so that slow clients do not affect the others.
     */
    private static final int ALWAYS_ALLOWED = 16;

    /** The memory budget for the ended streams of all connections. */
    private final ByteBudget all;

    private final AtomicInteger own = new AtomicInteger();

    UnreadResponseCounter(ByteBudget all) {
        this.all = all;
    }

    public void add() {
        own.incrementAndGet();
        all.forceTake(STREAM_BYTES);
    }

    public void remove() {
        own.decrementAndGet();
        all.release(STREAM_BYTES);
    }

    /**
     * Returns whether the connection's new calls must fail without a response body, which would only add to the unread
     * responses.
     */
    public boolean areTooMany() {
        return own.get() > ALWAYS_ALLOWED && all.isFull();
    }
}
