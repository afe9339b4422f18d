package io.argosy.client.internal.batch;

import io.argosy.client.internal.send.InFlightLimiter;
import java.util.ArrayDeque;
import java.util.Deque;

/** A pool of the arrays that hold the message bodies of batches. Guarded by the lock of {@link InFlightLimiter}. */
final class BodyBufferPool {

    private static final int KEPT_MAX = 16;
    private static final int FRESH_BYTES = 4 << 10;

    /** The maximum number of pooled arrays that never grew. With many queues, each response returns hundreds. */
    private static final int SMALL_KEPT_MAX = 2048;

    private final int keptBytesMax;
    private final Deque<byte[]> free = new ArrayDeque<>();

    /** Creates an empty pool. Arrays that grew beyond twice the batch size for a large message are not pooled. */
    BodyBufferPool(int batchBytesMax) {
        this.keptBytesMax = 2 * batchBytesMax;
    }

    /** Returns the most recently released array, so that the few arrays in use stay in the CPU cache. */
    byte[] take() {
        byte[] known = free.pollLast();
        return known == null ? new byte[FRESH_BYTES] : known;
    }

    /** Returns an array to the pool. No other code may still read it. */
    void giveBack(byte[] array) {
        int keptMax = array.length == FRESH_BYTES ? SMALL_KEPT_MAX : KEPT_MAX;
        if (free.size() < keptMax && array.length <= keptBytesMax) {
            free.addLast(array);
        }
    }
}
