package io.argosy.broker.state.group;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/**
 * A set of queue offsets, stored as a bitmap in chunks of {@link #OFFSETS_PER_CHUNK} bits. All full chunks share one array
 * and empty chunks are not allocated, so long ranges of present or absent offsets take almost no memory. Not
 * thread-safe.
 */
@SuppressWarnings("ReferenceEquality") // FULL_CHUNK is recognized by identity.
public final class OffsetSet {

    public static final int OFFSETS_PER_CHUNK = 4096;
    private static final int WORDS_PER_CHUNK = OFFSETS_PER_CHUNK / Long.SIZE;

    /** The all-ones array that all full chunks share. It must never be modified. */
    private static final long[] FULL_CHUNK = new long[WORDS_PER_CHUNK];

    static {
        Arrays.fill(FULL_CHUNK, -1);
    }

    /** The estimated heap size of the map entry for one bitmap chunk, excluding the chunk's array. */
    private static final int MAP_ENTRY_HEAP_BYTES = 64;

    private static final int CHUNK_ARRAY_HEAP_BYTES = 16 + OFFSETS_PER_CHUNK / Byte.SIZE;

    private final NavigableMap<Long, long[]> bitmapChunks = new TreeMap<>();
    private long size;
    private long memoryBytes;

    public OffsetSet() {}

    OffsetSet(OffsetSet source) {
        source.bitmapChunks.forEach(
                (number, words) -> bitmapChunks.put(number, words == FULL_CHUNK ? words : words.clone()));
        size = source.size;
        memoryBytes = source.memoryBytes;
    }

    public long size() {
        return size;
    }

    /** Returns the estimated heap size of the set. */
    public long memoryBytes() {
        return memoryBytes;
    }

    public boolean contains(long offset) {
        long[] words = bitmapChunks.get(offset / OFFSETS_PER_CHUNK);
        return words != null && (words[wordIndexOf(offset)] & 1L << offset) != 0;
    }

    /** Adds the offsets in [first, end). */
    public void add(long first, long end) {
        long from = first;
        while (from < end) {
            long number = from / OFFSETS_PER_CHUNK;
            long to = Math.min(end, (number + 1) * OFFSETS_PER_CHUNK);
            long[] words = bitmapChunks.get(number);
            if (words == null) {
                words = new long[WORDS_PER_CHUNK];
                putChunk(number, words);
            }
            if (words != FULL_CHUNK) {
                add(words, from, to);
                internChunkIfFull(number, words);
            }
            from = to;
        }
    }

    private void add(long[] words, long first, long end) {
        for (long from = first; from < end; from = (from & -Long.SIZE) + Long.SIZE) {
            long added = mask(from, end) & ~words[wordIndexOf(from)];
            words[wordIndexOf(from)] |= added;
            size += Long.bitCount(added);
        }
    }

    private void putChunk(long number, long[] words) {
        bitmapChunks.put(number, words);
        memoryBytes += MAP_ENTRY_HEAP_BYTES + CHUNK_ARRAY_HEAP_BYTES;
    }

    private void internChunkIfFull(long number, long[] words) {
        if (words[WORDS_PER_CHUNK - 1] == -1 && Arrays.equals(words, FULL_CHUNK)) {
            bitmapChunks.put(number, FULL_CHUNK);
            memoryBytes -= CHUNK_ARRAY_HEAP_BYTES;
        }
    }

    public void addAll(OffsetSet other) {
        other.bitmapChunks.forEach((number, added) -> {
            if (added == FULL_CHUNK) {
                add(number * OFFSETS_PER_CHUNK, (number + 1) * OFFSETS_PER_CHUNK);
                return;
            }
            long[] words = writableChunk(number);
            for (int i = 0; i < WORDS_PER_CHUNK; i++) {
                size += Long.bitCount(added[i] & ~words[i]);
                words[i] |= added[i];
            }
            internChunkIfFull(number, words);
        });
    }

    private long[] writableChunk(long number) {
        long[] words = bitmapChunks.get(number);
        if (words == null) {
            words = new long[WORDS_PER_CHUNK];
            putChunk(number, words);
        } else if (words == FULL_CHUNK) {
            words = FULL_CHUNK.clone();
            bitmapChunks.put(number, words);
            memoryBytes += CHUNK_ARRAY_HEAP_BYTES;
        }
        return words;
    }

    /** Removes the offsets in [first, end) that the other set lacks. */
    void retainWithin(long first, long end, OffsetSet other) {
        if (first >= end) {
            return;
        }
        for (long number : List.copyOf(bitmapChunks
                .subMap(first / OFFSETS_PER_CHUNK, true, (end - 1) / OFFSETS_PER_CHUNK, true)
                .keySet())) {
            long[] kept = other.bitmapChunks.get(number);
            if (kept == FULL_CHUNK) {
                continue;
            }
            long[] words = writableChunk(number);
            long start = number * OFFSETS_PER_CHUNK;
            long to = Math.min(end, start + OFFSETS_PER_CHUNK);
            for (long from = Math.max(first, start); from < to; from = (from & -Long.SIZE) + Long.SIZE) {
                int i = wordIndexOf(from);
                long removed = words[i] & mask(from, to) & ~(kept == null ? 0 : kept[i]);
                words[i] &= ~removed;
                size -= Long.bitCount(removed);
            }
        }
    }

    public void removeFrom(long offset) {
        retainWithin(Math.max(0, offset), Long.MAX_VALUE, new OffsetSet());
    }

    /** Returns how many offsets are in both sets. */
    public long countShared(OffsetSet other) {
        var shared = new OffsetSet(this);
        shared.retainWithin(0, Long.MAX_VALUE, other);
        return shared.size;
    }

    /** Returns the offset after the highest one; 0 if the set is empty. */
    public long endOffset() {
        return endOffsetBelow(Long.MAX_VALUE);
    }

    /** Returns the offset after the highest one that is below the limit; 0 if there is none. */
    public long endOffsetBelow(long limit) {
        for (Map.Entry<Long, long[]> chunk : bitmapChunks
                .headMap(limit / OFFSETS_PER_CHUNK, true)
                .descendingMap()
                .entrySet()) {
            for (int i = WORDS_PER_CHUNK - 1; i >= 0; i--) {
                long start = chunk.getKey() * OFFSETS_PER_CHUNK + (long) i * Long.SIZE;
                long present = start < limit ? chunk.getValue()[i] & mask(start, limit) : 0;
                if (present != 0) {
                    return start + Long.SIZE - Long.numberOfLeadingZeros(present);
                }
            }
        }
        return 0;
    }

    public void removeBelow(long offset) {
        long number = offset / OFFSETS_PER_CHUNK;
        while (!bitmapChunks.isEmpty() && bitmapChunks.firstKey() < number) {
            long[] words = bitmapChunks.pollFirstEntry().getValue();
            size -= count(words, 0, OFFSETS_PER_CHUNK);
            memoryBytes -= MAP_ENTRY_HEAP_BYTES + (words == FULL_CHUNK ? 0 : CHUNK_ARRAY_HEAP_BYTES);
        }
        long start = number * OFFSETS_PER_CHUNK;
        if (offset == start || !bitmapChunks.containsKey(number)) {
            return;
        }
        long[] words = writableChunk(number);
        for (long from = start; from < offset; from += Long.SIZE) {
            long removed = words[wordIndexOf(from)] & mask(from, offset);
            words[wordIndexOf(from)] &= ~removed;
            size -= Long.bitCount(removed);
        }
        if (size == 0) {
            bitmapChunks.clear();
            memoryBytes = 0;
        }
    }

    /** Returns the lowest offset at or above the given one that is not in the set. */
    public long nextMissing(long from) {
        long offset = from;
        while (true) {
            long[] words = bitmapChunks.get(offset / OFFSETS_PER_CHUNK);
            if (words == null) {
                return offset;
            }
            if (words == FULL_CHUNK) {
                offset = (offset / OFFSETS_PER_CHUNK + 1) * OFFSETS_PER_CHUNK;
                continue;
            }
            long missing = ~words[wordIndexOf(offset)] & -1L << offset;
            if (missing != 0) {
                return (offset & -Long.SIZE) + Long.numberOfTrailingZeros(missing);
            }
            offset = (offset & -Long.SIZE) + Long.SIZE;
        }
    }

    /** Returns the lowest offset at or above the given one that is in the set. */
    public OptionalLong next(long from) {
        for (Map.Entry<Long, long[]> chunk :
                bitmapChunks.tailMap(from / OFFSETS_PER_CHUNK).entrySet()) {
            long start = chunk.getKey() * OFFSETS_PER_CHUNK;
            for (long at = Math.max(from, start); at < start + OFFSETS_PER_CHUNK; at = (at & -Long.SIZE) + Long.SIZE) {
                long present = chunk.getValue()[wordIndexOf(at)] & -1L << at;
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
        for (Map.Entry<Long, long[]> chunk : bitmapChunks
                .subMap(first / OFFSETS_PER_CHUNK, true, (end - 1) / OFFSETS_PER_CHUNK, true)
                .entrySet()) {
            long start = chunk.getKey() * OFFSETS_PER_CHUNK;
            count += count(
                    chunk.getValue(), (int) Math.max(0, first - start), (int) Math.min(OFFSETS_PER_CHUNK, end - start));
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
    Optional<long[]> bitmapChunk(long number) {
        return Optional.ofNullable(bitmapChunks.get(number))
                .filter(words -> words == FULL_CHUNK || count(words, 0, OFFSETS_PER_CHUNK) > 0)
                .map(long[]::clone);
    }

    /** Returns the allocated chunks. An offset belongs to chunk {@code offset / OFFSETS_PER_CHUNK}. */
    Set<Long> bitmapChunkNumbers() {
        return Set.copyOf(bitmapChunks.keySet());
    }

    /** Restores one persisted chunk of the bitmap, in the form that {@link #bitmapChunk} returned. */
    void restoreBitmapChunk(long number, long[] words) {
        if (words.length != WORDS_PER_CHUNK) {
            throw new IllegalArgumentException("chunk of " + words.length + " words");
        }
        putChunk(number, words.clone());
        size += count(words, 0, OFFSETS_PER_CHUNK);
        internChunkIfFull(number, words);
    }

    private static int wordIndexOf(long offset) {
        return (int) (offset % OFFSETS_PER_CHUNK) / Long.SIZE;
    }

    /** Returns the bit mask of the offsets in [first, end) within the word that contains {@code first}. */
    private static long mask(long first, long end) {
        long upper = end >= (first & -Long.SIZE) + Long.SIZE ? -1L : ~(-1L << end);
        return -1L << first & upper;
    }
}
