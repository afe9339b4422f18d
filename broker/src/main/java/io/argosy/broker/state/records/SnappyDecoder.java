package io.argosy.broker.state.records;

import static io.argosy.broker.state.records.InvalidBatchException.require;
import static io.argosy.broker.state.records.RecordCodec.take;

import java.nio.ByteBuffer;

/**
 * Decodes Snappy data. librdkafka and most other clients send one raw block. The Java client and kafka-python use the
 * framing of the xerial library: a header, and then blocks that each begin with their big-endian length.
 */
final class SnappyDecoder {
    /** The bytes 0x82, "SNAPPY" and 0. */
    private static final long XERIAL_MAGIC = 0x00595050414e5382L;

    private static final int XERIAL_HEADER_BYTES = 16;

    /** A literal's tag holds its length up to this value, and above it the number of length bytes. */
    private static final int SHORT_LITERAL_BYTES_MAX = 60;

    private SnappyDecoder() {}

    /** @param source little endian */
    static void decode(ByteBuffer source, DecompressionBuffer target) {
        if (source.remaining() < XERIAL_HEADER_BYTES || source.getLong(0) != XERIAL_MAGIC) {
            decodeBlock(source, target);
            return;
        }
        int version = Integer.reverseBytes(take(source, XERIAL_HEADER_BYTES).getInt(Long.BYTES));
        require(version > 0, "the Snappy framing has an invalid version");
        while (source.hasRemaining()) {
            decodeBlock(take(source, Integer.reverseBytes(source.getInt())), target);
        }
    }

    private static void decodeBlock(ByteBuffer block, DecompressionBuffer target) {
        long declaredBytes = readVarint(block);
        int start = target.size();
        while (block.hasRemaining()) {
            int tag = block.get() & 0xff;
            int length = (tag >> 2) + 1;
            switch (tag & 3) {
                case 0 -> target.put(block, literalBytes(block, length));
                case 1 -> repeat(target, start, (tag >> 5 << 8) | (block.get() & 0xff), ((tag >> 2) & 7) + 4);
                case 2 -> repeat(target, start, block.getChar(), length);
                default -> repeat(target, start, block.getInt(), length);
            }
        }
        require(target.size() - start == declaredBytes, "a Snappy block does not have the size that it declares");
    }

    private static int literalBytes(ByteBuffer block, int lengthInTag) {
        if (lengthInTag <= SHORT_LITERAL_BYTES_MAX) {
            return lengthInTag;
        }
        long length = 1;
        for (int i = 0; i < lengthInTag - SHORT_LITERAL_BYTES_MAX; i++) {
            length += (block.get() & 0xffL) << (8 * i);
        }
        return (int) Math.min(length, Integer.MAX_VALUE);
    }

    /** Appends earlier output of the block again. A length above the distance repeats a pattern. */
    private static void repeat(DecompressionBuffer target, int blockStart, int distance, int length) {
        int end = target.size();
        require(distance > 0 && distance <= end - blockStart, "a Snappy block refers to bytes outside it");
        byte[] output = target.reserve(length);
        for (int copied = 0; copied < length; copied += distance + copied) {
            System.arraycopy(
                    output, end - distance, output, end + copied, Math.min(distance + copied, length - copied));
        }
        target.advance(length);
    }

    private static long readVarint(ByteBuffer block) {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            require(shift < Integer.SIZE, "a Snappy block declares an invalid size");
            byte next = block.get();
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return value;
            }
        }
    }
}
