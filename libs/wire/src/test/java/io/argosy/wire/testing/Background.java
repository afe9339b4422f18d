package io.argosy.wire.testing;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;

/** Runs blocking tasks of tests. In the common pool, whether two tasks overlap depends on the number of cores. */
public final class Background {

    /** Starts a daemon thread for each task. */
    public static final Executor THREADS = task -> {
        Thread thread = new Thread(task, "test-background");
        thread.setDaemon(true);
        thread.start();
    };

    private Background() {}

    /** Waits in a callback that cannot throw. An interrupt ends the wait, and the thread stays interrupted. */
    public static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
