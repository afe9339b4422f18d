package io.argosy.broker.state.records;

import io.argosy.broker.state.records.InvalidBatchException.Problem;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** The output of a decompression. It grows with the bytes that are produced, never with a size that the input declares. */
public final class DecompressionBuffer {
    private static final byte[] EMPTY = {};

    private int bytesMax;
    private byte[] array = EMPTY;
    private int size;

    /** Creates a buffer that one thread reuses for several batches. */
    public DecompressionBuffer() {}

    DecompressionBuffer(int bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Discards the content, and keeps the memory for the next batch. */
    void reset(int newBytesMax) {
        bytesMax = newBytesMax;
        size = 0;
    }

    int size() {
        return size;
    }

    /** Returns the array, with at least the given number of free bytes after {@link #size}. */
    byte[] reserve(int bytes) {
        if (array.length - size < bytes) {
            array = Arrays.copyOf(array, Math.max(size + bytes, Math.min(bytesMax + 2 * bytes, 2 * array.length)));
        }
        return array;
    }

    /** Reserves the first memory for the given amount of compressed input. */
    void reserveFor(int compressedBytes) {
        reserve(Math.min(bytesMax, 3 * compressedBytes));
    }

    /** Returns how many bytes a stream may write now. That includes the first byte beyond the limit. */
    int writableBytes() {
        return Math.min(array.length, bytesMax + 1) - size;
    }

    /** Counts bytes that were written to the array. */
    void advance(int bytes) {
        size += bytes;
        if (size > bytesMax) {
            throw new InvalidBatchException(
                    Problem.TOO_LARGE, "the batch has more than " + bytesMax + " bytes after decompression");
        }
    }

    /** Appends the next bytes of the source. */
    void put(ByteBuffer source, int bytes) {
        InvalidBatchException.require(
                bytes >= 0 && bytes <= source.remaining(), "the compressed records are truncated");
        source.get(reserve(bytes), size, bytes);
        advance(bytes);
    }

    ByteBuffer content() {
        return ByteBuffer.wrap(array, 0, size);
    }
}
