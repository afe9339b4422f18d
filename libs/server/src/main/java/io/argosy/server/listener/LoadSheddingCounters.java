package io.argosy.server.listener;

import java.util.concurrent.atomic.LongAdder;

/** Counts the client requests that a server does not execute because they are, or would be, too late. Thread-safe. */
public final class LoadSheddingCounters {

    /** The error message of a send that is rejected because of overload. */
    public static final String OVERLOADED_TEXT =
            "the broker is overloaded and cannot store the message in time; nothing was stored, send more slowly";

    private final LongAdder droppedRequests = new LongAdder();
    private final LongAdder rejectedSends = new LongAdder();

    LoadSheddingCounters() {}

    /** Counts a request that was canceled before the server began to execute it. */
    public void countDroppedRequest() {
        droppedRequests.increment();
    }

    void countRejectedSends(int count) {
        rejectedSends.add(count);
    }

    public long droppedRequests() {
        return droppedRequests.sum();
    }

    public long rejectedSends() {
        return rejectedSends.sum();
    }
}
