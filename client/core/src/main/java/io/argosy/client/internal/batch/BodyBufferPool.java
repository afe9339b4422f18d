package io.argosy.client.internal.batch;

import io.argosy.client.internal.send.InFlightLimiter;
import java.util.ArrayDeque;
import java.util.Deque;

/** A pool of the arrays that hold the message bodies of batches. Guarded by the lock of {@link InFlightLimiter}. */
final class BodyBufferPool {

    private static final int POOLED_BUFFERS_MAX = 16;
    private static final int INITIAL_BYTES = 4 << 10;

    /**
     * The pool size up to which small arrays are kept for reuse. An array is small if it never grew beyond its initial
     * size. The limit is high because, with many queues, one broker response frees hundreds of small arrays.
     */
    private static final int POOLED_SMALL_BUFFERS_MAX = 2048;

    private final int pooledBytesMax;
    private final Deque<byte[]> freeBuffers = new ArrayDeque<>();

    /**
     * Creates an empty pool. The pool will not keep arrays larger than twice {@code batchBytesMax}, which only very
     * large messages need.
     */
    BodyBufferPool(int batchBytesMax) {
        this.pooledBytesMax = 2 * batchBytesMax;
    }

    /**
     * Returns a pooled array, or a new one if the pool is empty. The most recently returned array is reused first, so
     * that the few arrays in use stay in the CPU cache.
     */
    byte[] acquire() {
        byte[] known = freeBuffers.pollLast();
        return known == null ? new byte[INITIAL_BYTES] : known;
    }

    /** Returns an array to the pool. No other code may still read it. */
    void release(byte[] array) {
        int keptMax = array.length == INITIAL_BYTES ? POOLED_SMALL_BUFFERS_MAX : POOLED_BUFFERS_MAX;
        if (freeBuffers.size() < keptMax && array.length <= pooledBytesMax) {
            freeBuffers.addLast(array);
        }
    }
}
