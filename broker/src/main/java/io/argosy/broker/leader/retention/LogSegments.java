package io.argosy.broker.leader.retention;

import io.argosy.raft.SegmentSummary;
import java.util.List;

/**
 * Converts between sizes and indexes of this replica's log. A trim frees only whole sealed segments, so each returned index is the
 * end of one, or 0 for none.
 *
 * @param all the segments, oldest first. Only the last one is not sealed
 */
record LogSegments(List<SegmentSummary> all) {

    long bytes() {
        return all.stream().mapToLong(SegmentSummary::bytes).sum();
    }

    long openBytes() {
        return all.get(all.size() - 1).bytes();
    }

    List<SegmentSummary> sealed() {
        return all.subList(0, all.size() - 1);
    }

    /** Returns the smallest trim that frees at least the given bytes, or else the largest possible one. */
    long indexToFreeAtLeast(long bytes) {
        long index = 0;
        long left = bytes;
        for (SegmentSummary segment : sealed()) {
            index = left > 0 ? segment.lastIndex() : index;
            left -= segment.bytes();
        }
        return index;
    }

    /** Returns the largest trim that frees at most the given bytes. */
    long indexToFreeAtMost(long bytes) {
        long index = 0;
        long left = bytes;
        for (SegmentSummary segment : sealed()) {
            left -= segment.bytes();
            index = left >= 0 ? segment.lastIndex() : index;
        }
        return index;
    }

    long bytesFreedBy(long trimIndex) {
        return sealed().stream()
                .filter(segment -> segment.lastIndex() <= trimIndex)
                .mapToLong(SegmentSummary::bytes)
                .sum();
    }

    SegmentSummary firstKeptBy(long trimIndex) {
        return sealed().stream()
                .filter(segment -> segment.lastIndex() > trimIndex)
                .findFirst()
                .orElse(all.get(all.size() - 1));
    }

    /** Estimates the size of the entries up to the index, as if those of one segment were equally large. */
    long bytesUpTo(long index) {
        SegmentSummary segment = firstKeptBy(index);
        double entries = Math.max(1, segment.lastIndex() - segment.firstIndex() + 1);
        double share = (Math.min(index, segment.lastIndex()) - segment.firstIndex() + 1) / entries;
        return bytesFreedBy(index) + (long) (Math.max(0, share) * segment.bytes());
    }
}
