package io.argosy.broker.log.search;

import java.nio.ByteBuffer;
import java.util.OptionalLong;

/**
 * Records when this replica saw log entries committed, as samples of log index and time. When the sample buffer is
 * full, every second sample is dropped. Thread-safe.
 */
final class LogIndexCommitTimes {

    private static final int SAMPLES_MAX = 1024;

    /** The value that stands for an unknown commit time in serialized samples. */
    private static final long UNKNOWN = 0;

    private final long[] indexes = new long[SAMPLES_MAX];
    private final long[] times = new long[SAMPLES_MAX];
    private int count;
    private long timesUnknownUpToIndex;

    synchronized void markUnknownUpTo(long index) {
        timesUnknownUpToIndex = Math.max(timesUnknownUpToIndex, index);
    }

    /** Records that all entries up to the index were committed by that time. Neither value may decrease. */
    synchronized void add(long index, long millis) {
        if (count == SAMPLES_MAX) {
            for (int i = 1; i < SAMPLES_MAX; i += 2) {
                indexes[i / 2] = indexes[i];
                times[i / 2] = times[i];
            }
            count = SAMPLES_MAX / 2;
        }
        indexes[count] = index;
        times[count] = millis;
        count++;
    }

    /** Returns the earliest recorded time by which the entry was known to be committed, if any. */
    synchronized OptionalLong commitTimeOf(long index) {
        for (int i = 0; index > timesUnknownUpToIndex && i < count; i++) {
            if (indexes[i] >= index) {
                return OptionalLong.of(times[i]);
            }
        }
        return OptionalLong.empty();
    }

    synchronized void removeUpTo(long upToIndex) {
        markUnknownUpTo(upToIndex);
        int kept = 0;
        for (int i = 0; i < count; i++) {
            if (indexes[i] > upToIndex) {
                indexes[kept] = indexes[i];
                times[kept++] = times[i];
            }
        }
        count = kept;
    }

    /** Serializes the (log index, commit time) samples that cover the entries in [fromIndex, toIndex]. */
    synchronized ByteBuffer encode(long fromIndex, long toIndex) {
        ByteBuffer bytes = ByteBuffer.allocate(16 * (count + 1));
        boolean last = false;
        if (timesUnknownUpToIndex >= fromIndex) {
            bytes.putLong(timesUnknownUpToIndex).putLong(UNKNOWN);
            last = timesUnknownUpToIndex >= toIndex;
        }
        for (int i = 0; i < count && !last; i++) {
            if (indexes[i] >= fromIndex && indexes[i] > timesUnknownUpToIndex) {
                bytes.putLong(indexes[i]).putLong(times[i]);
                last = indexes[i] >= toIndex;
            }
        }
        return bytes.flip();
    }

    /** Looks up a commit time in the output of {@link #encode}, from the buffer's position to its limit. */
    static OptionalLong findInSerialized(ByteBuffer bytes, long index) {
        for (int at = bytes.position(); at + 16 <= bytes.limit(); at += 16) {
            if (bytes.getLong(at) >= index) {
                long millis = bytes.getLong(at + 8);
                return millis == UNKNOWN ? OptionalLong.empty() : OptionalLong.of(millis);
            }
        }
        return OptionalLong.empty();
    }
}
