package io.argosy.raft.core;

/**
 * The monotonic clock of the Raft algorithm, which excludes the periods in which this process was paused, for example
 * by garbage collection. A paused replica cannot receive heartbeats, so it must not conclude that its leader is
 * unresponsive (R48).
 */
final class PauseAwareClock {

    /** A longer gap between two consecutive readings of this clock counts as a pause of this process. */
    private final long pauseThresholdNanos;
    /** The amount by which this clock advances for a process pause, regardless of how long the pause lasted. */
    private final long tickNanos;

    private long lastSeenNanos;
    private long totalPausedNanos;

    PauseAwareClock(long pauseThresholdNanos, long tickNanos, long nowNanos) {
        this.pauseThresholdNanos = pauseThresholdNanos;
        this.tickNanos = tickNanos;
        this.lastSeenNanos = nowNanos;
    }

    /** Subtracts all process pauses so far from a reading of the monotonic clock. The result never decreases. */
    long advance(long nowNanos) {
        long passedNanos = nowNanos - lastSeenNanos;
        if (passedNanos > 0) {
            lastSeenNanos = nowNanos;
            if (passedNanos > pauseThresholdNanos) {
                totalPausedNanos += passedNanos - tickNanos;
            }
        }
        return lastSeenNanos - totalPausedNanos;
    }
}
