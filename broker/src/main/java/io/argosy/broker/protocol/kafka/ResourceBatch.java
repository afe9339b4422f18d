package io.argosy.broker.protocol.kafka;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs an action for each resource of an admin request, a limited number at a time. The actions start in order and never
 * concurrently. Between them, the workers serve other requests.
 */
final class ResourceBatch<T, V> {
    /** Has either a value or a rejection. */
    record Outcome<V>(@Nullable V value, @Nullable AdminRejection rejection) {
        static <V> Outcome<V> rejected(AdminRejection rejection) {
            return new Outcome<>(null, rejection);
        }
    }

    private final List<T> resources;
    private final Function<T, CompletableFuture<V>> action;
    private final Executor workers;
    private final AtomicReferenceArray<Outcome<V>> outcomes;
    private final AtomicInteger unfinishedCount;
    private final CompletableFuture<List<Outcome<V>>> result = new CompletableFuture<>();

    /** The number of actions that may start now. The thread that raises it from 0 starts them. */
    private final AtomicInteger permits;

    private int startedCount;

    private ResourceBatch(
            List<T> resources, int concurrency, Function<T, CompletableFuture<V>> action, Executor workers) {
        this.resources = resources;
        this.action = action;
        this.workers = workers;
        this.outcomes = new AtomicReferenceArray<>(resources.size());
        this.unfinishedCount = new AtomicInteger(resources.size());
        this.permits = new AtomicInteger(concurrency);
    }

    /** Returns a future of the outcomes, in order. It completes on a worker, and fails if an action fails without a rejection. */
    static <T, V> CompletableFuture<List<Outcome<V>>> run(
            List<T> resources, int concurrency, Function<T, CompletableFuture<V>> action, Executor workers) {
        if (resources.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        var batch = new ResourceBatch<>(resources, concurrency, action, workers);
        batch.startNext();
        return batch.result;
    }

    private void startNext() {
        if (startedCount == resources.size() || result.isDone()) {
            return;
        }
        int index = startedCount++;
        var _ = CompletableFuture.completedFuture(resources.get(index))
                .thenCompose(action)
                .handle((value, failure) -> failure == null
                        ? new Outcome<V>(value, null)
                        : Outcome.<V>rejected(AdminRejection.from(failure)))
                .whenComplete((outcome, failure) -> finish(index, outcome, failure));
        if (permits.decrementAndGet() > 0) {
            workers.execute(this::startNext);
        }
    }

    private void finish(int index, Outcome<V> outcome, @Nullable Throwable failure) {
        if (failure != null) {
            workers.execute(() -> result.completeExceptionally(failure));
            return;
        }
        outcomes.set(index, outcome);
        if (unfinishedCount.decrementAndGet() == 0) {
            workers.execute(() -> result.complete(
                    IntStream.range(0, resources.size()).mapToObj(outcomes::get).toList()));
        } else if (permits.getAndIncrement() == 0) {
            workers.execute(this::startNext);
        }
    }
}
