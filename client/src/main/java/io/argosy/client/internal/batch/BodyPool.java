package io.argosy.client.internal.batch;

import io.argosy.client.internal.send.Departures;
import java.util.ArrayDeque;
import java.util.Deque;

/** Arrays that hold the bodies of batches, to be used again. Guarded by the lock of {@link Departures}. */
final class BodyPool {

    private static final int KEPT_MAX = 16;
    private static final int FRESH_BYTES = 4 << 10;

    /** The maximum number of pooled arrays that never grew. With many queues, each response returns hundreds. */
    private static final int SMALL_KEPT_MAX = 2048;

    private final int keptBytesMax;
    private final Deque<byte[]> free = new ArrayDeque<>();

    /** @param batchBytesMax arrays that became much longer for one large message are not kept */
    BodyPool(int batchBytesMax) {
        this.keptBytesMax = 2 * batchBytesMax;
    }

    /** The array given back last, so that those few in use stay in the processor's cache. */
    byte[] take() {
        byte[] known = free.pollLast();
        return known == null ? new byte[FRESH_BYTES] : known;
    }

    /** Only for arrays that no other code can still read. */
    void giveBack(byte[] array) {
        int keptMax = array.length == FRESH_BYTES ? SMALL_KEPT_MAX : KEPT_MAX;
        if (free.size() < keptMax && array.length <= keptBytesMax) {
            free.addLast(array);
        }
    }
}
