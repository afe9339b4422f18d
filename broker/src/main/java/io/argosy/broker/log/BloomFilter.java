package io.argosy.broker.log;

import io.argosy.wire.batch.BytesHash;
import java.nio.ByteBuffer;

/** A Bloom filter of 64-bit hashes, with a false positive rate of one in several hundred. History files store its bits. */
public final class BloomFilter {

    private static final int BITS_PER_ELEMENT = 12;
    private static final int HASH_FUNCTION_COUNT = 8;

    private BloomFilter() {}

    /** Builds a filter from the first {@code count} hashes in {@code marks}, which may contain duplicates. */
    public static ByteBuffer of(long[] marks, int count) {
        ByteBuffer bits = ByteBuffer.allocate(Math.max(8, (count * BITS_PER_ELEMENT + 7) / 8));
        long size = bits.capacity() * 8L;
        for (int i = 0; i < count; i++) {
            long step = BytesHash.mix(marks[i]) | 1;
            for (int probe = 0; probe < HASH_FUNCTION_COUNT; probe++) {
                long bit = Long.remainderUnsigned(marks[i] + probe * step, size);
                int at = (int) (bit >>> 3);
                bits.put(at, (byte) (bits.get(at) | 1 << (bit & 7)));
            }
        }
        return bits;
    }

    public static ByteBuffer matchAll() {
        return ByteBuffer.allocate(8).putLong(0, -1);
    }

    /** {@code bits} holds a filter built by {@link #of}, from its position to its limit. */
    public static boolean mightContain(ByteBuffer bits, long hash) {
        long size = bits.remaining() * 8L;
        long step = BytesHash.mix(hash) | 1;
        for (int probe = 0; probe < HASH_FUNCTION_COUNT; probe++) {
            long bit = Long.remainderUnsigned(hash + probe * step, size);
            if ((bits.get(bits.position() + (int) (bit >>> 3)) & 1 << (bit & 7)) == 0) {
                return false;
            }
        }
        return true;
    }
}
