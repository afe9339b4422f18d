package io.argosy.raft.core;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Tracks the data that this replica lacks and must fetch from its peers. There are three kinds: corrupt log entries,
 * entries before the start of its log that the state machine still needs, and a snapshot of the state machine.
 */
final class MissingDataTracker {

    /** The ranges of log entries that are corrupt or missing on the local disk, in ascending order. */
    private List<LostEntryRange> corruptRanges = List.of();
    /** The lowest index such that the local log has all entries from there on, with none trimmed or corrupt. */
    private long logCompleteFromIndex;
    /** The lowest log index whose entry the state machine still needs to read. */
    private long firstNeededIndex = Long.MAX_VALUE;

    /** When the first election timeout expired after the leader was lost. Empty while there is a leader. */
    private OptionalLong leaderlessSince = OptionalLong.empty();

    private boolean installingSnapshot;
    /** The lowest index that a snapshot must cover for the state machine to continue. Empty if none is needed. */
    private OptionalLong neededSnapshotIndex = OptionalLong.empty();
    /**
     * Whether the state machine needs a snapshot only because it cannot apply a corrupt or missing local entry.
     * Repairing that entry then makes the snapshot unnecessary.
     */
    private boolean applyBlockedByLostEntry;

    /**
     * Replaces the recorded ranges of corrupt or missing log entries, and returns whether they changed.
     *
     * @param durableIndex the last index on disk; corruption beyond it is ignored, because those entries have been
     *     truncated since it was found
     */
    boolean updateCorruptRanges(List<LostEntryRange> ranges, long durableIndex) {
        List<LostEntryRange> before = corruptRanges;
        corruptRanges = truncateRanges(ranges, durableIndex + 1);
        if (applyBlockedByLostEntry && neededSnapshotIndex.isPresent() && !isLost(neededSnapshotIndex.getAsLong())) {
            neededSnapshotIndex = OptionalLong.empty(); // The entry was repaired from a peer.
        }
        return !corruptRanges.equals(before);
    }

    List<LostEntryRange> corruptRanges() {
        return corruptRanges;
    }

    /**
     * Forgets the corrupt ranges at and after the index, because the log was truncated there. Returns true if the log
     * had corrupt entries before and has none now.
     */
    boolean truncateFrom(long index) {
        if (corruptRanges.isEmpty()) {
            return false;
        }
        corruptRanges = truncateRanges(corruptRanges, index);
        return corruptRanges.isEmpty();
    }

    private static List<LostEntryRange> truncateRanges(List<LostEntryRange> ranges, long index) {
        List<LostEntryRange> left = new ArrayList<>();
        for (LostEntryRange range : ranges) {
            if (range.from() < index) {
                left.add(new LostEntryRange(
                        range.from(), Math.min(range.to(), index - 1), range.termsKnown(), range.possiblyTorn()));
            }
        }
        return List.copyOf(left);
    }

    /** Returns the index of the first corrupt or missing entry after the given index, or 0 if there is none. */
    long firstLostIndexAfter(long index) {
        for (LostEntryRange range : corruptRanges) {
            if (range.to() > index) {
                return Math.max(range.from(), index + 1);
            }
        }
        return 0;
    }

    /**
     * Returns the index of the first corrupt or missing entry after the given index whose term is also unknown, or 0 if
     * there is none.
     */
    long nextIndexWithUnknownTerm(long index) {
        for (LostEntryRange range : corruptRanges) {
            if (range.to() > index && !range.termsKnown()) {
                return Math.max(range.from(), index + 1);
            }
        }
        return 0;
    }

    private boolean isLost(long index) {
        return firstLostIndexAfter(index - 1) == index;
    }

    /** Returns whether the entry is corrupt or missing, and its term is also unknown. */
    boolean isTermUnknown(long index) {
        for (LostEntryRange range : corruptRanges) {
            if (range.from() <= index && index <= range.to()) {
                return !range.termsKnown();
            }
        }
        return false;
    }

    /** Returns the first index after the given one that is not a corrupt entry with an unreadable term. */
    long nextIndexWithKnownTerm(long index) {
        long next = index + 1;
        for (LostEntryRange range : corruptRanges) {
            if (range.from() <= next && next <= range.to() && !range.termsKnown()) {
                next = range.to() + 1;
            }
        }
        return next;
    }

    /** Returns whether the entry is corrupt and may be a torn write that never became durable on this disk. */
    boolean isPossiblyTorn(long index) {
        for (LostEntryRange range : corruptRanges) {
            if (range.from() <= index && index <= range.to()) {
                return range.possiblyTorn();
            }
        }
        return false;
    }

    boolean hasNoCorruptEntries() {
        return corruptRanges.isEmpty();
    }

    /**
     * Returns the highest index that this replica may acknowledge to the leader. The result stops before the first
     * corrupt entry that is not committed yet, because this disk no longer has that entry (R32). Corrupt entries that
     * are already committed do not limit the result.
     */
    long ackableIndex(long verified, long commitIndex) {
        long lost = firstLostIndexAfter(commitIndex);
        return lost == 0 ? verified : Math.min(verified, lost - 1);
    }

    void setAvailableAndNeededLogStart(long logCompleteFromIndex, long neededFromIndex) {
        this.logCompleteFromIndex = logCompleteFromIndex;
        firstNeededIndex = Math.max(1, neededFromIndex);
    }

    /**
     * Returns the index from which the log has no trimmed or corrupt entries, as reported to peers. A replica that
     * needs a snapshot returns a value beyond any index, which means that it has no usable entries.
     */
    long logCompleteFromIndex() {
        return needsSnapshot() ? Long.MAX_VALUE - 1 : logCompleteFromIndex;
    }

    /** Returns whether the state machine still needs to read any log entry below the given index. */
    boolean needsEntriesBelow(long index) {
        return index > firstNeededIndex;
    }

    boolean isBackfilling() {
        return needsEntriesBelow(logCompleteFromIndex);
    }

    /**
     * Returns whether this replica should let another replica become the leader, because its own log still lacks older
     * entries. It holds back only for the given time span, and then campaigns normally (R10).
     */
    boolean shouldDeferCampaign(long nowNanos, long spanNanos) {
        if (leaderlessSince.isEmpty()) {
            leaderlessSince = OptionalLong.of(nowNanos);
        }
        return isBackfilling() && nowNanos - leaderlessSince.getAsLong() < spanNanos;
    }

    void onLeaderContact() {
        leaderlessSince = OptionalLong.empty();
    }

    /**
     * Records that the state machine can continue only from a snapshot, because no replica has the log entries up to
     * the given index any more.
     */
    void requestSnapshot(long upToIndex) {
        applyBlockedByLostEntry = isLost(upToIndex) && (neededSnapshotIndex.isEmpty() || applyBlockedByLostEntry);
        neededSnapshotIndex = OptionalLong.of(Math.max(upToIndex, neededSnapshotIndex.orElse(0)));
    }

    boolean needsSnapshot() {
        return neededSnapshotIndex.isPresent();
    }

    boolean isSnapshotSufficient(long snapshotIndex) {
        return neededSnapshotIndex.isPresent() && snapshotIndex >= neededSnapshotIndex.getAsLong();
    }

    void onSnapshotInstalled() {
        neededSnapshotIndex = OptionalLong.empty();
        installingSnapshot = false;
    }

    boolean installingSnapshot() {
        return installingSnapshot;
    }

    void setInstallingSnapshot(boolean begun) {
        installingSnapshot = begun;
    }
}
