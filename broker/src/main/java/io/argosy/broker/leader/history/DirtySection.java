package io.argosy.broker.leader.history;

import io.argosy.broker.state.queue.MessagePosition;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;

/**
 * The messages of a topic that no pass has mapped yet, and that are older than its minimum compaction lag and its open transactions.
 *
 * @param firstOffsets where the section begins, by queue ID
 * @param endIndex the log index at which the section ends
 * @param endBytes the total size that all messages up to {@code endIndex} had in the log
 * @param oldestMillis the store time of its oldest message; {@link Long#MAX_VALUE} if it has none
 */
@SuppressWarnings("ArrayRecordComponent") // The array is never changed or compared.
record DirtySection(long[] firstOffsets, long offsetCount, long endIndex, long endBytes, long oldestMillis) {

    /** Searches every queue, and may block on the disk. */
    static DirtySection find(QueueIndex queues, TopicView topic, long appliedIndex, long nowMillis) {
        int topicId = topic.topicId();
        long cleanIndex = queues.history().manifest().compactionOf(topicId).cleanIndex();
        long minLagMillis = topic.compaction().minLag().toMillis();
        long endIndex = appliedIndex;
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            if (minLagMillis == 0
                    && queues.transactions().oldestOpen(topicId, queueId).isEmpty()) {
                continue;
            }
            long stable = queues.stableOffset(topicId, queueId);
            long tooYoung = minLagMillis == 0
                    ? stable
                    : Math.min(stable, queues.offsetAt(topicId, queueId, nowMillis - minLagMillis + 1));
            endIndex = Math.min(
                    endIndex,
                    queues.firstMessageAtOrAfter(topicId, queueId, tooYoung)
                            .map(first -> first.logIndex() - 1)
                            .orElse(endIndex));
        }
        endIndex = Math.max(endIndex, cleanIndex);
        long[] firstOffsets = new long[topic.queueCount()];
        long offsetCount = 0;
        long endBytes = 0;
        long oldestMillis = Long.MAX_VALUE;
        for (int queueId = 0; queueId < firstOffsets.length; queueId++) {
            long queueBytes = queues.cumulativeQueueBytes(topicId, queueId); // Read first, so it omits later messages.
            long first = queues.firstOffsetFromLogIndex(topicId, queueId, cleanIndex + 1);
            long end = queues.firstOffsetFromLogIndex(topicId, queueId, endIndex + 1);
            firstOffsets[queueId] = first;
            endBytes += queues.firstMessageAtOrAfter(topicId, queueId, end)
                    .map(MessagePosition::queueBytesBefore)
                    .orElse(queueBytes);
            if (first < end) {
                offsetCount += end - first;
                oldestMillis = Math.min(
                        oldestMillis,
                        queues.storeTimeMillisAt(topicId, queueId, first).orElse(nowMillis));
            }
        }
        return new DirtySection(firstOffsets, offsetCount, endIndex, endBytes, oldestMillis);
    }
}
