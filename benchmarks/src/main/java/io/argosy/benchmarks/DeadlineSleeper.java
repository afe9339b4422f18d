package io.argosy.benchmarks;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Sleeps until a deadline on the monotonic clock. */
public final class DeadlineSleeper {

    private static final long PARK_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);

    private DeadlineSleeper() {}

    public static void sleepUntil(long deadlineNanos) {
        for (long left = deadlineNanos - System.nanoTime(); left > 0; left = deadlineNanos - System.nanoTime()) {
            LockSupport.parkNanos(Math.min(left, PARK_NANOS_MAX));
        }
    }

    public static void sleepSeconds(double seconds) {
        sleepUntil(System.nanoTime() + (long) (seconds * 1e9));
    }
}
