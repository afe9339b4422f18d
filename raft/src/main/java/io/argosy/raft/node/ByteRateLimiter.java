package io.argosy.raft.node;

import java.util.concurrent.TimeUnit;

/** Limits a transfer to a number of bytes per second. Idle time does not accumulate credit for a burst. */
final class ByteRateLimiter {

    private final long bytesPerSecond;
    private long nextAllowedNanos;
    private boolean hasConsumedAnyBytes;

    ByteRateLimiter(long bytesPerSecond) {
        if (bytesPerSecond < 1) {
            throw new IllegalArgumentException(bytesPerSecond + " bytes per second");
        }
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Records transferred bytes, which delays the next transfer accordingly. */
    void consume(long bytes, long nowNanos) {
        long from = hasConsumedAnyBytes && nextAllowedNanos - nowNanos > 0 ? nextAllowedNanos : nowNanos;
        hasConsumedAnyBytes = true;
        nextAllowedNanos = from + (long) ((double) bytes / bytesPerSecond * TimeUnit.SECONDS.toNanos(1));
    }

    /** Returns the nanoseconds to wait before the next transfer, or 0. */
    long waitNanos(long nowNanos) {
        return hasConsumedAnyBytes ? Math.max(0, nextAllowedNanos - nowNanos) : 0;
    }
}
