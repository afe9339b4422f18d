package io.argosy.cli.output;

import io.argosy.admin.CommandFailure;
import io.argosy.admin.ExitCodes;
import io.argosy.cli.basics.StopHook;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** Looks again and again until Ctrl-C, which ends the process well: that is how a watch ends. */
public final class Watching {

    private static final long PAUSE_SECONDS = 2;

    private final OutputOptions options;
    private final ReentrantLock printing = new ReentrantLock();

    public Watching(OutputOptions options) {
        this.options = options;
    }

    /**
     * Ends when the output takes no more, too.
     *
     * @param look asks, and returns what prints the answer; what the first one fails with ends the watch, later ones
     *     are told
     */
    public int watch(Supplier<Runnable> look) {
        StopHook hook = new StopHook(this::stop);
        try {
            boolean seen = false;
            while (!options.isOutputBroken()) {
                try {
                    print(look.get());
                    seen = true;
                } catch (CommandFailure e) {
                    if (!seen) {
                        throw e;
                    }
                    options.say("argosy: " + e.getMessage());
                }
                TimeUnit.SECONDS.sleep(PAUSE_SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            hook.remove();
        }
        return ExitCodes.OK;
    }

    private void print(Runnable answer) {
        printing.lock();
        try {
            answer.run();
        } finally {
            printing.unlock();
        }
    }

    /** No document is cut, unless its reader does not read on. */
    private void stop() {
        try {
            boolean unused = printing.tryLock(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Runtime.getRuntime().halt(ExitCodes.OK);
    }
}
