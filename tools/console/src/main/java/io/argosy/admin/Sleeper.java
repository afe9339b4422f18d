package io.argosy.admin;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Blocking waits of commands and admin operations. */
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

    /** Limits a sender's rate: blocks until {@code sent} messages are allowed since {@code startNanos}. */
    public static void pace(long startNanos, long sent, int perSecond) {
        long dueNanos = startNanos + sent * 1_000_000_000L / perSecond;
        for (long left = dueNanos - System.nanoTime(); left > 0; left = dueNanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
