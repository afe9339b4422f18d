package io.argosy.server.listener;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the calls of one connection that have ended, but whose response the client has not read. Each keeps its stream
 * in memory, however short the response is. Thread-safe.
 */
public final class UnreadResponses {

    /** The memory of an open stream. */
    public static final int STREAM_BYTES = 4 << 10;

    /** The number that a connection can always have, so that a client that reads does not suffer from others. */
    private static final int ALWAYS_ALLOWED = 16;

    /** The streams of all connections. */
    private final ByteBudget all;

    private final AtomicInteger own = new AtomicInteger();

    UnreadResponses(ByteBudget all) {
        this.all = all;
    }

    public void add() {
        own.incrementAndGet();
        all.takeAnyway(STREAM_BYTES);
    }

    public void remove() {
        own.decrementAndGet();
        all.giveBack(STREAM_BYTES);
    }

    /** Returns whether new calls of the connection must fail without a response body, which would be unread too. */
    public boolean areTooMany() {
        return own.get() > ALWAYS_ALLOWED && all.isFull();
    }
}
