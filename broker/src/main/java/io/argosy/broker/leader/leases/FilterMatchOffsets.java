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

    /** Whether a worker thread is currently searching the queue for more messages that match this filter. */
    boolean scanning;

    private final MemoryCharge memory;
    private final OffsetSet matchingOffsets = new OffsetSet();
    private long chargedBytes;
    private boolean dropped;
    private long startOffset;
    private long scanEndOffset;
    /**
     * The offset below which every message that matches the filter has been delivered at least once. Redeliveries of
     * those messages are tracked elsewhere, in the lease table.
     */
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

    /**
     * Returns the lowest offset at or after {@code from} whose message matches the filter, or {@code limit} if there is
     * no such offset below {@code limit}.
     */
    long nextMatch(long from, long limit) {
        return from < startOffset || filter.matchesAll()
                ? Math.min(from, limit)
                : Math.min(matchingOffsets.next(from).orElse(limit), limit);
    }

    /**
     * Returns the highest offset below {@code limit} whose message matches the filter and was never delivered. Uses
     * binary search, because there may be millions of matches.
     */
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
        if (!dropped) {
            found.forEach(offset -> matchingOffsets.add(offset, offset + 1));
            scanEndOffset = Math.max(scanEndOffset, upTo);
            updateMemoryCharge();
        }
    }

    /**
     * Forgets the leading matching offsets that are already acknowledged. This frees their memory even while an earlier
     * message that does not match this filter is still unacknowledged.
     */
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

    /**
     * Returns the lowest offset that matches the filter and has not been forgotten yet, or the end of the scanned range
     * if there is none.
     */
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

    /**
     * Frees the memory of all matching offsets, because no client uses the filter any more. The result of a scan that
     * is still running will be ignored.
     */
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
