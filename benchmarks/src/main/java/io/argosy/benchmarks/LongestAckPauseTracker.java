package io.argosy.benchmarks;

/** Tracks the longest gap between two consecutive acknowledgments. Thread-safe. */
final class LongestAckPauseTracker {

    private long lastNanos;
    private boolean any;
    private long longestNanos;
    private long count;

    synchronized void acknowledged(long nowNanos) {
        if (any) {
            longestNanos = Math.max(longestNanos, nowNanos - lastNanos);
        }
        any = true;
        lastNanos = nowNanos;
        count++;
    }

    /** Resets the longest gap. The gap that is currently open is still measured from its start. */
    synchronized void reset() {
        longestNanos = 0;
    }

    synchronized long longestNanos() {
        return longestNanos;
    }

    synchronized long count() {
        return count;
    }
}
