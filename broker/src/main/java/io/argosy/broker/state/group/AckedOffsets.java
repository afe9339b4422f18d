package io.argosy.broker.state.group;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The offsets that a consumer group has acknowledged in one queue: all offsets below {@link #baseOffset()}, plus an
 * {@link OffsetSet} of out-of-order acknowledgements above it. In-order acknowledgements need no memory.
 *
 * <p>Invariant: {@code baseOffset} itself is not acknowledged, and the offset set contains nothing below it.
 */
public final class AckedOffsets {

    public static final int OFFSETS_PER_CHUNK = OffsetSet.OFFSETS_PER_CHUNK;

    private final OffsetSet ackedAboveBaseOffset;
    private long baseOffset;

    AckedOffsets(long baseOffset) {
        this.ackedAboveBaseOffset = new OffsetSet();
        this.baseOffset = baseOffset;
    }

    AckedOffsets(AckedOffsets source) {
        ackedAboveBaseOffset = new OffsetSet(source.ackedAboveBaseOffset);
        baseOffset = source.baseOffset;
    }

    /** Returns the acknowledged offsets above the base offset, which the caller must not change. */
    OffsetSet aboveBaseOffset() {
        return ackedAboveBaseOffset;
    }

    long baseOffset() {
        return baseOffset;
    }

    /** Returns the estimated heap size of the acknowledgements above the lowest unacknowledged offset. */
    long memoryBytes() {
        return ackedAboveBaseOffset.memoryBytes();
    }

    boolean contains(long offset) {
        return offset < baseOffset || ackedAboveBaseOffset.contains(offset);
    }

    /** Acknowledges [first, end). If the range includes the base offset, that offset advances to the next gap. */
    void add(long first, long end) {
        if (first > baseOffset) {
            ackedAboveBaseOffset.add(first, end);
        } else {
            advanceBaseOffset(end);
        }
    }

    /** Marks all offsets below the given one as acknowledged. */
    void advanceBaseOffset(long offset) {
        if (offset > baseOffset) {
            baseOffset = ackedAboveBaseOffset.nextMissing(offset);
            ackedAboveBaseOffset.removeBelow(baseOffset);
        }
    }

    /** Marks all offsets from the given one on as unacknowledged. */
    void removeFrom(long offset) {
        ackedAboveBaseOffset.removeFrom(offset);
        baseOffset = Math.min(baseOffset, offset);
    }

    /** Returns the lowest unacknowledged offset at or above the given one. */
    long nextUnacked(long from) {
        return ackedAboveBaseOffset.nextMissing(Math.max(from, baseOffset));
    }

    /** Returns the lowest acknowledged offset that is at least {@code from} and above the base offset. */
    OptionalLong nextAcked(long from) {
        return ackedAboveBaseOffset.next(from);
    }

    /** Counts the acknowledged offsets in [first, end), which must not start below the base offset. */
    long count(long first, long end) {
        // A range without an upper bound is common and may span a large bitmap. It is cheaper to count the few offsets
        // before the range and subtract them from the total.
        return end == Long.MAX_VALUE
                ? ackedAboveBaseOffset.size() - ackedAboveBaseOffset.count(0, first)
                : ackedAboveBaseOffset.count(first, end);
    }

    /** Returns one fixed-size chunk of the bitmap of acknowledged offsets; empty if no bit is set. */
    Optional<long[]> bitmapChunk(long number) {
        return ackedAboveBaseOffset.bitmapChunk(number);
    }

    Set<Long> bitmapChunkNumbers() {
        return ackedAboveBaseOffset.bitmapChunkNumbers();
    }

    /** Restores one persisted chunk of the bitmap of acknowledged offsets, in the form that {@link #bitmapChunk} returned. */
    void restoreBitmapChunk(long number, long[] words) {
        ackedAboveBaseOffset.restoreBitmapChunk(number, words);
    }
}
