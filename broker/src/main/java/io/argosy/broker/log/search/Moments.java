package io.argosy.broker.log.search;

import java.nio.ByteBuffer;
import java.util.OptionalLong;

/**
 * By when entries of the log were known to be committed: pairs of log index and time. After too many every second one
 * is dropped. Thread-safe.
 */
final class Moments {

    private static final int MAX = 1024;

    /** Stands where a time would. */
    private static final long UNKNOWN = 0;

    private final long[] indexes = new long[MAX];
    private final long[] times = new long[MAX];
    private int count;
    /** Of entries up to there no time is known. */
    private long unknownUpTo;

    /** When the entries up to the index were committed is not known. */
    synchronized void begin(long index) {
        unknownUpTo = Math.max(unknownUpTo, index);
    }

    /** All entries up to the index were committed by then; indexes and times only rise. */
    synchronized void add(long index, long millis) {
        if (count == MAX) {
            for (int i = 1; i < MAX; i += 2) {
                indexes[i / 2] = indexes[i];
                times[i / 2] = times[i];
            }
            count = MAX / 2;
        }
        indexes[count] = index;
        times[count] = millis;
        count++;
    }

    /** The earliest time that proves it; empty if none does. */
    synchronized OptionalLong of(long index) {
        for (int i = 0; index > unknownUpTo && i < count; i++) {
            if (indexes[i] >= index) {
                return OptionalLong.of(times[i]);
            }
        }
        return OptionalLong.empty();
    }

    /** What tells of entries up to the index only is needed no longer. */
    synchronized void forget(long upToIndex) {
        begin(upToIndex);
        int kept = 0;
        for (int i = 0; i < count; i++) {
            if (indexes[i] > upToIndex) {
                indexes[kept] = indexes[i];
                times[kept++] = times[i];
            }
        }
        count = kept;
    }

    /** What tells of these entries. */
    synchronized ByteBuffer encode(long fromIndex, long toIndex) {
        ByteBuffer bytes = ByteBuffer.allocate(16 * (count + 1));
        boolean last = false;
        if (unknownUpTo >= fromIndex) {
            bytes.putLong(unknownUpTo).putLong(UNKNOWN);
            last = unknownUpTo >= toIndex;
        }
        for (int i = 0; i < count && !last; i++) {
            if (indexes[i] >= fromIndex && indexes[i] > unknownUpTo) {
                bytes.putLong(indexes[i]).putLong(times[i]);
                last = indexes[i] >= toIndex;
            }
        }
        return bytes.flip();
    }

    /** @param bytes position to limit, as {@link #encode} made them */
    static OptionalLong in(ByteBuffer bytes, long index) {
        for (int at = bytes.position(); at + 16 <= bytes.limit(); at += 16) {
            if (bytes.getLong(at) >= index) {
                long millis = bytes.getLong(at + 8);
                return millis == UNKNOWN ? OptionalLong.empty() : OptionalLong.of(millis);
            }
        }
        return OptionalLong.empty();
    }
}
