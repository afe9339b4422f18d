package io.argosy.raft.storage;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tells whether a log is written at a high rate, 64 MiB/s or more. At such a rate, large appends bypass the page cache
 * ({@code docs/adr/0039-direct-io-for-large-appends.md}). Thread-safe.
 */
public final class HighWriteRateDetector {

    static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    static final long THRESHOLD_BYTES = 16 << 20;

    /**
     * How long the write rate still counts as high after it last reached the threshold, so that a short stall does not
     * switch off direct I/O.
     */
    static final long HIGH_RATE_COOLDOWN_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoClock;
    private long windowStartNanos;
    private long windowBytes;
    private long highRateUntilNanos;

    public HighWriteRateDetector(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.windowStartNanos = nanoClock.getAsLong();
        this.highRateUntilNanos = windowStartNanos;
    }

    /** Records a write, and returns whether the write rate is, or recently was, at least 64 MiB/s. */
    public synchronized boolean recordAndCheckRate(long bytes) {
        long nowNanos = nanoClock.getAsLong();
        if (nowNanos - windowStartNanos >= WINDOW_NANOS) {
            windowStartNanos = nowNanos;
            windowBytes = 0;
        }
        windowBytes += bytes;
        if (windowBytes >= THRESHOLD_BYTES) {
            highRateUntilNanos = nowNanos + HIGH_RATE_COOLDOWN_NANOS;
        }
        return nowNanos - highRateUntilNanos < 0;
    }
}
