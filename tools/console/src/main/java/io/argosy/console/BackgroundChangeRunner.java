package io.argosy.console;

import io.argosy.console.ClusterChangeRunner.ChangeOutput;
import io.argosy.wire.grpc.DaemonThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Runs the console's changes on background threads, so that a long command such as a rate-limited redrive outlives its
 * HTTP request. The number of threads is limited. To keep one user from taking all of them, a user can start a command
 * only while running fewer commands than there are free threads.
 */
final class BackgroundChangeRunner implements AutoCloseable {

    private static final int MAX = 16;

    private final Duration patience;

    /** The user of each running command. The list's size bounds the number of threads. Guarded by itself. */
    private final List<String> running = new ArrayList<>();

    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            10,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            DaemonThreads.named("console-change"));

    /**
     * Creates a runner.
     *
     * @param patience how long a request waits for a command's result
     */
    BackgroundChangeRunner(Duration patience) {
        this.patience = patience;
    }

    /**
     * Runs a command, and returns its result, or empty if it is still running after the wait.
     *
     * @param user the user's name; empty if the console has no logins, in which case all slots may be used
     */
    Optional<ChangeOutput> run(String user, Supplier<ChangeOutput> change) {
        synchronized (running) {
            int own = Collections.frequency(running, user);
            int free = MAX - running.size();
            if (free == 0 || (!user.isEmpty() && own >= free)) {
                String count = free == 0 ? Integer.toString(MAX) : own + " of your";
                return Optional.of(
                        new ChangeOutput(1, "", count + " commands are still running; retry when one has finished"));
            }
            running.add(user);
        }
        try {
            return Optional.of(CompletableFuture.supplyAsync(() -> runInSlot(user, change), threads)
                    .get(patience.toMillis(), TimeUnit.MILLISECONDS));
        } catch (TimeoutException e) {
            return Optional.empty();
        } catch (RejectedExecutionException e) {
            return Optional.of(new ChangeOutput(1, "", "the console is stopping; the command was not run"));
        } catch (ExecutionException e) {
            throw new CompletionException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty(); // The console is shutting down.
        }
    }

    private ChangeOutput runInSlot(String user, Supplier<ChangeOutput> change) {
        try {
            return change.get();
        } finally {
            synchronized (running) {
                running.remove(user);
            }
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
