package io.argosy.broker.state.group;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * A set of acknowledged offsets: everything below {@link #base()}, and an {@link OffsetSet} above it. Acknowledging in
 * order keeps nothing at all.
 *
 * <p>Invariant: {@code base} itself is not acknowledged, and the set above has nothing below it.
 */
public final class AckedOffsets {

    public static final int CHUNK_OFFSETS = OffsetSet.CHUNK_OFFSETS;

    private final OffsetSet above;
    private long base;

    AckedOffsets(long base) {
        this.above = new OffsetSet();
        this.base = base;
    }

    AckedOffsets(AckedOffsets source) {
        above = new OffsetSet(source.above);
        base = source.base;
    }

    /** The lowest offset that is not acknowledged. */
    long base() {
        return base;
    }

    /** Of heap for what is above the base. */
    long bytes() {
        return above.bytes();
    }

    boolean contains(long offset) {
        return offset < base || above.contains(offset);
    }

    /** Adds offsets first to end - 1 and moves the base over whatever is complete now. */
    void add(long first, long end) {
        if (first > base) {
            above.add(first, end);
        } else {
            advance(end);
        }
    }

    /** Declares everything below the offset acknowledged. */
    void advance(long offset) {
        if (offset > base) {
            base = above.nextMissing(offset);
            above.removeBelow(base);
        }
    }

    /** The lowest offset, at or above the given one, that is not in the set. */
    long nextMissing(long from) {
        return above.nextMissing(Math.max(from, base));
    }

    /** The lowest acknowledged offset above the base, from the given one on. */
    OptionalLong next(long from) {
        return above.next(from);
    }

    /** How many offsets above the base are in the set. */
    long countAboveBase() {
        return above.size();
    }

    /** How many of the offsets first to end - 1 are in the set, which must not lie below the base. */
    long count(long first, long end) {
        // What is above is asked for often, and may be long; what lies between the base and there is not.
        return end == Long.MAX_VALUE ? above.size() - above.count(0, first) : above.count(first, end);
    }

    /** The words of a chunk, for offsets above the base; empty if none is set in it. */
    Optional<long[]> chunk(long number) {
        return above.chunk(number);
    }

    /** Numbers of the chunks that are kept. */
    Set<Long> chunkNumbers() {
        return above.chunkNumbers();
    }

    /** Puts back a chunk that {@link #chunk} gave. */
    void restoreChunk(long number, long[] words) {
        above.restoreChunk(number, words);
    }
}
