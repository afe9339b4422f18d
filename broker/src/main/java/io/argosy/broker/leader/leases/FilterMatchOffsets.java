package io.argosy.broker.leader.leases;

import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.OffsetSet;
import io.argosy.broker.state.group.QueueProgress;
import java.util.List;
import java.util.OptionalLong;

/**
 * The offsets in one queue whose messages match one consumer filter. Covers the part of the queue that has been scanned
 * so far ({@link #scanEndOffset}). Acknowledged offsets are dropped to save memory. Used on the event loop only.
 *
 * <p>A filter stays in effect for a while after its last consumer has left. Its matches then only keep messages from
 * being skipped, and are dropped once that decision is made.
 */
final class FilterMatchOffsets {

    final MessageFilter filter;

    boolean scanning;
    /**
     * Whether lower priority levels wait for a running scan. False after a scan that failed or found nothing, until a
     * receive request finds no scan running. Otherwise a stream of unmatched messages would starve those levels.
     */
    boolean expectsMatches = true;

    private final MemoryCharge memory;
    private final OffsetSet matchingOffsets = new OffsetSet();
    private long chargedBytes;
    private boolean dropped;
    private long startOffset;
    private long scanEndOffset;
    /** Every match below this offset has been delivered at least once. The lease table tracks redeliveries. */
    private long cursor;

    FilterMatchOffsets(MessageFilter filter, long startOffset, MemoryCharge memory) {
        this.filter = filter;
        this.startOffset = startOffset;
        this.scanEndOffset = filter.matchesAll() ? Long.MAX_VALUE : startOffset;
        this.cursor = startOffset;
        this.memory = memory;
    }

    long scanEndOffset() {
        return scanEndOffset;
    }

    boolean isDropped() {
        return dropped;
    }

    boolean matches(long offset) {
        return filter.matchesAll() || matchingOffsets.contains(offset);
    }

    /** Returns the lowest matching offset that has not been delivered to a client with this filter. */
    OptionalLong nextUndelivered() {
        return matchingOffsets.next(cursor);
    }

    void onDelivered(long offset) {
        cursor = offset + 1;
    }

    /** Returns the lowest matching offset in {@code [from, limit)}, or {@code limit} if there is none. */
    long nextMatch(long from, long limit) {
        return from < startOffset || filter.matchesAll()
                ? Math.min(from, limit)
                : Math.min(matchingOffsets.next(from).orElse(limit), limit);
    }

    /** Finds the highest undelivered match below {@code limit} by binary search, as there may be millions. */
    OptionalLong newestUndelivered(QueueProgress progress, long limit) {
        OptionalLong newest = OptionalLong.empty();
        long low = Math.max(cursor, progress.nextOffset());
        long high = Math.min(scanEndOffset, limit);
        while (low < high) {
            long middle = low + (high - low) / 2;
            long found = nextMatch(middle, high);
            while (found < high && progress.nextUndelivered(found) != found) {
                found = nextMatch(progress.nextUndelivered(found), high);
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

    void onScanned(long upTo, List<Long> found) {
        scanning = false;
        expectsMatches = !found.isEmpty();
        if (!dropped) {
            found.forEach(offset -> matchingOffsets.add(offset, offset + 1));
            scanEndOffset = Math.max(scanEndOffset, upTo);
            updateMemoryCharge();
        }
    }

    /** Frees the leading acknowledged matches, even while an earlier non-matching message is unacknowledged. */
    void removeAcked(QueueProgress progress) {
        removeBelow(progress.baseOffset());
        if (!filter.matchesAll()) {
            // Move the scan position past acknowledged messages, which need not be tested against the filter.
            scanEndOffset = progress.nextUnacked(scanEndOffset);
        }
        long first = lowestMatch();
        long next = first;
        while (next < scanEndOffset && progress.isAcked(next)) {
            next = matchingOffsets.next(next + 1).orElse(scanEndOffset);
        }
        if (next > first) {
            matchingOffsets.removeBelow(next);
            updateMemoryCharge();
        }
    }

    /** Returns the lowest remembered match, or the end of the scanned range if there is none. */
    long lowestMatch() {
        return matchingOffsets.next(startOffset).orElse(scanEndOffset);
    }

    /** Forgets the matching offsets below {@code offset}, to free their memory once they are no longer needed. */
    void removeBelow(long offset) {
        if (offset <= startOffset) {
            return;
        }
        startOffset = offset;
        scanEndOffset = Math.max(scanEndOffset, startOffset);
        cursor = Math.max(cursor, startOffset);
        matchingOffsets.removeBelow(startOffset);
        updateMemoryCharge();
    }

    /** Frees all matches of a filter that is no longer used. The result of a running scan will be ignored. */
    void drop() {
        dropped = true;
        matchingOffsets.removeBelow(Long.MAX_VALUE);
        updateMemoryCharge();
    }

    private void updateMemoryCharge() {
        memory.charge(matchingOffsets.memoryBytes() - chargedBytes);
        chargedBytes = matchingOffsets.memoryBytes();
    }
}
