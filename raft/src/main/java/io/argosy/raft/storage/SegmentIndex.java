package io.argosy.raft.storage;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * A sparse index from log index to file position in one segment. It has a <em>point</em>, the position of one entry or
 * record header, about every {@link #INTERVAL_BYTES}. A reader scans forward from a point, but only up to the next
 * <em>break</em>. A break is a log index whose entry does not directly follow the previous entry in the file, because
 * of a truncation or corruption.
 *
 * <p>The methods are synchronized. The writer adds a point only every few hundred entries, so a queue would not be
 * cheaper.
 */
final class SegmentIndex {

    static final int INTERVAL_BYTES = 32 << 10;

    private long[] indexes = new long[16];
    private long[] positions = new long[16];
    private int count;
    private long[] discontinuities = new long[0];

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
        if (count > 0 && indexes[count - 1] == index) {
            positions[count - 1] = position;
            return;
        }
        if (count == indexes.length) {
            indexes = Arrays.copyOf(indexes, count * 2);
            positions = Arrays.copyOf(positions, count * 2);
        }
        indexes[count] = index;
        positions[count++] = position;
    }

    /** Adds the position unless the last indexed one is less than {@link #INTERVAL_BYTES} away. */
    synchronized void maybeAdd(long index, long position) {
        if (count == 0 || position - positions[count - 1] >= INTERVAL_BYTES) {
            add(index, position);
        }
    }

    /**
     * Records the file position of an entry that does not directly follow the previous entry, because of a truncation
     * or corruption. Readers cannot find such an entry by scanning forward.
     */
    synchronized void addDiscontinuity(long index, long position) {
        if (discontinuities.length == 0 || discontinuities[discontinuities.length - 1] < index) {
            discontinuities = Arrays.copyOf(discontinuities, discontinuities.length + 1);
            discontinuities[discontinuities.length - 1] = index;
        }
        add(index, position);
    }

    /** Removes the positions from the log index on. The next entry will be written at {@code nextPosition}. */
    synchronized void truncateFrom(long index, long nextPosition) {
        while (count > 0 && indexes[count - 1] >= index) {
            count--;
        }
        int left = discontinuities.length;
        while (left > 0 && discontinuities[left - 1] >= index) {
            left--;
        }
        discontinuities = Arrays.copyOf(discontinuities, left);
        addDiscontinuity(index, nextPosition);
    }

    /**
     * Updates this sparse index after a new scan of the segment file has found corruption. A reader normally finds an
     * entry by reading forward from an indexed position, but cannot read across corrupt or truncated data. This method
     * therefore copies from the scan the position of the first entry after each such gap.
     */
    void mergeDiscontinuities(SegmentIndex scanned) {
        long[][] found = scanned.copy();
        for (long index : found[2]) {
            int at = Arrays.binarySearch(found[0], index);
            mergeDiscontinuities(index, found[1][at]);
        }
    }

    private synchronized void mergeDiscontinuities(long index, long position) {
        int at = Arrays.binarySearch(discontinuities, index);
        if (at < 0) {
            long[] more = Arrays.copyOf(discontinuities, discontinuities.length + 1);
            System.arraycopy(discontinuities, -at - 1, more, -at, discontinuities.length + at + 1);
            more[-at - 1] = index;
            discontinuities = more;
        }
        int point = Arrays.binarySearch(indexes, 0, count, index);
        if (point >= 0) {
            positions[point] = position;
            return;
        }
        add(index, position);
        for (int i = count - 1; i > -point - 1; i--) {
            indexes[i] = indexes[i - 1];
            positions[i] = positions[i - 1];
        }
        indexes[-point - 1] = index;
        positions[-point - 1] = position;
    }

    synchronized ReadPosition locate(long index) {
        int at = Arrays.binarySearch(indexes, 0, count, index);
        int point = at >= 0 ? at : -at - 2;
        int next = Arrays.binarySearch(discontinuities, index);
        int end = next >= 0 ? next + 1 : -next - 1;
        return new ReadPosition(
                indexes[point],
                positions[point],
                end < discontinuities.length ? discontinuities[end] : Long.MAX_VALUE,
                point + 1 < count ? indexes[point + 1] : Long.MAX_VALUE,
                point + 1 < count ? positions[point + 1] : Long.MAX_VALUE);
    }

    synchronized long[][] copy() {
        return new long[][] {Arrays.copyOf(indexes, count), Arrays.copyOf(positions, count), discontinuities.clone()};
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
            result.discontinuities = breaks;
        }
        return result;
    }
}
