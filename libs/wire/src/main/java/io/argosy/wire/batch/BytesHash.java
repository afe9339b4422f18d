package io.argosy.wire.batch;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Computes 64-bit hashes of byte ranges. The hashes are stored in the log and in queue indexes, so the function must
 * never change. The input is consumed as big-endian 8-byte words, each scrambled with a full-avalanche mixing function,
 * and its length is mixed in last.
 */
public final class BytesHash {

    /**
     * This seed and the next one produce the high and low halves of a 128-bit hash. Their values are digits of pi and
     * of e.
     */
    public static final long SEED_HIGH = 0x243f6a8885a308d3L;

    public static final long SEED_LOW = 0xb7e151628aed2a6aL;

    private BytesHash() {}

    /** Hashes a range of a big-endian buffer without changing the buffer's position or limit. */
    public static long hash(ByteBuffer bytes, int position, int length, long seed) {
        if (bytes.order() != ByteOrder.BIG_ENDIAN) {
            throw new IllegalArgumentException("byte order " + bytes.order());
        }
        long h = seed;
        int at = position;
        int end = position + length;
        for (; at + 8 <= end; at += 8) {
            h = mix(h ^ bytes.getLong(at));
        }
        long tail = 0;
        for (; at < end; at++) {
            tail = (tail << 8) | (bytes.get(at) & 0xff);
        }
        return mix(mix(h ^ tail) ^ length);
    }

    public static long hash(String text, long seed) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return hash(ByteBuffer.wrap(bytes), 0, bytes.length, seed);
    }

    /** Scrambles a 64-bit value reversibly, so that flipping any input bit flips about half of the output bits. */
    public static long mix(long x) {
        long z = x + 0x9e3779b97f4a7c15L;
        z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }

    /**
     * Returns the 32-bit hash of a message tag, as stored in the queue index. The result is 0 only for an empty tag.
     * Different tags can have the same hash.
     */
    public static int ofTag(ByteBuffer bytes, int position, int length) {
        return length == 0 ? 0 : foldToNonZero(hash(bytes, position, length, SEED_HIGH));
    }

    /** Returns the same hash as {@link #ofTag(ByteBuffer, int, int)} for a tag given as a string. */
    public static int ofTag(String tag) {
        return tag.isEmpty() ? 0 : foldToNonZero(hash(tag, SEED_HIGH));
    }

    private static int foldToNonZero(long hash) {
        int folded = (int) (hash ^ (hash >>> 32));
        return folded == 0 ? 1 : folded;
    }
}
