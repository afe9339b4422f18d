package io.argosy.raft.core;

/**
 * Decides whether a replica has caught up with the leader (R51). Two conditions must hold. The replica is at most
 * {@link #LAG_ENTRIES_MAX} entries behind. It also has every entry that the leader had one to two seconds ago, because a
 * few large entries can take long to copy.
 */
final class CatchUpTracker {

    static final long LAG_ENTRIES_MAX = 1_000;
    private static final long SAMPLE_INTERVAL_NANOS = 1_000_000_000;

    private long lastSampleNanos;
    private long lastLogIndexAtPreviousSample = Long.MAX_VALUE;
    private long lastLogIndexAtLatestSample = Long.MAX_VALUE;

    /**
     * Starts tracking when this replica becomes the leader. Initially, a peer counts as caught up only if it has all
     * entries up to {@code lastIndex}.
     */
    void start(long lastIndex, long nowNanos) {
        lastSampleNanos = nowNanos;
        lastLogIndexAtPreviousSample = lastIndex;
        lastLogIndexAtLatestSample = lastIndex;
    }

    void tick(long lastIndex, long nowNanos) {
        if (nowNanos - lastSampleNanos >= SAMPLE_INTERVAL_NANOS) {
            lastSampleNanos = nowNanos;
            lastLogIndexAtPreviousSample = lastLogIndexAtLatestSample;
            lastLogIndexAtLatestSample = lastIndex;
        }
    }

    boolean isCaughtUp(long matchIndex, long lastIndex) {
        return matchIndex >= lastLogIndexAtPreviousSample && lastIndex - matchIndex <= LAG_ENTRIES_MAX;
    }
}
