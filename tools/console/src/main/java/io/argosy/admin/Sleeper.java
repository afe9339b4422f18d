package io.argosy.admin;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Sleep and rate-limiting methods for CLI commands and admin operations. */
public final class Sleeper {

    private Sleeper() {}

    /** @throws CommandFailure if the thread is interrupted */
    public static void sleep(Duration time) {
        try {
            TimeUnit.NANOSECONDS.sleep(time.toNanos());
        } catch (InterruptedException e) {
            throw CommandFailure.interrupted();
        }
    }

    /** Blocks until the messages sent since {@code startNanos} are within the rate of {@code perSecond}. */
    public static void throttle(long startNanos, long sent, int perSecond) {
        long dueNanos = startNanos + sent * 1_000_000_000L / perSecond;
        for (long left = dueNanos - System.nanoTime(); left > 0; left = dueNanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
