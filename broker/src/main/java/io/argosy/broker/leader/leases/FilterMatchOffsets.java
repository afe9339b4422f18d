package io.argosy.broker.leader.leases;

import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.OffsetSet;
import io.argosy.broker.state.group.QueueProgress;
import java.util.List;
import java.util.OptionalLong;

/**
 * The offsets in one queue that match a filter, up to the scanned {@link #end}. Acknowledged offsets are dropped to
 * save memory. If no consumer uses the filter any more, offsets are dropped as soon as they have been evaluated. Used
 * on the event loop only.
 */
final class FilterMatchOffsets {

    final MessageFilter filter;

    /** Whether a scan is in progress. */
    boolean scanning;

    private final MemoryCharge memory;
    private final OffsetSet wanted = new OffsetSet();
    private long countedBytes;
    private boolean dropped;
    private long begin;
    private long end;
    /** The offset below which all matches were delivered at least once. Their leases track them from then on. */
    private long cursor;

    FilterMatchOffsets(MessageFilter filter, long begin, MemoryCharge memory) {
        this.filter = filter;
        this.begin = begin;
        this.end = filter.isAll() ? Long.MAX_VALUE : begin;
        this.cursor = begin;
        this.memory = memory;
    }

    long end() {
        return end;
    }

    boolean isDropped() {
        return dropped;
    }

    boolean matches(long offset) {
        return filter.isAll() || wanted.contains(offset);
    }

    /** Returns the lowest matching offset that has not been delivered to a client with this filter. */
    OptionalLong next() {
        return wanted.next(cursor);
    }

    void delivered(long offset) {
        cursor = offset + 1;
    }

    /** Returns the lowest matching offset at or after {@code from}, or the limit if there is none. */
    long nextMatch(long from, long limit) {
        return from < begin || filter.isAll()
                ? Math.min(from, limit)
                : Math.min(wanted.next(from).orElse(limit), limit);
    }

    /** Returns the highest undelivered match below the limit. Uses binary search, because there may be millions. */
    OptionalLong newestUntouched(QueueProgress progress, long limit) {
        OptionalLong newest = OptionalLong.empty();
        long low = Math.max(cursor, progress.next());
        long high = Math.min(end, limit);
        while (low < high) {
            long middle = low + (high - low) / 2;
            long found = nextMatch(middle, high);
            while (found < high && progress.nextUntouched(found) != found) {
                found = nextMatch(progress.nextUntouched(found), high);
            }
            if (found < high) {
                newest = OptionalLong.of(found);
                low = found + 1;
            } else {
                high = middle;
            }
        }
        return newest;
    }

    void scanned(long upTo, List<Long> found) {
        scanning = false;
        if (!dropped) {
            found.forEach(offset -> wanted.add(offset, offset + 1));
            end = Math.max(end, upTo);
            count();
        }
    }

    /** Drops the acknowledged matches, so that they take no memory while an earlier message blocks the queue. */
    void forgetDone(QueueProgress progress) {
        forgetBelow(progress.base());
        if (!filter.isAll()) {
            // Acknowledged messages need no scan.
            end = progress.nextUnacked(end);
        }
        long first = lowest();
        long next = first;
        while (next < end && progress.isAcked(next)) {
            next = wanted.next(next + 1).orElse(end);
        }
        if (next > first) {
            wanted.removeBelow(next);
            count();
        }
    }

    /** Returns the lowest matching offset that is still held in memory. */
    long lowest() {
        return wanted.next(begin).orElse(end);
    }

    /** Drops the matches below the offset, which are evaluated or acknowledged. */
    void forgetBelow(long offset) {
        if (offset <= begin) {
            return;
        }
        begin = offset;
        end = Math.max(end, begin);
        cursor = Math.max(cursor, begin);
        wanted.removeBelow(begin);
        count();
    }

    /** Releases the matches of a filter that no client uses any more. A scan may still be in progress. */
    void drop() {
        dropped = true;
        wanted.removeBelow(Long.MAX_VALUE);
        count();
    }

    private void count() {
        memory.take(wanted.bytes() - countedBytes);
        countedBytes = wanted.bytes();
    }
}
