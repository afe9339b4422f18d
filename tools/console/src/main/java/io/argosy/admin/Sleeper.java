package io.argosy.admin;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Sleep and rate-limiting methods for CLI commands and admin operations. */
public final class Sleeper {

    private Sleeper() {}

    /**
     * Sleeps for the given time.
     *
     * @throws CommandFailure if the thread is interrupted
     */
    public static void sleep(Duration time) {
        try {
            TimeUnit.NANOSECONDS.sleep(time.toNanos());
        } catch (InterruptedException e) {
            throw CommandFailure.interrupted();
        }
    }

    /**
     * Limits a sender to {@code perSecond} messages per second. Blocks until enough time has passed since
     * {@code startNanos} for the {@code sent} messages so far.
     */
    public static void throttle(long startNanos, long sent, int perSecond) {
        long dueNanos = startNanos + sent * 1_000_000_000L / perSecond;
        for (long left = dueNanos - System.nanoTime(); left > 0; left = dueNanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
