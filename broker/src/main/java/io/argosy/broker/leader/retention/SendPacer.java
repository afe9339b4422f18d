package io.argosy.broker.leader.retention;

import java.time.InstantSource;
import java.util.Map;
import java.util.OptionalLong;

/** Computes from the measured speed of retention how fast sends may fill the free space. Thread-safe. */
final class SendPacer {

    /** The free space must last this many times as long as the work is expected to take. */
    private static final int SAFETY_FACTOR = 2;

    private static final long ROUND_MILLIS_MIN = 50;

    /** Bounds the effect of a clock that jumps. */
    private static final long ROUND_MILLIS_MAX = 30_000;

    private static final double DECAY_PER_ROUND = 0.75;

    private final InstantSource clock;
    private volatile long roundEndMillis;
    private volatile long roundMillis;
    private volatile double pendingSeconds;
    private volatile double pendingJobs;
    private volatile long pendingSinceMillis;
    private volatile Map<Integer, Long> topicRates = Map.of();

    // Decaying sums over the rounds that ran a job. Used only on the thread of the jobs.
    private double jobBytes;
    private double jobSeconds;

    SendPacer(InstantSource clock) {
        this.clock = clock;
        this.roundEndMillis = clock.millis();
    }

    private long millisSince(long millis) {
        return Math.min(ROUND_MILLIS_MAX, Math.abs(clock.millis() - millis));
    }

    void onRoundEnded(long startMillis) {
        pendingJobs = 0;
        roundMillis = millisSince(startMillis);
        roundEndMillis = clock.millis();
    }

    /** Records how much the jobs of a round have processed. */
    void onJobsEnded(long bytes, long startMillis) {
        jobBytes = DECAY_PER_ROUND * jobBytes + bytes;
        jobSeconds = DECAY_PER_ROUND * jobSeconds + millisSince(startMillis) / 1000.0;
    }

    /** Returns how long jobs take for the bytes; 0 until one was measured. */
    double secondsFor(long bytes) {
        return bytes * jobSeconds / Math.max(1, jobBytes);
    }

    /**
     * @param seconds the time for which jobs must run before they free space
     * @param jobs their number. Each is expected to take at least as long as the current one has
     * @param bytesPerSecondByTopicId the rates at which compacted topics do not fill their shares before their passes end
     */
    void setPendingWork(double seconds, double jobs, Map<Integer, Long> bytesPerSecondByTopicId) {
        pendingSeconds = seconds;
        pendingSinceMillis = clock.millis();
        pendingJobs = jobs;
        topicRates = bytesPerSecondByTopicId;
    }

    /** Returns the allowed bytes per second; empty if sends to the topic need not be slowed. */
    OptionalLong rateOf(int topicId, long freeBytes, boolean isTrimDue) {
        double seconds = Math.max(
                        pendingSeconds, pendingJobs == 0 ? 0 : pendingJobs * millisSince(pendingSinceMillis) / 1000)
                + (isTrimDue
                        ? Math.max(Math.max(ROUND_MILLIS_MIN, roundMillis), millisSince(roundEndMillis)) / 1000.0
                        : 0);
        long rate = Math.min(
                seconds == 0 ? Long.MAX_VALUE : (long) (freeBytes / (SAFETY_FACTOR * seconds)),
                topicRates.isEmpty() ? Long.MAX_VALUE : topicRates.getOrDefault(topicId, Long.MAX_VALUE));
        return rate == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(rate);
    }
}
