package io.argosy.raft.storage;

import io.argosy.raft.RaftStatus.CorruptRange;
import java.util.List;

/** Operations on lists of corrupt index ranges: overlap tests, and clipping after a truncation, trim or repair. */
final class CorruptRanges {

    private CorruptRanges() {}

    static void truncateFrom(List<CorruptRange> corruptRanges, long index) {
        corruptRanges.removeIf(d -> d.fromIndex() >= index);
        corruptRanges.replaceAll(
                d -> d.toIndex() < index ? d : new CorruptRange(d.file(), d.fromIndex(), index - 1, d.detail()));
    }

    static void trimBelow(List<CorruptRange> corruptRanges, long index) {
        corruptRanges.removeIf(d -> d.toIndex() < index);
        corruptRanges.replaceAll(
                d -> d.fromIndex() >= index ? d : new CorruptRange(d.file(), index, d.toIndex(), d.detail()));
    }

    /**
     * Removes the log indexes from {@code from} to {@code to}, inclusive, from the list of corrupt ranges. A range that
     * extends beyond those indexes keeps its other parts.
     */
    static void remove(List<CorruptRange> corruptRanges, long from, long to) {
        for (CorruptRange d : List.copyOf(corruptRanges)) {
            if (d.toIndex() >= from && d.fromIndex() <= to) {
                corruptRanges.remove(d);
                if (d.fromIndex() < from) {
                    corruptRanges.add(new CorruptRange(d.file(), d.fromIndex(), from - 1, d.detail()));
                }
                if (d.toIndex() > to) {
                    corruptRanges.add(new CorruptRange(d.file(), to + 1, d.toIndex(), d.detail()));
                }
            }
        }
    }

    static boolean covers(List<CorruptRange> corruptRanges, long from, long to) {
        for (CorruptRange d : corruptRanges) {
            if (d.fromIndex() <= to && from <= d.toIndex()) {
                return true;
            }
        }
        return false;
    }

    static boolean covers(List<CorruptRange> corruptRanges, long index) {
        for (CorruptRange d : corruptRanges) {
            if (d.fromIndex() <= index && index <= d.toIndex()) {
                return true;
            }
        }
        return false;
    }
}
