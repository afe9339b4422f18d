package io.argosy.broker.leader.core;

import io.argosy.broker.state.history.FileNotCachedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Repeats a read until the offloaded files that it needs are downloaded. No thread waits in between. A store that fails ends the read
 * after a few seconds, with the {@link FileNotCachedException}.
 */
public final class DownloadRetry<T> {

    private final Supplier<? extends CompletableFuture<T>> read;
    private final Executor executor;
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private final DownloadAttempts downloads = new DownloadAttempts();

    private DownloadRetry(Supplier<? extends CompletableFuture<T>> read, Executor executor) {
        this.read = read;
        this.executor = executor;
    }

    /**
     * Starts the read on the calling thread.
     *
     * @param read must have no effect if it fails for lack of a file
     * @param executor runs the further attempts
     */
    public static <T> CompletableFuture<T> of(Supplier<? extends CompletableFuture<T>> read, Executor executor) {
        var retry = new DownloadRetry<T>(read, executor);
        retry.attempt();
        return retry.result;
    }

    /** Like {@link #of}, for a read that returns its result directly. */
    public static <T> CompletableFuture<T> supply(Supplier<T> read, Executor executor) {
        return of(() -> CompletableFuture.completedFuture(read.get()), executor);
    }

    /** Like {@link #of}, for a read that passes its result on itself. */
    public static CompletableFuture<?> run(Runnable read, Executor executor) {
        return supply(
                () -> {
                    read.run();
                    return true;
                },
                executor);
    }

    private void attempt() {
        try {
            var _ = read.get().whenComplete((value, failure) -> {
                if (failure == null) {
                    result.complete(value);
                } else {
                    onFailure(failure);
                }
            });
        } catch (RuntimeException e) {
            onFailure(e);
        }
    }

    private void onFailure(Throwable failure) {
        FileNotCachedException miss = FileNotCachedException.in(failure).orElse(null);
        if (miss == null || downloads.isExhausted()) {
            result.completeExceptionally(failure);
            return;
        }
        var _ = miss.download()
                .thenAcceptAsync(
                        succeeded -> {
                            downloads.add(succeeded);
                            attempt();
                        },
                        executor);
    }
}
