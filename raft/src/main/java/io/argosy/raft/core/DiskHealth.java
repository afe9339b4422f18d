package io.argosy.raft.core;

/** Tracks whether the local disk is too slow or too full for a leader (docs/internals/raft-rules.md, section 8). */
final class DiskHealth {

    /**
     * How long to wait before reacting to a full disk, as a multiple of the maximum election timeout (12 s by default).
     * A leader with a full disk waits this long for log trimming to free space. Likewise, a disk that was full counts
     * as healthy only after it has had free space for this long.
     */
    private static final int DISK_FULL_GRACE_ELECTION_TIMEOUTS = 20;

    /** How many minimum election timeouts a slow disk may lag. A shorter lag delays sends less than a leader change. */
    private static final int TOLERATED_LAG_ELECTION_TIMEOUTS = 4;

    private static final int SLOW_DISK_GRACE_ELECTION_TIMEOUTS = 40;

    private final long electionMinNanos;
    private final long electionMaxNanos;

    private boolean slow;
    private long notSlowSinceNanos;
    private long onlyLocalDiskSlowSinceNanos;

    // A commit index that this disk has yet to reach, and when it was observed.
    private long commitIndexAwaitingFsync;
    private long awaitingFsyncSinceNanos;

    private boolean full;
    private long fullSinceNanos;
    private boolean wasRecentlyFull;
    private long hasSpaceSinceNanos;

    DiskHealth(RaftCoreConfig config) {
        this.electionMinNanos = config.electionMinNanos();
        this.electionMaxNanos = config.electionMaxNanos();
    }

    /**
     * Updates whether the disk counts as slow, based on how long its oldest operation has been running.
     *
     * @param oldestPendingNanos the age of the oldest unfinished write or fsync, or 0 if there is none
     */
    void updateSlowness(long oldestPendingNanos, long nowNanos) {
        if (oldestPendingNanos > electionMinNanos) {
            slow = true;
            notSlowSinceNanos = nowNanos;
        } else if (oldestPendingNanos > electionMinNanos / 2) {
            notSlowSinceNanos = nowNanos;
        } else if (slow && nowNanos - notSlowSinceNanos >= electionMaxNanos) {
            slow = false;
        }
    }

    void updateLag(long commitIndex, long durableIndex, boolean onlyThisSlow, long nowNanos) {
        if (!onlyThisSlow) {
            onlyLocalDiskSlowSinceNanos = nowNanos;
        }
        if (durableIndex >= commitIndexAwaitingFsync) {
            commitIndexAwaitingFsync = commitIndex;
            awaitingFsyncSinceNanos = nowNanos;
        }
    }

    /** Returns whether this disk lacks an entry that was committed long ago, or has long been the only slow one. */
    boolean hasLaggedBehindPeersTooLong(long nowNanos) {
        return nowNanos - awaitingFsyncSinceNanos > TOLERATED_LAG_ELECTION_TIMEOUTS * electionMinNanos
                || nowNanos - onlyLocalDiskSlowSinceNanos > SLOW_DISK_GRACE_ELECTION_TIMEOUTS * electionMinNanos;
    }

    void full(boolean fullNow, long nowNanos) {
        if (fullNow && !full) {
            fullSinceNanos = nowNanos;
        } else if (!fullNow && full) {
            hasSpaceSinceNanos = nowNanos;
        }
        full = fullNow;
        wasRecentlyFull = fullNow
                || (wasRecentlyFull
                        && nowNanos - hasSpaceSinceNanos < DISK_FULL_GRACE_ELECTION_TIMEOUTS * electionMaxNanos);
    }

    boolean isSlow() {
        return slow;
    }

    /** Returns whether the disk is full or was full recently (R35). */
    boolean isFull() {
        return wasRecentlyFull;
    }

    /** Returns whether the disk is still full after there was enough time to trim old entries. */
    boolean isPersistentlyFull(long nowNanos) {
        return full && nowNanos - fullSinceNanos >= DISK_FULL_GRACE_ELECTION_TIMEOUTS * electionMaxNanos;
    }

    boolean isSlowOrFull() {
        return slow || wasRecentlyFull;
    }
}
