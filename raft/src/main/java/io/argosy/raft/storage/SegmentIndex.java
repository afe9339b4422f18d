package io.argosy.raft.storage;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * A sparse index from log index to file position in one segment. It has a <em>point</em>, the position of one entry or
 * record header, about every {@link #INTERVAL_BYTES}. A reader scans forward from a point, but only up to the next
 * <em>break</em>. A break is a log index whose entry does not directly follow the previous entry in the file, because
 * of a truncation or corruption.
 *
 * <p>The writer also adds a point after each large entry, so that such an entry is read without its neighbors. These
 * additional points are not saved, and {@link #thinOutOldest} removes them.
 *
 * <p>The methods are synchronized. The writer adds a point only every few kilobytes, so a queue would not be cheaper.
 */
final class SegmentIndex {

    static final int INTERVAL_BYTES = 32 << 10;

    /** The size from which an entry gets its own point. Kafka's default batches have up to twice this size. */
    static final int LARGE_ENTRY_BYTES = 8 << 10;

    private long[] entryIndexes = new long[16];
    private long[] filePositions = new long[16];
    private int count;
    private int additionalPointCount;
    private long[] nonContiguousEntryIndexes = new long[0];

    /**
     * The result of looking up an entry in the sparse index.
     *
     * @param index the log index at which to start reading, at or before the requested entry
     * @param position the file position of {@code index}
     * @param endIndex the first log index that cannot be reached by reading forward from there
     * @param nextIndex the next log index that the sparse index lists
     * @param nextPosition the file position of {@code nextIndex}; the requested entry ends before it
     */
    record ReadPosition(long index, long position, long endIndex, long nextIndex, long nextPosition) {}

    synchronized void add(long index, long position) {
        if (count > 0 && entryIndexes[count - 1] == index) {
            filePositions[count - 1] = position;
            return;
        }
        if (count == entryIndexes.length) {
            entryIndexes = Arrays.copyOf(entryIndexes, count * 2);
            filePositions = Arrays.copyOf(filePositions, count * 2);
        }
        entryIndexes[count] = index;
        filePositions[count++] = position;
    }

    /** Adds the position unless the last indexed one is less than {@link #INTERVAL_BYTES} away. */
    synchronized void addIfIntervalReached(long index, long position) {
        if (count == 0 || position - filePositions[count - 1] >= INTERVAL_BYTES) {
            add(index, position);
        }
    }

    /** Like {@link #addIfIntervalReached}, but also adds a position that follows large entries. */
    synchronized void addWritten(long index, long position) {
        if (count == 0 || position - filePositions[count - 1] >= INTERVAL_BYTES) {
            add(index, position);
        } else if (needsPoint(index - entryIndexes[count - 1], position - filePositions[count - 1])) {
            add(index, position);
            additionalPointCount++;
        }
    }

    /** Returns whether the writer adds a point after so many entries with so many bytes. */
    static boolean needsPoint(long entries, long bytes) {
        return entries > 0 && bytes >= Math.min(INTERVAL_BYTES, entries * LARGE_ENTRY_BYTES);
    }

    /** Keeps the additional points of only so many of the last indexes that their total stays within the limit. */
    static void thinOutOldest(List<SegmentIndex> oldestFirst, int additionalPointsMax) {
        long total = 0;
        for (int i = oldestFirst.size() - 1; i >= 0; i--) {
            total += oldestFirst.get(i).additionalPointCount();
            if (total > additionalPointsMax) {
                oldestFirst.get(i).thinOut();
            }
        }
    }

    private synchronized int additionalPointCount() {
        return additionalPointCount;
    }

    private synchronized void thinOut() {
        if (additionalPointCount > 0) {
            long[][] kept = copyArrays();
            entryIndexes = kept[0];
            filePositions = kept[1];
            count = entryIndexes.length;
            additionalPointCount = 0;
        }
    }

    /**
     * Records the file position of an entry that does not directly follow the previous entry, because of a truncation
     * or corruption. Readers cannot find such an entry by scanning forward.
     */
    synchronized void addDiscontinuity(long index, long position) {
        if (nonContiguousEntryIndexes.length == 0
                || nonContiguousEntryIndexes[nonContiguousEntryIndexes.length - 1] < index) {
            nonContiguousEntryIndexes = Arrays.copyOf(nonContiguousEntryIndexes, nonContiguousEntryIndexes.length + 1);
            nonContiguousEntryIndexes[nonContiguousEntryIndexes.length - 1] = index;
        }
        add(index, position);
    }

    /** Removes the positions from the log index on. The next entry will be written at {@code nextPosition}. */
    synchronized void truncateFrom(long index, long nextPosition) {
        while (count > 0 && entryIndexes[count - 1] >= index) {
            count--;
        }
        int left = nonContiguousEntryIndexes.length;
        while (left > 0 && nonContiguousEntryIndexes[left - 1] >= index) {
            left--;
        }
        nonContiguousEntryIndexes = Arrays.copyOf(nonContiguousEntryIndexes, left);
        addDiscontinuity(index, nextPosition);
    }

    /**
     * Updates this sparse index after a new scan of the segment file has found corruption. A reader normally finds an
     * entry by reading forward from an indexed position, but cannot read across corrupt or truncated data. This method
     * therefore copies from the scan the position of the first entry after each such gap.
     */
    void mergeDiscontinuities(SegmentIndex scanned) {
        long[][] found = scanned.copyArrays();
        for (long index : found[2]) {
            int at = Arrays.binarySearch(found[0], index);
            mergeDiscontinuities(index, found[1][at]);
        }
    }

    private synchronized void mergeDiscontinuities(long index, long position) {
        int at = Arrays.binarySearch(nonContiguousEntryIndexes, index);
        if (at < 0) {
            long[] more = Arrays.copyOf(nonContiguousEntryIndexes, nonContiguousEntryIndexes.length + 1);
            System.arraycopy(nonContiguousEntryIndexes, -at - 1, more, -at, nonContiguousEntryIndexes.length + at + 1);
            more[-at - 1] = index;
            nonContiguousEntryIndexes = more;
        }
        int point = Arrays.binarySearch(entryIndexes, 0, count, index);
        if (point >= 0) {
            filePositions[point] = position;
            return;
        }
        add(index, position);
        for (int i = count - 1; i > -point - 1; i--) {
            entryIndexes[i] = entryIndexes[i - 1];
            filePositions[i] = filePositions[i - 1];
        }
        entryIndexes[-point - 1] = index;
        filePositions[-point - 1] = position;
    }

    synchronized ReadPosition locate(long index) {
        int at = Arrays.binarySearch(entryIndexes, 0, count, index);
        int point = at >= 0 ? at : -at - 2;
        int next = Arrays.binarySearch(nonContiguousEntryIndexes, index);
        int end = next >= 0 ? next + 1 : -next - 1;
        return new ReadPosition(
                entryIndexes[point],
                filePositions[point],
                end < nonContiguousEntryIndexes.length ? nonContiguousEntryIndexes[end] : Long.MAX_VALUE,
                point + 1 < count ? entryIndexes[point + 1] : Long.MAX_VALUE,
                point + 1 < count ? filePositions[point + 1] : Long.MAX_VALUE);
    }

    /** Returns the log indexes and positions of the points, without the additional ones, and the breaks. */
    synchronized long[][] copyArrays() {
        long[] indexes = new long[count];
        long[] positions = new long[count];
        int kept = 0;
        for (int i = 0; i < count; i++) {
            if (kept == 0
                    || filePositions[i] - positions[kept - 1] >= INTERVAL_BYTES
                    || Arrays.binarySearch(nonContiguousEntryIndexes, entryIndexes[i]) >= 0) {
                indexes[kept] = entryIndexes[i];
                positions[kept++] = filePositions[i];
            }
        }
        return new long[][] {
            Arrays.copyOf(indexes, kept), Arrays.copyOf(positions, kept), nonContiguousEntryIndexes.clone()
        };
    }

    /**
     * Decodes a sparse index as {@link SegmentIndexFile} wrote it. First come {@code points} pairs of log index and
     * file position. Then come a count and the log indexes of the breaks. A break is an entry that does not directly
     * follow its predecessor in the file.
     */
    static SegmentIndex read(ByteBuffer in, int points) {
        SegmentIndex result = new SegmentIndex();
        for (int i = 0; i < points; i++) {
            result.add(in.getLong(), in.getLong());
        }
        long[] breaks = new long[in.getInt()];
        for (int i = 0; i < breaks.length; i++) {
            breaks[i] = in.getLong();
        }
        synchronized (result) {
            result.nonContiguousEntryIndexes = breaks;
        }
        return result;
    }
}
