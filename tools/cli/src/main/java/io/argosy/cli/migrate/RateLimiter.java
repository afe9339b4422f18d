package io.argosy.cli.migrate;

import java.time.Duration;

/** Limits the bytes per second that a migration reads from RocketMQ. Thread-safe. */
final class RateLimiter {

    /** 0 for no limit. */
    private final long bytesPerSecond;

    private long paidUntilNanos = System.nanoTime();

    RateLimiter(long bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Waits until the limit allows the bytes that were just read. */
    void charge(long bytes) {
        if (bytesPerSecond > 0) {
            Workers.pause(reserve(bytes));
        }
    }

    private synchronized Duration reserve(long bytes) {
        long nowNanos = System.nanoTime();
        long waitNanos = Math.max(0, paidUntilNanos - nowNanos) + (long) (1e9 * bytes / bytesPerSecond);
        paidUntilNanos = nowNanos + waitNanos;
        return Duration.ofNanos(waitNanos);
    }
}
