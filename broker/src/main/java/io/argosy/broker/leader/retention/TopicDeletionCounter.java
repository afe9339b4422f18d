package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.ConsumerGroupViews;
import io.argosy.broker.state.queue.QueueOffsetRanges;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the messages that retention deletes from queues which no consumer group has started to read. Typical examples
 * are a dead-letter queue that was never redriven, and a topic whose consumers are not deployed yet. In all other
 * queues, each consumer group has its own count. Confined to one thread, which may block on the state store.
 */
final class TopicDeletionCounter {

    /** The minimum offsets of a topic's queues at the last update, and the topic's count up to then. */
    private static final class TopicCount {
        long[] minOffsets = new long[0];
        long messages;
    }

    private final ConsumerGroupViews groups;
    private final TopicCatalog topics;
    private final QueueOffsetRanges queues;
    private final Map<Integer, TopicCount> byTopicId = new HashMap<>();

    /** Whether the next update only records the offsets. */
    private boolean needsBaseline;

    /**
     * Creates the counter.
     *
     * @param deletedBefore whether messages were deleted before this process started. They are not counted, because a
     *     consumer group that no longer exists may have read them
     */
    TopicDeletionCounter(
            ConsumerGroupViews groups, TopicCatalog topics, QueueOffsetRanges queues, boolean deletedBefore) {
        this.groups = groups;
        this.topics = topics;
        this.queues = queues;
        this.needsBaseline = deletedBefore;
    }

    /** Adds the deletions since the last update, and returns all counts above zero, the largest first. */
    List<TopicLoss> update() {
        byTopicId.keySet().removeIf(topicId -> topics.stored(topicId).isEmpty());
        List<TopicLoss> losses = new ArrayList<>();
        for (TopicView topic : topics.all()) {
            TopicCount count = byTopicId.computeIfAbsent(topic.topicId(), id -> new TopicCount());
            update(topic, count);
            if (count.messages > 0) {
                losses.add(new TopicLoss(topic, count.messages));
            }
        }
        needsBaseline = false;
        losses.sort(Comparator.comparingLong(TopicLoss::messages).reversed());
        return List.copyOf(losses);
    }

    private void update(TopicView topic, TopicCount count) {
        BitSet started = new BitSet();
        groups.unread(topic.topicId()).forEach(offset -> started.set(offset.queueId()));
        if (count.minOffsets.length < topic.queueCount()) {
            count.minOffsets = Arrays.copyOf(count.minOffsets, topic.queueCount());
        }
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            long deleted = Math.max(0, queues.minOffset(topic.topicId(), queueId) - count.minOffsets[queueId]);
            count.minOffsets[queueId] += deleted;
            if (!needsBaseline && !started.get(queueId)) {
                count.messages += deleted;
            }
        }
    }
}
