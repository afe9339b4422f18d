package io.argosy.raft.node;

import java.time.Duration;

/** The longest of the durations that were recorded in the last 5 to 10 seconds. Not thread-safe. */
final class RecentMaximum {

    private static final long PERIOD_NANOS = Duration.ofSeconds(5).toNanos();

    private long periodStartNanos;
    private long currentNanos;
    private long previousNanos;

    RecentMaximum(long nowNanos) {
        periodStartNanos = nowNanos;
    }

    void record(long durationNanos, long nowNanos) {
        if (nowNanos - periodStartNanos >= PERIOD_NANOS) {
            periodStartNanos = nowNanos;
            previousNanos = currentNanos;
            currentNanos = 0;
        }
        currentNanos = Math.max(currentNanos, durationNanos);
    }

    long millis() {
        return Duration.ofNanos(Math.max(currentNanos, previousNanos)).toMillis();
    }
}
