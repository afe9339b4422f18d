package io.argosy.raft.core;

/**
 * Lengthens the election timeouts on a lossy network (R61). TCP turns packet loss into periods of silence, because it
 * retransmits only after 200 ms, then 400 ms, and so on. With 20 % packet loss, silences of 0.6 s are common. An
 * election timeout of 0.3 s would then depose every leader within seconds.
 *
 * <p>This class takes the third-longest silence of the last minute, because one or two long ones are probably just
 * process pauses. The timeout becomes four times that silence, but at most {@link #FACTOR_MAX} times the configured
 * value.
 */
final class AdaptiveElectionTimeout {

    /**
     * The maximum factor by which the election timeouts are lengthened on a lossy network. With default timing, they
     * grow from 0.3-0.6 s to at most 1.5-3 s.
     */
    static final int FACTOR_MAX = 5;

    private static final int MARGIN = 4;
    private static final long WINDOW_NANOS = 30_000_000_000L;

    private final long ordinaryNanos;
    private final long timeoutNanos;
    private final long timeoutMaxNanos;

    /**
     * The three longest gaps between consecutive messages from a peer in the current 30 s period, in descending order.
     * The field {@code olderGaps} holds the same for the previous period.
     */
    private long[] recentGaps = new long[3];

    private long[] olderGaps = new long[3];
    private long spanEndNanos;
    private double factor = 1;

    AdaptiveElectionTimeout(RaftCoreConfig config, long nowNanos) {
        this.ordinaryNanos = 2 * config.heartbeatNanos();
        this.timeoutNanos = config.electionMinNanos();
        this.timeoutMaxNanos = FACTOR_MAX * timeoutNanos;
        this.spanEndNanos = nowNanos + WINDOW_NANOS;
    }

    /** Records the time between two consecutive messages from a peer that normally sends one per heartbeat interval. */
    void recordGap(long silenceNanos, long nowNanos) {
        // Ignore gaps of up to two heartbeat intervals, which are normal. Also ignore gaps longer than the longest
        // possible election timeout, which packet loss cannot explain.
        if (silenceNanos <= ordinaryNanos || silenceNanos > timeoutMaxNanos) {
            return;
        }
        rollWindow(nowNanos);
        for (int i = 0; i < recentGaps.length; i++) {
            if (silenceNanos > recentGaps[i]) {
                long smaller = recentGaps[i];
                recentGaps[i] = silenceNanos;
                silenceNanos = smaller;
            }
        }
        factor = computeFactor();
    }

    /**
     * Returns the given election timeout, lengthened if peers' messages have recently arrived with long gaps, which
     * indicates packet loss.
     */
    long scaleTimeout(long configuredNanos, long nowNanos) {
        rollWindow(nowNanos);
        return factor == 1 ? configuredNanos : (long) (configuredNanos * factor);
    }

    private void rollWindow(long nowNanos) {
        if (nowNanos - spanEndNanos < 0) {
            return;
        }
        olderGaps = nowNanos - spanEndNanos < WINDOW_NANOS ? recentGaps : new long[3];
        recentGaps = new long[3];
        spanEndNanos = nowNanos + WINDOW_NANOS;
        factor = computeFactor();
    }

    private double computeFactor() {
        int a = 0;
        int b = 0;
        long third = 0;
        for (int i = 0; i < 3; i++) {
            third = recentGaps[a] >= olderGaps[b] ? recentGaps[a++] : olderGaps[b++];
        }
        long wantedNanos = Math.min(MARGIN * third, timeoutMaxNanos);
        return Math.max(1, (double) wantedNanos / timeoutNanos);
    }
}
