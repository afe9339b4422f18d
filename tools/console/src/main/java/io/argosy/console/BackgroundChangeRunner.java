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
 * Runs the web console's cluster changes on background threads. A long change, such as a rate-limited dead-letter
 * redrive, can thus outlive its HTTP request.
 *
 * <p>The number of threads is limited, and one user must not take them all. A user's command is therefore rejected if
 * that user already occupies at least as many threads as are still free.
 */
final class BackgroundChangeRunner implements AutoCloseable {

    private static final int RUNNING_CHANGES_MAX = 16;

    private final Duration timeout;

    /** The user of each running command. Its size limits the threads. Access is synchronized on the list. */
    private final List<String> usersWithRunningChanges = new ArrayList<>();

    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            10,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            DaemonThreads.named("console-change"));

    /** @param timeout how long a request waits for a command's result */
    BackgroundChangeRunner(Duration timeout) {
        this.timeout = timeout;
    }

    /**
     * Starts a command on a background thread and waits a limited time for it. Returns its result, or empty if it is
     * still running.
     *
     * @param user the user's name; empty if the console has no logins, in which case no per-user limit applies
     */
    Optional<ChangeOutput> run(String user, Supplier<ChangeOutput> change) {
        synchronized (usersWithRunningChanges) {
            int own = Collections.frequency(usersWithRunningChanges, user);
            int free = RUNNING_CHANGES_MAX - usersWithRunningChanges.size();
            if (free == 0 || (!user.isEmpty() && own >= free)) {
                String count = free == 0 ? Integer.toString(RUNNING_CHANGES_MAX) : own + " of your";
                return Optional.of(
                        new ChangeOutput(1, "", count + " commands are still running; retry when one has finished"));
            }
            usersWithRunningChanges.add(user);
        }
        try {
            return Optional.of(CompletableFuture.supplyAsync(() -> runAndReleaseUserSlot(user, change), threads)
                    .get(timeout.toMillis(), TimeUnit.MILLISECONDS));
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

    private ChangeOutput runAndReleaseUserSlot(String user, Supplier<ChangeOutput> change) {
        try {
            return change.get();
        } finally {
            synchronized (usersWithRunningChanges) {
                usersWithRunningChanges.remove(user);
            }
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
