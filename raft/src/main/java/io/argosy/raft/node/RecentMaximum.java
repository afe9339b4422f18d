package io.argosy.raft.node;

import java.time.Duration;

/** The longest of the durations that were recorded in the last 5 to 10 seconds. Not thread-safe. */
final class RecentMaximum {

    private static final long PERIOD_NANOS = Duration.ofSeconds(5).toNanos();

    private long periodStartNanos;
    private long currentPeriodMaxNanos;
    private long previousPeriodMaxNanos;

    RecentMaximum(long nowNanos) {
        periodStartNanos = nowNanos;
    }

    void record(long durationNanos, long nowNanos) {
        if (nowNanos - periodStartNanos >= PERIOD_NANOS) {
            periodStartNanos = nowNanos;
            previousPeriodMaxNanos = currentPeriodMaxNanos;
            currentPeriodMaxNanos = 0;
        }
        currentPeriodMaxNanos = Math.max(currentPeriodMaxNanos, durationNanos);
    }

    long maximumMillis() {
        return Duration.ofNanos(Math.max(currentPeriodMaxNanos, previousPeriodMaxNanos))
                .toMillis();
    }
}
