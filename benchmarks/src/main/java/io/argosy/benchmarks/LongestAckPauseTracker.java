package io.argosy.benchmarks;

/** Tracks the longest gap between two consecutive acknowledgments. Thread-safe. */
public final class LongestAckPauseTracker {

    private long lastAckNanos;
    private boolean hasAck;
    private long longestNanos;
    private long count;

    public synchronized void onAck(long nowNanos) {
        if (hasAck) {
            longestNanos = Math.max(longestNanos, nowNanos - lastAckNanos);
        }
        hasAck = true;
        lastAckNanos = nowNanos;
        count++;
    }

    /** Forgets the longest gap so far. A gap that is in progress is still measured in full. */
    synchronized void reset() {
        longestNanos = 0;
    }

    public synchronized long longestNanos() {
        return longestNanos;
    }

    synchronized long count() {
        return count;
    }
}
