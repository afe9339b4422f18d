package io.argosy.cli.output;

import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.cli.basics.RemovableShutdownHook;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** Implements {@code --watch}: repeats a query every two seconds until Ctrl-C, which exits with code 0. */
public final class WatchLoop {

    private static final long PAUSE_SECONDS = 2;

    private final OutputOptions options;
    private final ReentrantLock printLock = new ReentrantLock();

    public WatchLoop(OutputOptions options) {
        this.options = options;
    }

    /**
     * Repeats the query until the process is stopped or writing the output fails.
     *
     * @param query runs the query and returns the task that prints the result. A failure of the first query is thrown;
     *     later failures are printed
     */
    public int watch(Supplier<Runnable> query) {
        RemovableShutdownHook hook = new RemovableShutdownHook(this::stop);
        try {
            boolean seen = false;
            while (!options.isOutputBroken()) {
                try {
                    options.unavailableBrokerGroups().clear();
                    runWithPrintLock(query.get());
                    seen = true;
                } catch (CommandFailure e) {
                    if (!seen) {
                        throw e;
                    }
                    options.printNote("argosy: " + e.getMessage());
                }
                TimeUnit.SECONDS.sleep(PAUSE_SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            hook.remove();
        }
        return CliExitCodes.OK;
    }

    private void runWithPrintLock(Runnable callback) {
        printLock.lock();
        try {
            callback.run();
        } finally {
            printLock.unlock();
        }
    }

    /**
     * Handles Ctrl-C by exiting with code 0. First waits up to a second for any printing in progress, so that a JSON or
     * YAML document is not cut off.
     */
    private void stop() {
        try {
            var _ = printLock.tryLock(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Runtime.getRuntime().halt(CliExitCodes.OK);
    }
}
