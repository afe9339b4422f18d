package io.argosy.client.internal;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Tracks which threads are running an application callback, such as a send listener. A blocking client call from such a
 * callback would deadlock, because it blocks the thread that must deliver its response. Blocking calls therefore check
 * this class and throw instead.
 */
public final class CallbackDeadlockGuard {

    private static final ThreadLocal<Boolean> IN_CALLBACK = ThreadLocal.withInitial(() -> false);

    private static final ThreadLocal<Deque<Runnable>> DEFERRED_TASKS = ThreadLocal.withInitial(ArrayDeque::new);

    private CallbackDeadlockGuard() {}

    public static void run(Runnable callback) {
        boolean outer = IN_CALLBACK.get();
        IN_CALLBACK.set(true);
        try {
            callback.run();
        } finally {
            IN_CALLBACK.set(outer);
            Deque<Runnable> tasks = DEFERRED_TASKS.get();
            while (!outer && !tasks.isEmpty()) {
                tasks.remove().run();
            }
        }
    }

    /**
     * Runs the task now or, if this thread is inside an application callback, when that callback returns. All send
     * results of a batch are reported within one callback, so deferring lets the requests that they trigger be
     * combined.
     */
    public static void defer(Runnable task) {
        if (isInCallback()) {
            DEFERRED_TASKS.get().add(task);
        } else {
            task.run();
        }
    }

    public static boolean isInCallback() {
        return IN_CALLBACK.get();
    }

    public static void checkMayBlock() {
        if (IN_CALLBACK.get()) {
            throw new IllegalStateException(
                    "a blocking call inside a client callback would deadlock; use the asynchronous form, or"
                            + " chain with thenApplyAsync");
        }
    }

    /** Waits until the future completes, normally or exceptionally. Returns false on timeout or interruption. */
    public static boolean awaitCompletion(CompletableFuture<?> future, Duration timeout) {
        checkMayBlock();
        try {
            future.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            return true;
        } catch (ExecutionException e) {
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
