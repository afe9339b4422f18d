package io.argosy.broker.leader.leases;

import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.group.OffsetSet;
import io.argosy.broker.state.group.QueueProgress;
import java.util.List;
import java.util.OptionalLong;

/**
 * What a filter wants of a queue, as far as it was looked through: every offset below {@link #end} is decided. What is
 * acknowledged is forgotten, and of absent filters what was judged. On the loop.
 */
final class Lookahead {

    final Filter filter;

    /** A look is under way. */
    boolean looking;

    private final Share memory;
    private final OffsetSet wanted = new OffsetSet();
    private long countedBytes;
    private boolean dropped;
    private long begin;
    private long end;
    /** Wanted offsets below were handed out once: from then on their leases say what becomes of them. */
    private long cursor;

    Lookahead(Filter filter, long begin, Share memory) {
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

    boolean wants(long offset) {
        return filter.isAll() || wanted.contains(offset);
    }

    /** The lowest wanted offset that was not handed out yet by this filter's clients. */
    OptionalLong next() {
        return wanted.next(cursor);
    }

    void handedOut(long offset) {
        cursor = offset + 1;
    }

    /** The lowest wanted offset from here on, or the limit. */
    long nextWanted(long from, long limit) {
        return from < begin || filter.isAll()
                ? Math.min(from, limit)
                : Math.min(wanted.next(from).orElse(limit), limit);
    }

    /** The highest wanted offset below the limit that was never handed out. By halves: there may be millions. */
    OptionalLong newestUntouched(QueueProgress progress, long limit) {
        OptionalLong newest = OptionalLong.empty();
        long low = Math.max(cursor, progress.next());
        long high = Math.min(end, limit);
        while (low < high) {
            long middle = low + (high - low) / 2;
            long found = nextWanted(middle, high);
            while (found < high && progress.nextUntouched(found) != found) {
                found = nextWanted(progress.nextUntouched(found), high);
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

    void looked(long upTo, List<Long> found) {
        looking = false;
        if (!dropped) {
            found.forEach(offset -> wanted.add(offset, offset + 1));
            end = Math.max(end, upTo);
            count();
        }
    }

    /** What it wanted and what is acknowledged needs no memory, however long another message blocks the queue. */
    void forgetDone(QueueProgress progress) {
        forgetBelow(progress.base());
        if (!filter.isAll()) {
            // Nothing of what is acknowledged must be looked at.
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

    /** From there on it needs memory. */
    long lowest() {
        return wanted.next(begin).orElse(end);
    }

    /** What is below was judged, or is done with. */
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

    /** No client has the filter any more; a look may be under way all the same. */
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
