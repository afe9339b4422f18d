package io.argosy.broker.state.queue;

/**
 * A listener for new messages in a queue. It is called once per queue for each batch of applied log entries, after the
 * messages become readable. It runs on the applier thread and must not block.
 */
@FunctionalInterface
public interface QueueAppendListener {

    /**
     * Reports that a queue has new messages, or that one of its transactions has ended.
     *
     * @param stableOffset see {@link QueueOffsetRanges#stableOffset}
     */
    void onAppended(int topicId, int queueId, long stableOffset);
}
