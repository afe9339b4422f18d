package io.argosy.client.internal.send;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the unfinished sends accepted between two flushes, so that a flush can wait for them. Thread-safe. */
public final class FlushTracker {

    /**
     * The number of unfinished sends, plus one until {@link #complete} is called. That extra 1 keeps the count from
     * reaching zero while sends can still be added.
     */
    private final AtomicInteger open = new AtomicInteger(1);

    private final CompletableFuture<Void> done = new CompletableFuture<>();

    /** Counts a new send. Must be called before {@link #complete}. */
    void onSendStarted() {
        open.incrementAndGet();
    }

    void onSendFinished() {
        if (open.decrementAndGet() == 0) {
            done.complete(null);
        }
    }

    /** Declares that no more sends will be added. */
    void complete() {
        onSendFinished();
    }

    CompletableFuture<Void> done() {
        return done;
    }
}
