package io.argosy.chaos.history;

import io.argosy.chaos.history.MessageHistoryTable.Block;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** Tracks which messages retention may have deleted, so that the checker does not report them as lost. */
final class RetentionTrimTracker {

    /** The upper bound on the duration of a send. */
    private static final int SEND_DURATION_MILLIS_MAX = 300_000;

    /** The first retained offset of each queue that was trimmed. */
    private final Map<Integer, Long> firstOffsets = new HashMap<>();
    /** The trimmed queues in which no message was found. A cut can delete all messages of a queue once they are read. */
    private final Set<Integer> emptiedQueueKeys = new HashSet<>();
    /** Retention has deleted no message that was sent after this time, except in emptied queues. */
    private int latestTrimmedSendTimeMillis;

    void recordFirstOffset(int place, long offset) {
        if (offset > 0) {
            firstOffsets.put(place, offset);
            emptiedQueueKeys.add(place);
        }
    }

    /**
     * Records a message that the test found when it read all queues at the end. If it is the oldest message that
     * retention has left in its queue, it gives an upper bound on the send times of the deleted messages.
     */
    void onFoundInQueue(int place, long offset, Block block, int i) {
        emptiedQueueKeys.remove(place);
        if (firstOffsets.getOrDefault(place, -1L) == offset) {
            int there = block.sendEndTimes[i] != 0
                    ? block.sendEndTimes[i]
                    : block.sendStartTimes[i] + SEND_DURATION_MILLIS_MAX;
            latestTrimmedSendTimeMillis = Math.max(latestTrimmedSendTimeMillis, there);
        }
    }

    /** Returns the first retained offset of a queue. */
    long firstOffset(int place) {
        return firstOffsets.getOrDefault(place, 0L);
    }

    /** Returns whether retention may have deleted the message. */
    boolean mayBeTrimmed(Block block, int i) {
        if (firstOffsets.isEmpty()) {
            return false;
        }
        return block.queueKeys[i] == 0
                ? block.sendStartTimes[i] <= latestTrimmedSendTimeMillis
                        || (block.isSent(i) && hasEmptiedQueue(block.kind(i).topic()))
                : block.offsets[i] < firstOffset(block.queueKeys[i] - 1);
    }

    private boolean hasEmptiedQueue(ChaosTopic topic) {
        return IntStream.range(0, topic.queues()).map(topic::queueKey).anyMatch(emptiedQueueKeys::contains);
    }
}
