package io.argosy.broker.leader.core;

import io.argosy.raft.ProposeResult;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Numbers this replica's proposals, and reports when one that was made after a given moment has committed. Such a commit
 * proves that a quorum accepted this replica as the leader after that moment. The commit index and the applied index do
 * not prove this, because they can still advance on a deposed leader. Thread-safe.
 */
public final class ProposalTracker {

    private record Commit(long number, long term) {}

    private record Waiter(long afterNumber, long term, CompletableFuture<Void> future) {}

    private final AtomicLong lastNumber = new AtomicLong();
    private final Queue<Waiter> waiters = new ConcurrentLinkedQueue<>();
    private volatile Commit lastCommit = new Commit(0, 0);

    /** Returns the number of the latest proposal. A proposal with a higher number reaches Raft after this call. */
    public long lastNumber() {
        return lastNumber.get();
    }

    /**
     * Returns a future that completes when a proposal with a higher number has committed in the term. If that does not
     * happen, the caller must complete the future itself.
     */
    public CompletableFuture<Void> commitAfter(long number, long term) {
        Waiter waiter = new Waiter(number, term, new CompletableFuture<>());
        waiters.add(waiter);
        tryComplete(waiter);
        return waiter.future;
    }

    /** Numbers a proposal that is about to be passed to Raft, and returns the listener to pass with it. */
    Consumer<ProposeResult> track(Consumer<ProposeResult> listener) {
        long number = lastNumber.incrementAndGet();
        return result -> {
            if (result instanceof ProposeResult.Committed committed) {
                lastCommit = new Commit(number, committed.term());
                waiters.removeIf(this::tryComplete);
            }
            listener.accept(result);
        };
    }

    private boolean tryComplete(Waiter waiter) {
        Commit commit = lastCommit;
        if (commit.number > waiter.afterNumber && commit.term == waiter.term) {
            waiter.future.complete(null);
        }
        return waiter.future.isDone();
    }
}
