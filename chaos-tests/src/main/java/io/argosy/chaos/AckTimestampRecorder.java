package io.argosy.chaos;

import java.util.Arrays;

/** Records when sends were acknowledged, to measure the longest gap around a fault. Thread-safe. */
public final class AckTimestampRecorder {

    /**
     * The maximum number of array positions by which a recorded timestamp can be out of order. Several threads record
     * timestamps, so the array is only approximately sorted.
     */
    private static final int REORDER_DISTANCE_MAX = 10_000;

    private long[] ackTimesNanos = new long[1024];
    private int count;

    public synchronized void record(long nowNanos) {
        if (count == ackTimesNanos.length) {
            ackTimesNanos = Arrays.copyOf(ackTimesNanos, 2 * count);
        }
        ackTimesNanos[count++] = nowNanos;
    }

    public synchronized int count() {
        return count;
    }

    public synchronized long countSince(long fromNanos) {
        return Arrays.stream(ackTimesNanos, searchStartIndex(fromNanos), count)
                .filter(at -> at - fromNanos > 0)
                .count();
    }

    /** Returns the longest gap between consecutive acknowledgements that ends in (from, to], or 0 if there is none. */
    public synchronized long longestGapNanos(long fromNanos, long toNanos) {
        long[] sorted = Arrays.copyOfRange(ackTimesNanos, searchStartIndex(fromNanos), count);
        Arrays.sort(sorted);
        long longest = 0;
        for (int i = 1; i < sorted.length; i++) {
            long later = sorted[i];
            if (later - fromNanos > 0 && later - toNanos <= 0) {
                longest = Math.max(longest, later - sorted[i - 1]);
            }
        }
        return longest;
    }

    /** Returns an index before which all timestamps are at or before {@code fromNanos}. */
    private int searchStartIndex(long fromNanos) {
        int first = count;
        for (int earlier = 0; first > 0 && earlier < REORDER_DISTANCE_MAX; first--) {
            earlier = ackTimesNanos[first - 1] - fromNanos <= 0 ? earlier + 1 : 0;
        }
        return first;
    }
}
