package io.argosy.broker.state.queue;

import io.argosy.broker.state.topic.TopicView;

/**
 * Provides the current range of readable offsets of each queue. Any thread may call it, and a call may read the store.
 */
public interface QueueOffsetRanges {

    /** Returns the lowest readable offset: {@link #maxOffset} for an empty queue, and 0 for an unknown queue. */
    long minOffset(int topicId, int queueId);

    /**
     * Returns where readers by offset begin: the {@link #minOffset}, or the offset after the last acknowledged message that a full storage
     * has replaced by a gap. Only the consumer groups that lease messages read those before it.
     */
    default long contiguousStart(int topicId, int queueId) {
        return minOffset(topicId, queueId);
    }

    /** Returns whether a {@link #contiguousStart} of the topic can differ from its {@link #minOffset}. Does not block. */
    default boolean hadAcknowledgedGaps(int topicId) {
        return false;
    }

    /** Returns the offset after the last readable message; 0 for an unknown queue. */
    long maxOffset(int topicId, int queueId);

    /** Returns the offset below which no Kafka transaction is open: the {@link #readableEnd} of most readers. */
    default long stableOffset(int topicId, int queueId) {
        return maxOffset(topicId, queueId);
    }

    /**
     * Returns whether a reader at a deleted offset may continue at the {@link #minOffset} that it has read before this call, because all
     * messages in between were cut for space and counted as a loss. Does not block.
     */
    default boolean isCountedCutFrom(int topicId, int queueId, long offset) {
        return false;
    }

    /** Returns the offset at which the fetches, waits and lookups of a reader end. */
    default long readableEnd(int topicId, int queueId, IsolationLevel isolation) {
        return isolation == IsolationLevel.READ_COMMITTED
                ? stableOffset(topicId, queueId)
                : maxOffset(topicId, queueId);
    }

    /** Like {@link #maxOffset}, but includes the entries of the batch that is being applied. Applier thread only. */
    default long nextOffset(TopicView topic, int queueId) {
        return maxOffset(topic.topicId(), queueId);
    }
}
