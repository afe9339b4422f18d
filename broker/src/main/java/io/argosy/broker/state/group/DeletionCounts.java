package io.argosy.broker.state.group;

import io.argosy.broker.state.group.ConsumerProgressStore.StoredQueue;
import io.argosy.broker.state.queue.QueueOffsetRanges;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Counts the messages that retention deleted unread, per consumer group and queue. A topic has a count of its own for the
 * time in which no consumer group reads it, or one reads it only in another broker group, and a dead-letter queue for the time before its first redrive.
 *
 * <p>A trim does not touch the counts. A count is a stored number for the offsets below a stored offset, plus the unread
 * messages between that offset and the queue's minimum offset. The second part is added to the first just before a change
 * of the progress would alter it. A truncation is no loss: it moves the stored offset past its messages. A deletion that includes
 * gaps or aborted records is counted at once, without them.
 *
 * <p>From feature level 17 on, a count is stored in {@link Family#META} under {@code deleted-unread}, group id (4 bytes,
 * 0 for the topic), topic id (4) and queue id (4). The value is the offset (8) and the number (8). Below that level, the
 * counts are kept only in memory. From level 22 on, the time of the last loss (8) is stored under {@code loss-time}, group id
 * and topic id.
 *
 * <p>The lock of the {@link ConsumerGroupTable} guards this object.
 */
public final class DeletionCounts {

    static final int NO_GROUP = 0;

    /** The progress in a queue of which nothing was read. It is never modified. */
    private static final QueueProgress EMPTY_PROGRESS = new QueueProgress();

    private record Count(long countedUpToOffset, long messages) {
        static final Count NONE = new Count(0, 0);
    }

    private record GroupTopic(int groupId, int topicId) {}

    private final TopicTable topics;
    private final QueueOffsetRanges offsets;
    private final BooleanSupplier replicated;
    private final Map<GroupTopic, Map<Integer, Count>> counts = new HashMap<>();
    private final Map<GroupTopic, Long> lossMillis = new HashMap<>();
    private final StoreWriteBuffer writes = new StoreWriteBuffer(Family.META);

    private final Map<Integer, Set<String>> groupsByTopicId = new HashMap<>();

    /** @param replicated whether the feature level allows the counts to be stored, as of the entry being applied */
    public DeletionCounts(TopicTable topics, QueueOffsetRanges offsets, BooleanSupplier replicated) {
        this.topics = topics;
        this.offsets = offsets;
        this.replicated = replicated;
    }

    boolean isReplicated() {
        return replicated.getAsBoolean();
    }

    /** Returns the number of a topic's queues; 0 if it does not exist. Needs no lock. */
    int queueCount(int topicId) {
        return topics.topicIncludingDeleted(topicId).map(TopicView::queueCount).orElse(0);
    }

    /** Returns a consumer group's count in a queue whose messages below {@code minOffset} are deleted. */
    long deletedUnreadCount(StoredQueue queue, QueueProgress progress, long minOffset) {
        Count count = get(queue);
        return count.messages + progress.countUnread(count.countedUpToOffset, minOffset);
    }

    boolean hasUncountedBeforeContiguousStart(StoredQueue queue, QueueProgress progress) {
        return progress.countUnread(
                        firstUncountedOffset(queue), offsets.contiguousStart(queue.topicId(), queue.queueId()))
                > 0;
    }

    /** Returns a topic's own count, given the minimum offsets of its queues. */
    long deletedCountOfTopic(int topicId, List<Long> minOffsets) {
        int growing = hasConsumerGroup(topicId) ? 0 : minOffsets.size();
        return queues(NO_GROUP, topicId)
                .mapToLong(queue -> deletedUnreadCount(
                        queue, EMPTY_PROGRESS, queue.queueId() < growing ? minOffsets.get(queue.queueId()) : 0))
                .sum();
    }

    long lastLossMillis(int groupId, int topicId) {
        return lossMillis.getOrDefault(new GroupTopic(groupId, topicId), 0L);
    }

    /** Returns the sorted names of the consumer groups that have progress in the topic and are not deleted. */
    Set<String> consumerGroupsOf(int topicId) {
        return groupsByTopicId.getOrDefault(topicId, Set.of());
    }

    /** Returns whether the topic's deletions are counted for a consumer group instead of the topic. */
    private boolean hasConsumerGroup(int topicId) {
        Set<String> groups = consumerGroupsOf(topicId);
        return topics.topicIncludingDeleted(topicId)
                .flatMap(TopicView::redriveConsumerGroup)
                .map(groups::contains)
                .orElse(!groups.isEmpty());
    }

    // The following methods are called only on the applier thread.

    /** Loads the counts. Afterwards, call {@link #loadConsumerGroup} for each consumer group and topic. */
    void load(StateStore store) {
        counts.clear();
        groupsByTopicId.clear();
        writes.clear();
        lossMillis.clear();
        store.scan(KeyRange.LOSS_TIMES, (key, value) -> {
            ByteBuffer ids = KeyRange.LOSS_TIMES.suffixOf(key);
            lossMillis.put(
                    new GroupTopic(ids.getInt(), ids.getInt()),
                    ByteBuffer.wrap(value).getLong());
            return true;
        });
        store.scan(KeyRange.DELETION_COUNTS, (key, value) -> {
            ByteBuffer ids = KeyRange.DELETION_COUNTS.suffixOf(key);
            ByteBuffer row = ByteBuffer.wrap(value);
            counts.computeIfAbsent(new GroupTopic(ids.getInt(), ids.getInt()), absent -> new HashMap<>())
                    .put(ids.getInt(), new Count(row.getLong(), row.getLong()));
            return true;
        });
    }

    void loadConsumerGroup(String group, int topicId) {
        groupsByTopicId.computeIfAbsent(topicId, absent -> new TreeSet<>()).add(group);
    }

    /** Discards the counts in memory. Afterwards, call {@link #startCounting} for each consumer group and topic. */
    void clearCounts() {
        counts.clear();
        Stream.concat(topics.all().stream(), topics.softDeletedTopics())
                .filter(topic -> !hasConsumerGroup(topic.topicId()))
                .forEach(topic -> startCounting(NO_GROUP, topic.topicId(), Set.of()));
    }

    /** Excludes the messages that are already deleted from the counts, except in the queues that have progress. */
    void startCounting(int groupId, int topicId, Set<Integer> startedQueues) {
        queues(groupId, topicId)
                .filter(queue -> !startedQueues.contains(queue.queueId()))
                .forEach(queue -> put(queue, new Count(minOffset(queue), get(queue).messages)));
    }

    /** Excludes all present messages until {@link #onStartOffsetSet}, because a Kafka consumer may not want them. */
    void startCountingAtEnd(int groupId, int topicId) {
        topics.topicIncludingDeleted(topicId)
                .ifPresent(topic -> queues(groupId, topicId)
                        .forEach(queue -> put(queue, new Count(offsets.nextOffset(topic, queue.queueId()), 0))));
    }

    void addConsumerGroup(String group, int topicId) {
        boolean hadReader = hasConsumerGroup(topicId);
        loadConsumerGroup(group, topicId);
        if (!hadReader && hasConsumerGroup(topicId)) {
            queues(NO_GROUP, topicId).forEach(queue -> countUpToMinOffset(queue, EMPTY_PROGRESS));
        }
    }

    void removeConsumerGroup(String group, int topicId) {
        boolean hadReader = hasConsumerGroup(topicId);
        groupsByTopicId.computeIfPresent(
                topicId, (id, groups) -> groups.remove(group) && groups.isEmpty() ? null : groups);
        if (hadReader && !hasConsumerGroup(topicId)) {
            startCounting(NO_GROUP, topicId, Set.of());
        }
    }

    /**
     * Records the offset at which a consumer group starts a queue.
     *
     * @param allowsTruncation whether the feature level does, so that the count may hold losses from before one
     */
    void onStartOffsetSet(StoredQueue queue, long startOffset, boolean allowsTruncation) {
        Count count = get(queue);
        if (startOffset > count.countedUpToOffset) {
            countUpToMinOffset(queue, EMPTY_PROGRESS);
        } else if (count.messages == 0 || !allowsTruncation) {
            put(queue, Count.NONE); // The progress now covers everything that must be counted.
        }
    }

    /** Counts the messages that are already deleted, and excludes the others below the offset. */
    void skipTruncated(StoredQueue queue, Optional<QueueProgress> progress, long offset) {
        long minOffset = minOffset(queue);
        if (offset > firstUncountedOffset(queue)) {
            put(queue, new Count(offset, deletedUnreadCount(queue, progress.orElse(EMPTY_PROGRESS), minOffset)));
        }
    }

    /** Like {@link #skipTruncated}, for the topic's own count. */
    void skipTruncatedOfTopic(int topicId, Map<Integer, Long> offsetsByQueue) {
        if (!hasConsumerGroup(topicId)) {
            offsetsByQueue.forEach((queueId, offset) ->
                    skipTruncated(new StoredQueue(NO_GROUP, topicId, queueId), Optional.empty(), offset));
        }
    }

    /**
     * Counts the deleted messages that the change could pass. Deliveries and their acknowledgements pass none, so the
     * most frequent changes never read the queue index.
     */
    void beforeProgressChange(StoredQueue queue, QueueProgress progress, ProgressChange change) {
        boolean delivered = change instanceof ProgressChange.Leased
                || (change instanceof ProgressChange.Acked acked
                        && progress.countLeases(acked.firstOffset(), acked.firstOffset() + acked.count(), lease -> true)
                                == acked.count());
        if (!delivered) {
            countUpToMinOffset(queue, progress);
        }
    }

    /** Stores the time if the new start offsets will raise a count of the consumer group. Call it before {@link #countWithoutGaps}. */
    void recordLoss(
            int groupId, int topicId, Map<Integer, AppliedQueue> queues, List<QueueDeletion> deletions, long millis) {
        for (QueueDeletion deletion : deletions) {
            var queue = new StoredQueue(groupId, topicId, deletion.queueId());
            if (deletion.countUnread(progressOf(queues, queue), firstUncountedOffset(queue)) > 0) {
                lossMillis.put(new GroupTopic(groupId, topicId), millis);
                writes.put(
                        lossKey(groupId, topicId),
                        ByteBuffer.allocate(8).putLong(millis).array());
                return;
            }
        }
    }

    /** Counts the deletions that have gaps, which a later count could not tell from messages. */
    void countWithoutGaps(int groupId, int topicId, Map<Integer, AppliedQueue> queues, List<QueueDeletion> deletions) {
        for (QueueDeletion deletion : deletions) {
            if (!deletion.gaps().isEmpty()) {
                var queue = new StoredQueue(groupId, topicId, deletion.queueId());
                countNow(queue, progressOf(queues, queue), deletion);
            }
        }
    }

    /** Like {@link #countWithoutGaps}, for the topic's own count. */
    void countWithoutGapsOfTopic(int topicId, List<QueueDeletion> deletions) {
        if (!hasConsumerGroup(topicId)) {
            countWithoutGaps(NO_GROUP, topicId, Map.of(), deletions);
        }
    }

    /** Adds the deleted messages to the topic's own count, even if it has consumer groups. */
    void countForTopic(int topicId, List<QueueDeletion> deletions, long millis) {
        recordLoss(NO_GROUP, topicId, Map.of(), deletions, millis);
        for (QueueDeletion deletion : deletions) {
            var queue = new StoredQueue(NO_GROUP, topicId, deletion.queueId());
            if (hasConsumerGroup(topicId)) {
                // Earlier deletions were counted only for the consumer groups.
                put(queue, new Count(firstUncountedOffset(queue), get(queue).messages));
            }
            countNow(queue, EMPTY_PROGRESS, deletion);
        }
    }

    private void countNow(StoredQueue queue, QueueProgress progress, QueueDeletion deletion) {
        long from = firstUncountedOffset(queue);
        if (from < deletion.endOffset()) {
            long count = deletedUnreadCount(queue, progress, from) + deletion.countUnread(progress, from);
            put(queue, new Count(deletion.endOffset(), count));
        }
    }

    private long firstUncountedOffset(StoredQueue queue) {
        return Math.max(get(queue).countedUpToOffset, minOffset(queue));
    }

    private static QueueProgress progressOf(Map<Integer, AppliedQueue> queues, StoredQueue queue) {
        AppliedQueue applied = queues.get(queue.queueId());
        return applied == null ? EMPTY_PROGRESS : applied.progress;
    }

    /**
     * Returns the lowest retained offset from which a deletion up to {@code end} adds every offset to a consumer group's count; {@code
     * end} if there is none.
     */
    long startOfCountedLoss(StoredQueue queue, Map<Integer, AppliedQueue> queues, long end) {
        QueueProgress progress = progressOf(queues, queue);
        long low = Math.max(firstUncountedOffset(queue), progress.firstUnreadOffset());
        long high = end;
        // The first probe ends the search unless messages were acknowledged out of order.
        for (long probe = low; low < high; probe = low + (high - low) / 2) {
            if (progress.countUnread(probe, end) == end - probe) {
                high = probe;
            } else {
                low = probe + 1;
            }
        }
        return high;
    }

    /** Like {@link #startOfCountedLoss}, for the topic's own count. */
    long startOfCountedLossOfTopic(int topicId, int queueId, long end) {
        return hasConsumerGroup(topicId)
                ? end
                : startOfCountedLoss(new StoredQueue(NO_GROUP, topicId, queueId), Map.of(), end);
    }

    /**
     * Counts the unread messages below the offsets in each queue in which the consumer group has not read that far. The other consumer
     * groups lose nothing, because their unread messages stay between the gaps.
     *
     * @return the queues whose progress has changed
     */
    List<AppliedQueue> countBeforeGaps(
            int groupId, int topicId, Map<Integer, AppliedQueue> queues, List<QueueDeletion> deletions, long millis) {
        List<AppliedQueue> changed = new ArrayList<>();
        for (QueueDeletion deletion : deletions) {
            var queue = new StoredQueue(groupId, topicId, deletion.queueId());
            QueueProgress progress = progressOf(queues, queue);
            if (progress.readEndOffset() >= deletion.endOffset()) {
                continue;
            }
            recordLoss(groupId, topicId, queues, List.of(deletion), millis);
            AppliedQueue applied = queues.get(deletion.queueId());
            if (applied != null && progress.followsLeases()) {
                countAndSkipAfterLastRead(applied, deletion);
                changed.add(applied);
            } else {
                countNow(queue, progress, deletion);
            }
        }
        return changed;
    }

    long firstOffsetCountedBeforeGaps(StoredQueue queue, Map<Integer, AppliedQueue> queues) {
        return Math.max(firstUncountedOffset(queue), progressOf(queues, queue).readEndOffset());
    }

    /** Some of these messages may stay for other consumer groups, but a message that is counted must not be delivered too. */
    private void countAndSkipAfterLastRead(AppliedQueue queue, QueueDeletion deletion) {
        countUpToMinOffset(queue.key, queue.progress);
        Count count = get(queue.key);
        long first = queue.progress.readEndOffset();
        long lost = deletion.countUnread(queue.progress, Math.max(first, count.countedUpToOffset));
        put(queue.key, new Count(count.countedUpToOffset, count.messages + lost));
        for (long from = first; from < deletion.endOffset(); from += Integer.MAX_VALUE) {
            queue.apply(new ProgressChange.Acked(from, (int) Math.min(Integer.MAX_VALUE, deletion.endOffset() - from)));
        }
    }

    /** Like {@link #recordLoss}, for the topic's own count. */
    void recordLossOfTopic(int topicId, List<QueueDeletion> deletions, long millis) {
        if (!hasConsumerGroup(topicId)) {
            recordLoss(NO_GROUP, topicId, Map.of(), deletions, millis);
        }
    }

    void remove(int groupId, int topicId) {
        if (lossMillis.remove(new GroupTopic(groupId, topicId)) != null) {
            writes.delete(lossKey(groupId, topicId));
        }
        if (counts.remove(new GroupTopic(groupId, topicId)) != null && isReplicated()) {
            writes.deleteRange(key(groupId, topicId, 0), key(groupId, topicId + 1, 0));
        }
    }

    void onTopicDeleted(int topicId) {
        groupsByTopicId.remove(topicId);
        remove(NO_GROUP, topicId);
    }

    void writeTo(StateStore.Batch batch) {
        writes.drainTo(batch);
    }

    private void countUpToMinOffset(StoredQueue queue, QueueProgress progress) {
        long minOffset = minOffset(queue);
        if (minOffset > get(queue).countedUpToOffset) {
            put(queue, new Count(minOffset, deletedUnreadCount(queue, progress, minOffset)));
        }
    }

    private long minOffset(StoredQueue queue) {
        return offsets.minOffset(queue.topicId(), queue.queueId());
    }

    private Stream<StoredQueue> queues(int groupId, int topicId) {
        return IntStream.range(0, queueCount(topicId)).mapToObj(queueId -> new StoredQueue(groupId, topicId, queueId));
    }

    private Count get(StoredQueue queue) {
        return counts.getOrDefault(new GroupTopic(queue.groupId(), queue.topicId()), Map.of())
                .getOrDefault(queue.queueId(), Count.NONE);
    }

    private void put(StoredQueue queue, Count count) {
        if (count.equals(get(queue))) {
            return;
        }
        counts.computeIfAbsent(new GroupTopic(queue.groupId(), queue.topicId()), absent -> new HashMap<>())
                .put(queue.queueId(), count);
        if (isReplicated()) {
            writes.put(
                    key(queue.groupId(), queue.topicId(), queue.queueId()),
                    ByteBuffer.allocate(16)
                            .putLong(count.countedUpToOffset)
                            .putLong(count.messages)
                            .array());
        }
    }

    private static byte[] key(int groupId, int topicId, int queueId) {
        return KeyRange.DELETION_COUNTS
                .newKey(12)
                .putInt(groupId)
                .putInt(topicId)
                .putInt(queueId)
                .array();
    }

    private static byte[] lossKey(int groupId, int topicId) {
        return KeyRange.LOSS_TIMES.newKey(8).putInt(groupId).putInt(topicId).array();
    }
}
