package io.argosy.raft.core;

/**
 * Decides whether a replica has caught up with the leader (R51). Two conditions must hold. The replica is at most
 * {@link #ENTRIES_MAX} entries behind. It also has every entry that the leader had one to two seconds ago, because a
 * few large entries can take long to copy.
 */
final class CatchUpTracker {

    static final long ENTRIES_MAX = 1_000;
    private static final long MARK_NANOS = 1_000_000_000;

    private long markedNanos;
    private long olderMark = Long.MAX_VALUE;
    private long newerMark = Long.MAX_VALUE;

    /**
     * Starts tracking when this replica becomes the leader. Initially, a peer counts as caught up only if it has all
     * entries up to {@code lastIndex}.
     */
    void start(long lastIndex, long nowNanos) {
        markedNanos = nowNanos;
        olderMark = lastIndex;
        newerMark = lastIndex;
    }

    void tick(long lastIndex, long nowNanos) {
        if (nowNanos - markedNanos >= MARK_NANOS) {
            markedNanos = nowNanos;
            olderMark = newerMark;
            newerMark = lastIndex;
        }
    }

    boolean isCaughtUp(long matchIndex, long lastIndex) {
        return matchIndex >= olderMark && lastIndex - matchIndex <= ENTRIES_MAX;
    }
}
