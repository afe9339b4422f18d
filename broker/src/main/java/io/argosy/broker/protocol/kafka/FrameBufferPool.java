package io.argosy.broker.protocol.kafka;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;

/**
 * Reuses the arrays of large Produce requests, whose batches are copied into log entries (ADR 85). An array that is not
 * returned is left to the garbage collector, so only an early return is a fault. Thread-safe.
 */
final class FrameBufferPool {

    static final int BYTES_MIN = 64 << 10;
    static final int BYTES_MAX = 2 << 20;
    static final int FREE_ARRAYS_MAX = 4;

    /** Tests run with assertions, and thus notice a read after the return. */
    private static final boolean OVERWRITES_RETURNED_ARRAYS = FrameBufferPool.class.desiredAssertionStatus();

    /** The most recently returned array is first, because it is the likeliest to be in the processor's cache. */
    private final Deque<byte[]> freeArrays = new ArrayDeque<>();

    /** Returns an array of at most twice the size. It can hold another client's bytes, also beyond the size. */
    byte[] take(int sizeBytes) {
        if (sizeBytes < BYTES_MIN || sizeBytes > BYTES_MAX) {
            return new byte[sizeBytes];
        }
        synchronized (freeArrays) {
            for (Iterator<byte[]> all = freeArrays.iterator(); all.hasNext(); ) {
                byte[] array = all.next();
                if (array.length >= sizeBytes && array.length <= 2 * sizeBytes) {
                    all.remove();
                    return array;
                }
            }
        }
        // Rounding up lets the array serve requests that are slightly larger.
        return new byte[(sizeBytes + BYTES_MIN - 1) / BYTES_MIN * BYTES_MIN];
    }

    /** Takes back an array that nothing reads any more. */
    void recycle(byte[] array) {
        if (OVERWRITES_RETURNED_ARRAYS) {
            Arrays.fill(array, (byte) 0xa5);
        }
        if (array.length >= BYTES_MIN && array.length <= BYTES_MAX) {
            synchronized (freeArrays) {
                freeArrays.addFirst(array);
                if (freeArrays.size() > FREE_ARRAYS_MAX) {
                    freeArrays.removeLast();
                }
            }
        }
    }
}
