package io.argosy.broker.protocol.kafka;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Starts requests in batches, of which one is in flight at a time. Requests that start together also take their later steps
 * together, and so share more surveys, calls and fsyncs than requests that start whenever another has ended. Thread-safe.
 */
final class CallBatcher<Q, A> {
    private record Waiter<Q, A>(Q request, CompletableFuture<A> response) {}

    private final int batchSizeMax;
    private final Function<List<Q>, List<CompletableFuture<A>>> sender;

    // Guarded by this.
    private final Deque<Waiter<Q, A>> waiting = new ArrayDeque<>();
    private boolean isSending;

    /** @param sender returns a future for each request of a batch. If it throws, the whole batch fails */
    CallBatcher(int batchSizeMax, Function<List<Q>, List<CompletableFuture<A>>> sender) {
        this.batchSizeMax = batchSizeMax;
        this.sender = sender;
    }

    CompletableFuture<A> send(Q request) {
        var waiter = new Waiter<Q, A>(request, new CompletableFuture<>());
        boolean isIdle;
        synchronized (this) {
            waiting.add(waiter);
            isIdle = !isSending;
            isSending = true;
        }
        if (isIdle) {
            sendBatches();
        }
        return waiter.response;
    }

    /** Loops over the batches that end at once, so that the stack does not grow with their number. */
    private void sendBatches() {
        for (var batch = takeBatch(); !batch.isEmpty(); batch = takeBatch()) {
            CompletableFuture<?> ended = start(batch);
            if (!ended.isDone()) {
                var _ = ended.whenComplete((done, failure) -> sendBatches());
                return;
            }
        }
    }

    private synchronized List<Waiter<Q, A>> takeBatch() {
        List<Waiter<Q, A>> batch = new ArrayList<>();
        while (batch.size() < batchSizeMax && !waiting.isEmpty()) {
            batch.add(waiting.remove());
        }
        isSending = !batch.isEmpty();
        return batch;
    }

    private CompletableFuture<?> start(List<Waiter<Q, A>> batch) {
        var sent = CompletableFuture.completedFuture(
                        batch.stream().map(Waiter::request).toList())
                .thenApply(sender);
        var calls = new CompletableFuture<?>[batch.size()];
        for (int i = 0; i < calls.length; i++) {
            int index = i;
            calls[i] = sent.thenCompose(responses -> responses.get(index)).whenComplete((response, failure) -> {
                if (failure == null) {
                    batch.get(index).response.complete(response);
                } else {
                    batch.get(index).response.completeExceptionally(failure);
                }
            });
        }
        return CompletableFuture.allOf(calls);
    }
}
