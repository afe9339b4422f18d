package io.argosy.chaos.history;

import io.argosy.chaos.history.MessageHistoryTable.Block;
import java.util.EnumSet;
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

    /** The topics whose emptied queues have lost enough offsets to explain all newer missing messages, as of the last count. */
    private final Set<ChaosTopic> explainedTopics = EnumSet.noneOf(ChaosTopic.class);

    /** The accounts of one topic. A message is unplaced if its producer was told no offset. */
    private static final class Balance {
        /** The deleted offsets of all queues that belong to no known message. */
        long freeOffsets;

        long freeOffsetsInEmptiedQueues;

        /** The unplaced messages that are missing, although they were sent after the last one that another queue has lost. */
        long newerMissingMessages;
    }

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

    /**
     * An emptied queue bounds the number of its messages, but not their send times. Each deleted offset therefore explains one missing
     * message. Call it before a series of calls of {@link #mayBeTrimmed}.
     */
    void countDeletedOffsets(MessageHistoryTable table) {
        explainedTopics.clear();
        for (ChaosTopic topic : ChaosTopic.values()) {
            if (queueKeysOf(topic).anyMatch(emptiedQueueKeys::contains)) {
                Balance balance = balanceOf(topic, table);
                if (balance.newerMissingMessages <= Math.min(balance.freeOffsets, balance.freeOffsetsInEmptiedQueues)) {
                    explainedTopics.add(topic);
                }
            }
        }
    }

    private Balance balanceOf(ChaosTopic topic, MessageHistoryTable table) {
        var balance = new Balance();
        queueKeysOf(topic).forEach(key -> addFreeOffsets(balance, key, firstOffset(key)));
        table.forEach((first, block) -> {
            for (int i = 0; i < MessageHistoryTable.BLOCK_SIZE; i++) {
                if (block.isSent(i) && block.kind(i).topic() == topic && block.kind(i) != ChaosMessageKind.PASSING) {
                    addMessage(balance, block, i);
                }
            }
        });
        return balance;
    }

    private void addMessage(Balance balance, Block block, int i) {
        if (block.queueKeys[i] != 0) {
            if (isBelowFirstOffset(block, i)) {
                addFreeOffsets(balance, block.queueKeys[i] - 1, -1);
            }
        } else if (block.storedCopyCounts[i] == 0 && block.mustBeDelivered(i) && !block.isUncommitted(i)) {
            if (block.sendStartTimes[i] > latestTrimmedSendTimeMillis) {
                balance.newerMissingMessages++;
            } else if (block.kind(i).isEnqueuedImmediately()) {
                balance.freeOffsets--;
            }
        }
    }

    private void addFreeOffsets(Balance balance, int queueKey, long count) {
        balance.freeOffsets += count;
        if (emptiedQueueKeys.contains(queueKey)) {
            balance.freeOffsetsInEmptiedQueues += count;
        }
    }

    /** Returns whether retention may have deleted the message. */
    boolean mayBeTrimmed(Block block, int i) {
        if (firstOffsets.isEmpty()) {
            return false;
        }
        return block.queueKeys[i] == 0
                ? block.sendStartTimes[i] <= latestTrimmedSendTimeMillis
                        || (block.isSent(i)
                                && explainedTopics.contains(block.kind(i).topic()))
                : isBelowFirstOffset(block, i);
    }

    private boolean isBelowFirstOffset(Block block, int i) {
        return block.offsets[i] < firstOffset(block.queueKeys[i] - 1);
    }

    private static IntStream queueKeysOf(ChaosTopic topic) {
        return IntStream.range(0, topic.queues()).map(topic::queueKey);
    }
}
