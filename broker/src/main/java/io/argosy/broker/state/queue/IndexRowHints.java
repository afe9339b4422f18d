package io.argosy.broker.state.queue;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The first offset of the index row in which the last read of each queue ended. The next read usually begins there, and a lookup by key
 * is much cheaper than a backward seek. Queues can share a slot, so a caller must verify the row. Thread-safe.
 */
final class IndexRowHints {

    private static final int SLOTS = 4096;

    private final AtomicLongArray baseOffsets = new AtomicLongArray(SLOTS);

    long get(int topicId, int queueId) {
        return baseOffsets.getOpaque(slotOf(topicId, queueId));
    }

    void set(int topicId, int queueId, long baseOffset) {
        baseOffsets.setOpaque(slotOf(topicId, queueId), baseOffset);
    }

    private static int slotOf(int topicId, int queueId) {
        return Math.floorMod(topicId * 131 + queueId, SLOTS);
    }
}
