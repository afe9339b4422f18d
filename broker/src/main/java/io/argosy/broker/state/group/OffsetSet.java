package io.argosy.broker.state.group;

import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/**
 * A set of queue offsets, stored as a bitmap in chunks of {@link #CHUNK_OFFSETS} bits. All full chunks share one array
 * and empty chunks are not allocated, so long ranges of present or absent offsets take almost no memory. Not
 * thread-safe.
 */
public final class OffsetSet {

    public static final int CHUNK_OFFSETS = 4096;
    private static final int CHUNK_WORDS = CHUNK_OFFSETS / Long.SIZE;

    /**
     * An all-ones array that is shared by every bitmap chunk whose offsets are all in the set. It must never be
     * modified.
     */
    private static final long[] FULL_CHUNK = new long[CHUNK_WORDS];

    static {
        Arrays.fill(FULL_CHUNK, -1);
    }

    /** The estimated heap size of the map entry for one bitmap chunk, excluding the chunk's array. */
    private static final int ENTRY_BYTES = 64;

    private static final int ARRAY_BYTES = 16 + CHUNK_OFFSETS / Byte.SIZE;

    private final NavigableMap<Long, long[]> chunks = new TreeMap<>();
    private long size;
    private long bytes;

    public OffsetSet() {}

    OffsetSet(OffsetSet source) {
        source.chunks.forEach((number, words) -> chunks.put(number, words == FULL_CHUNK ? words : words.clone()));
        size = source.size;
        bytes = source.bytes;
    }

    public long size() {
        return size;
    }

    /** Returns the estimated heap size of the set. */
    public long bytes() {
        return bytes;
    }

    public boolean contains(long offset) {
        long[] words = chunks.get(offset / CHUNK_OFFSETS);
        return words != null && (words[wordOf(offset)] & 1L << offset) != 0;
    }

    /** Adds the offsets in [first, end). */
    public void add(long first, long end) {
        long from = first;
        while (from < end) {
            long number = from / CHUNK_OFFSETS;
            long to = Math.min(end, (number + 1) * CHUNK_OFFSETS);
            long[] words = chunks.get(number);
            if (words == null) {
                words = new long[CHUNK_WORDS];
                put(number, words);
            }
            if (words != FULL_CHUNK) {
                add(words, from, to);
                internIfFull(number, words);
            }
            from = to;
        }
    }

    private void add(long[] words, long first, long end) {
        for (long from = first; from < end; from = (from & -Long.SIZE) + Long.SIZE) {
            long added = mask(from, end) & ~words[wordOf(from)];
            words[wordOf(from)] |= added;
            size += Long.bitCount(added);
        }
    }

    private void put(long number, long[] words) {
        chunks.put(number, words);
        bytes += ENTRY_BYTES + ARRAY_BYTES;
    }

    private void internIfFull(long number, long[] words) {
        if (words[CHUNK_WORDS - 1] == -1 && Arrays.equals(words, FULL_CHUNK)) {
            chunks.put(number, FULL_CHUNK);
            bytes -= ARRAY_BYTES;
        }
    }

    public void removeBelow(long offset) {
        long number = offset / CHUNK_OFFSETS;
        while (!chunks.isEmpty() && chunks.firstKey() < number) {
            long[] words = chunks.pollFirstEntry().getValue();
            size -= count(words, 0, CHUNK_OFFSETS);
            bytes -= ENTRY_BYTES + (words == FULL_CHUNK ? 0 : ARRAY_BYTES);
        }
        long[] words = chunks.get(number);
        long start = number * CHUNK_OFFSETS;
        if (words == null || offset == start) {
            return;
        }
        if (words == FULL_CHUNK) {
            words = FULL_CHUNK.clone();
            chunks.put(number, words);
            bytes += ARRAY_BYTES;
        }
        for (long from = start; from < offset; from += Long.SIZE) {
            long removed = words[wordOf(from)] & mask(from, offset);
            words[wordOf(from)] &= ~removed;
            size -= Long.bitCount(removed);
        }
        if (size == 0) {
            chunks.clear();
            bytes = 0;
        }
    }

    /** Returns the lowest offset at or above the given one that is not in the set. */
    public long nextMissing(long from) {
        long offset = from;
        while (true) {
            long[] words = chunks.get(offset / CHUNK_OFFSETS);
            if (words == null) {
                return offset;
            }
            if (words == FULL_CHUNK) {
                offset = (offset / CHUNK_OFFSETS + 1) * CHUNK_OFFSETS;
                continue;
            }
            long missing = ~words[wordOf(offset)] & -1L << offset;
            if (missing != 0) {
                return (offset & -Long.SIZE) + Long.numberOfTrailingZeros(missing);
            }
            offset = (offset & -Long.SIZE) + Long.SIZE;
        }
    }

    /** Returns the lowest offset at or above the given one that is in the set. */
    public OptionalLong next(long from) {
        for (Map.Entry<Long, long[]> chunk :
                chunks.tailMap(from / CHUNK_OFFSETS).entrySet()) {
            long start = chunk.getKey() * CHUNK_OFFSETS;
            for (long at = Math.max(from, start); at < start + CHUNK_OFFSETS; at = (at & -Long.SIZE) + Long.SIZE) {
                long present = chunk.getValue()[wordOf(at)] & -1L << at;
                if (present != 0) {
                    return OptionalLong.of((at & -Long.SIZE) + Long.numberOfTrailingZeros(present));
                }
            }
        }
        return OptionalLong.empty();
    }

    /** Returns how many offsets in [first, end) are in the set. */
    public long count(long first, long end) {
        if (first >= end) {
            return 0;
        }
        long count = 0;
        for (Map.Entry<Long, long[]> chunk : chunks.subMap(first / CHUNK_OFFSETS, true, (end - 1) / CHUNK_OFFSETS, true)
                .entrySet()) {
            long start = chunk.getKey() * CHUNK_OFFSETS;
            count += count(
                    chunk.getValue(), (int) Math.max(0, first - start), (int) Math.min(CHUNK_OFFSETS, end - start));
        }
        return count;
    }

    private static long count(long[] words, int first, int end) {
        if (words == FULL_CHUNK) {
            return (long) end - first;
        }
        long count = 0;
        for (int from = first; from < end; from = (from & -Long.SIZE) + Long.SIZE) {
            count += Long.bitCount(words[from / Long.SIZE] & mask(from, end));
        }
        return count;
    }

    /** Returns a copy of a chunk's bitmap words; empty if no bit is set. */
    Optional<long[]> chunk(long number) {
        return Optional.ofNullable(chunks.get(number))
                .filter(words -> words == FULL_CHUNK || count(words, 0, CHUNK_OFFSETS) > 0)
                .map(long[]::clone);
    }

    /**
     * Returns the numbers of the allocated bitmap chunks. An offset belongs to chunk {@code offset / CHUNK_OFFSETS}.
     */
    Set<Long> chunkNumbers() {
        return Set.copyOf(chunks.keySet());
    }

    /** Restores one persisted chunk of the bitmap, in the form that {@link #chunk} returned. */
    void restoreChunk(long number, long[] words) {
        if (words.length != CHUNK_WORDS) {
            throw new IllegalArgumentException("chunk of " + words.length + " words");
        }
        put(number, words.clone());
        size += count(words, 0, CHUNK_OFFSETS);
        internIfFull(number, words);
    }

    private static int wordOf(long offset) {
        return (int) (offset % CHUNK_OFFSETS) / Long.SIZE;
    }

    /** Returns the bit mask of the offsets in [first, end) within the word that contains {@code first}. */
    private static long mask(long first, long end) {
        long upper = end >= (first & -Long.SIZE) + Long.SIZE ? -1L : ~(-1L << end);
        return -1L << first & upper;
    }
}
