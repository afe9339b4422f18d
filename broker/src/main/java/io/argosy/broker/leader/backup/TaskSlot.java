package io.argosy.broker.leader.backup;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/**
 * Runs one asynchronous backup task at a time, and delivers its result on the backup's event loop. After a failure,
 * {@link #isReady} is false for an exponential backoff. The slot does not retry by itself: its owner chooses the next
 * task, which is normally the same one.
 */
final class TaskSlot {

    private static final Duration BACKOFF_MIN = Duration.ofMillis(200);
    private static final Duration BACKOFF_MAX = Duration.ofSeconds(5);

    private final SessionContext context;
    private boolean running;
    private Optional<String> problem = Optional.empty();
    private long backoffNanos;
    private long lastFailureNanos;

    TaskSlot(SessionContext context) {
        this.context = context;
    }

    boolean isReady() {
        return !running && (problem.isEmpty() || context.nowNanos() - lastFailureNanos >= backoffNanos);
    }

    boolean isRunning() {
        return running;
    }

    /** Returns why the last task failed; empty if it succeeded. */
    Optional<String> problem() {
        return problem;
    }

    /**
     * Runs blocking work on the I/O executor.
     *
     * @param what a verb phrase for the error text, such as "read the journal" in "cannot read the journal"
     */
    <T> void run(String what, Callable<T> work, Consumer<T> done) {
        CompletableFuture<T> result = new CompletableFuture<>();
        await(what, result, done);
        context.environment.ioExecutor().execute(() -> {
            if (context.isClosed()) {
                return;
            }
            try {
                result.complete(work.call());
            } catch (Exception | OutOfMemoryError | LinkageError e) {
                result.completeExceptionally(e);
            }
        });
    }

    /** Treats the future as the running task, so that no other task starts until the future completes. */
    <T> void await(String what, CompletableFuture<T> future, Consumer<T> done) {
        running = true;
        var _ = future.whenComplete((result, failure) -> context.post(() -> {
            running = false;
            if (failure == null) {
                problem = Optional.empty();
                done.accept(result);
                return;
            }
            backoffNanos =
                    problem.isEmpty() ? BACKOFF_MIN.toNanos() : Math.min(2 * backoffNanos, BACKOFF_MAX.toNanos());
            lastFailureNanos = context.nowNanos();
            problem = Optional.of("cannot " + what + ": " + describe(failure));
            context.recordFailure(problem.get(), failure);
        }));
    }

    /** Returns the text of a failure, with its type if the message alone would be unclear. */
    static String describe(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        String message = cause.getMessage();
        return message != null && cause instanceof IOException && !(cause instanceof FileSystemException)
                ? message
                : cause.getClass().getSimpleName() + (message == null ? "" : ": " + message);
    }
}
