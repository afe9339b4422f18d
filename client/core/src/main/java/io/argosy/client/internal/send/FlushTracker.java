package io.argosy.client.internal.send;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the unfinished sends accepted between two flushes, so that a flush can wait for them. Thread-safe. */
public final class FlushTracker {

    /** The unfinished sends, plus one until {@link #markNoMoreSends}, so that it cannot reach zero while sends can be added. */
    private final AtomicInteger pendingSends = new AtomicInteger(1);

    private final CompletableFuture<Void> completion = new CompletableFuture<>();

    /** Counts a new send. Must be called before {@link #markNoMoreSends}. */
    void onSendStarted() {
        pendingSends.incrementAndGet();
    }

    void onSendFinished() {
        if (pendingSends.decrementAndGet() == 0) {
            completion.complete(null);
        }
    }

    /** Declares that no more sends will be added. */
    void markNoMoreSends() {
        onSendFinished();
    }

    CompletableFuture<Void> completion() {
        return completion;
    }
}
