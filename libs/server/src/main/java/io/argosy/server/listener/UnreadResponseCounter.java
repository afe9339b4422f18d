package io.argosy.server.listener;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the calls of one connection that have ended, but whose response the client has not read. Each such call keeps
 * its HTTP/2 stream in memory, however short the response is. Thread-safe.
 */
public final class UnreadResponseCounter {

    /** The estimated memory that one open HTTP/2 stream uses on the server. */
    public static final int MEMORY_PER_STREAM_BYTES = 4 << 10;

    /**
     * Every connection may have this many unread responses, even if the server's memory for unread responses is used
     * up. Slow clients therefore cannot make the calls of other clients fail.
     */
    private static final int UNREAD_RESPONSES_ALWAYS_ALLOWED = 16;

    /** The server-wide limit on the memory of HTTP/2 streams whose call has ended but whose response is unread. */
    private final ByteBudget serverBudget;

    private final AtomicInteger unreadResponsesOnConnection = new AtomicInteger();

    UnreadResponseCounter(ByteBudget serverBudget) {
        this.serverBudget = serverBudget;
    }

    public void add() {
        unreadResponsesOnConnection.incrementAndGet();
        serverBudget.forceReserve(MEMORY_PER_STREAM_BYTES);
    }

    public void remove() {
        unreadResponsesOnConnection.decrementAndGet();
        serverBudget.release(MEMORY_PER_STREAM_BYTES);
    }

    /**
     * Returns whether this connection has too many unread responses. Its new calls must then fail without a response
     * body, because a body would be one more unread response.
     */
    public boolean isOverLimit() {
        return unreadResponsesOnConnection.get() > UNREAD_RESPONSES_ALWAYS_ALLOWED && serverBudget.isFull();
    }
}
