package io.argosy.broker.state.group;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Maps the offsets of one queue to their leases, at a cost per range instead of per offset. Not thread-safe. */
public final class LeaseRanges {

    /** The offsets in [first, end), which share a lease. */
    public record Range(long first, long end, Lease lease) {
        public int count() {
            return (int) (end - first);
        }

        public LongStream offsets() {
            return LongStream.range(first, end);
        }
    }

    /** Keyed by the end, which stays the same while a range is acknowledged in ascending order. */
    private final NavigableMap<Long, Range> rangesByEnd = new TreeMap<>();

    LeaseRanges() {}

    LeaseRanges(LeaseRanges source) {
        rangesByEnd.putAll(source.rangesByEnd);
    }

    boolean isEmpty() {
        return rangesByEnd.isEmpty();
    }

    /** Returns the offset after the last lease; 0 if there is none. */
    long endOffset() {
        return rangesByEnd.isEmpty() ? 0 : rangesByEnd.lastKey();
    }

    /** Returns the range that contains the offset, or else the next one. */
    private @Nullable Range atOrAfter(long offset) {
        Map.Entry<Long, Range> entry = rangesByEnd.higherEntry(offset);
        return entry == null ? null : entry.getValue();
    }

    Optional<Range> rangeAt(long offset) {
        Range range = atOrAfter(offset);
        return range == null || range.first > offset ? Optional.empty() : Optional.of(range);
    }

    /** Returns the lowest leased offset at or above the given one; {@link Long#MAX_VALUE} if there is none. */
    long nextLeased(long from) {
        Range range = atOrAfter(from);
        return range == null ? Long.MAX_VALUE : Math.max(from, range.first);
    }

    /** Returns the leases in [first, end). Equal neighbors are joined, so the result is the same on every replica. */
    List<Range> within(long first, long end) {
        List<Range> found = new ArrayList<>(2);
        Range previous = null;
        for (Range range : rangesByEnd.tailMap(first, false).values()) {
            long from = Math.max(first, range.first);
            if (from >= end) {
                break;
            }
            if (previous != null && previous.end == from && previous.lease.equals(range.lease)) {
                from = found.remove(found.size() - 1).first;
            }
            previous = new Range(from, Math.min(end, range.end), range.lease);
            found.add(previous);
        }
        return found;
    }

    void put(long first, long end, Lease lease) {
        remove(first, end);
        rangesByEnd.put(end, new Range(first, end, lease));
    }

    void remove(long first, long end) {
        long from = first;
        while (from < end) {
            Range range = atOrAfter(from);
            if (range == null || range.first >= end) {
                return;
            }
            if (range.first < first) {
                rangesByEnd.put(first, new Range(range.first, first, range.lease));
            }
            if (range.end > end) {
                rangesByEnd.put(range.end, new Range(end, range.end, range.lease));
            } else {
                rangesByEnd.remove(range.end);
            }
            from = range.end;
        }
    }

    void clear() {
        rangesByEnd.clear();
    }
}
