package io.argosy.cli.migrate;

import io.argosy.admin.CommandFailure;
import io.argosy.wire.grpc.DaemonThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/** Runs the requests of a migration in parallel. */
final class Workers {

    private static final int THREADS_MAX = 8;

    private Workers() {}

    /** Returns the results in order. After a failure, it starts no further task, and throws once the running ones have ended. */
    static <T, R> List<R> map(Collection<T> items, Function<T, R> task) {
        if (items.size() <= 1) {
            return items.stream().map(task).toList();
        }
        ExecutorService pool =
                Executors.newFixedThreadPool(Math.min(THREADS_MAX, items.size()), DaemonThreads.named("migration"));
        List<Future<R>> futures = new ArrayList<>();
        try {
            items.forEach(item -> futures.add(pool.submit(() -> task.apply(item))));
            List<R> results = new ArrayList<>();
            for (Future<R> future : futures) {
                results.add(future.get());
            }
            return results;
        } catch (InterruptedException e) {
            throw CommandFailure.interrupted();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e);
        } finally {
            futures.forEach(future -> future.cancel(/* mayInterruptIfRunning= */ false));
            awaitEnd(pool);
        }
    }

    static <T> void forEach(Collection<T> items, Consumer<T> task) {
        map(items, item -> {
            task.accept(item);
            return item;
        });
    }

    /** A rollback must not overtake a request of the step that has failed. Every request has a timeout. */
    private static void awaitEnd(ExecutorService pool) {
        pool.shutdown();
        try {
            pool.awaitTermination(1, TimeUnit.DAYS);
        } catch (InterruptedException e) {
            pool.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }

    static void pause(Duration time) {
        try {
            TimeUnit.NANOSECONDS.sleep(time.toNanos());
        } catch (InterruptedException e) {
            throw CommandFailure.interrupted();
        }
    }
}
