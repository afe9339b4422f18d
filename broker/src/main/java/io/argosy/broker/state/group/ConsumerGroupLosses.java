package io.argosy.broker.state.group;

import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.ConsumerGroupViews.FirstUnreadOffset;
import io.argosy.broker.state.group.ConsumerProgressStore.StoredQueue;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.broker.state.queue.QueueOffsetRanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Counts the unread messages that deletions take from the consumer groups, and finds the read messages that can become gaps. The methods
 * of {@link ConsumerGroupTable} describe the results. The caller must hold the lock of that table, whose collections this class shares.
 */
final class ConsumerGroupLosses {

    private final ConsumerGroupLookup lookup;
    private final Set<AppliedQueue> dirtyQueues;
    private final DeletionCounts deletionCounts;
    private final QueueOffsetRanges offsetRanges;
    private final Predicate<Feature> featureEnabled;
    private volatile BiConsumer<String, Integer> skipListener = (group, topicId) -> {};

    ConsumerGroupLosses(
            ConsumerGroupLookup lookup,
            Set<AppliedQueue> dirtyQueues,
            DeletionCounts deletionCounts,
            QueueOffsetRanges offsetRanges,
            Predicate<Feature> featureEnabled) {
        this.lookup = lookup;
        this.dirtyQueues = dirtyQueues;
        this.deletionCounts = deletionCounts;
        this.offsetRanges = offsetRanges;
        this.featureEnabled = featureEnabled;
    }

    /** Needs no lock. */
    void setSkipListener(BiConsumer<String, Integer> listener) {
        skipListener = listener;
    }

    void beforeDeletion(int topicId, Map<Integer, Long> offsetsByQueue, DeleteBefore command) {
        if (command.cause() == DeleteBefore.Cause.TRUNCATION) {
            beforeTruncation(topicId, offsetsByQueue);
            return;
        }
        List<QueueDeletion> deletions = QueueDeletion.of(topicId, offsetsByQueue, command);
        long millis = command.timestampMillis();
        if (command.topicIdsWithPeerReaders().contains(topicId)) {
            deletionCounts.countForTopic(topicId, deletions, millis);
        }
        if (command.cause() == DeleteBefore.Cause.ACKNOWLEDGED) {
            storedReaders(topicId).forEach(group -> countBeforeGaps(group, topicId, deletions, millis));
            return;
        }
        if (featureEnabled.test(Feature.SPACE_CUTS)) {
            // Expiry is the normal end of a message in a topic without consumer groups.
            if (command.cause() == DeleteBefore.Cause.SPACE) {
                deletionCounts.recordLossOfTopic(topicId, deletions, millis);
            }
            for (String name : deletionCounts.consumerGroupsOf(topicId)) {
                int groupId =
                        Objects.requireNonNull(lookup.groups().get(name)).stored.groupId();
                deletionCounts.recordLoss(groupId, topicId, lookup.queuesOf(name, topicId), deletions, millis);
            }
        }
        if (!command.gaps().isEmpty()) {
            deletionCounts.countWithoutGapsOfTopic(topicId, deletions);
            for (AppliedGroup group : storedReaders(topicId)) {
                deletionCounts.countWithoutGaps(group.stored.groupId(), topicId, group.queuesOf(topicId), deletions);
            }
        }
    }

    private void countBeforeGaps(AppliedGroup group, int topicId, List<QueueDeletion> deletions, long millis) {
        List<AppliedQueue> changed = deletionCounts.countBeforeGaps(
                group.stored.groupId(), topicId, group.queuesOf(topicId), deletions, millis);
        if (!changed.isEmpty()) {
            dirtyQueues.addAll(changed);
            skipListener.accept(group.stored.name(), topicId);
        }
    }

    /** Keeps the messages below a topic's new start offsets out of the deletion counts. */
    private void beforeTruncation(int topicId, Map<Integer, Long> offsetsByQueue) {
        deletionCounts.skipTruncatedOfTopic(topicId, offsetsByQueue);
        lookup.stored().forEach(group -> {
            Map<Integer, AppliedQueue> queues = group.queuesByTopicId.get(topicId);
            if (queues != null) {
                offsetsByQueue.forEach((queueId, offset) -> deletionCounts.skipTruncated(
                        new StoredQueue(group.stored.groupId(), topicId, queueId),
                        Optional.ofNullable(queues.get(queueId)).map(queue -> queue.progress),
                        offset));
            }
        });
    }

    long firstOffsetCountedBeforeGaps(int topicId, int queueId) {
        long first = Long.MAX_VALUE;
        for (AppliedGroup group : storedReaders(topicId)) {
            var queue = new StoredQueue(group.stored.groupId(), topicId, queueId);
            first = Math.min(first, deletionCounts.firstOffsetCountedBeforeGaps(queue, group.queuesOf(topicId)));
        }
        return first;
    }

    long startOfCountedLoss(int topicId, int queueId, long end, DeleteBefore.Cause cause) {
        long start = deletionCounts.startOfCountedLossOfTopic(topicId, queueId, end);
        for (String name : deletionCounts.consumerGroupsOf(topicId)) {
            int groupId =
                    Objects.requireNonNull(lookup.groups().get(name)).stored.groupId();
            var queue = new StoredQueue(groupId, topicId, queueId);
            long counted = deletionCounts.startOfCountedLoss(queue, lookup.queuesOf(name, topicId), end);
            if (cause == DeleteBefore.Cause.ACKNOWLEDGED) {
                // Delivered messages stay between the gaps, and are not counted.
                counted = Math.max(
                        counted, deletionCounts.firstOffsetCountedBeforeGaps(queue, lookup.queuesOf(name, topicId)));
            }
            start = Math.min(start, counted);
        }
        return start;
    }

    long lastLossMillis(String name, int topicId) {
        return deletionCounts.lastLossMillis(
                Optional.ofNullable(lookup.groups().get(name))
                        .map(group -> group.stored.groupId())
                        .orElse(DeletionCounts.NO_GROUP),
                topicId);
    }

    long lastLossMillis(int topicId) {
        return deletionCounts.consumerGroupsOf(topicId).stream()
                .mapToLong(name -> lastLossMillis(name, topicId))
                .reduce(lastLossMillis("", topicId), Math::max);
    }

    /** Includes the deleted consumer groups, which can be restored. The start offset then does not tell what they have missed. */
    private List<AppliedGroup> storedReaders(int topicId) {
        return lookup.stored()
                .filter(group -> group.queuesByTopicId.containsKey(topicId))
                .toList();
    }

    Optional<DeleteBefore.StartOffset> findUnreadBetweenGaps(String name, int topicId, OptionalInt onlyQueueId) {
        Map<Integer, AppliedQueue> queues = lookup.queuesOf(name, topicId);
        for (int queueId : onlyQueueId.isPresent() ? Set.of(onlyQueueId.getAsInt()) : queues.keySet()) {
            AppliedQueue queue = queues.get(queueId);
            if (queue != null
                    && queue.progress.followsLeases()
                    && deletionCounts.hasUncountedBeforeContiguousStart(queue.key, queue.progress)) {
                return Optional.of(
                        new DeleteBefore.StartOffset(topicId, queueId, offsetRanges.contiguousStart(topicId, queueId)));
            }
        }
        return Optional.empty();
    }

    List<FirstUnreadOffset> firstUnreadOffsetsInQueue(int topicId, int queueId) {
        List<FirstUnreadOffset> unread = new ArrayList<>();
        for (String name : deletionCounts.consumerGroupsOf(topicId)) {
            AppliedQueue queue = lookup.queuesOf(name, topicId).get(queueId);
            if (queue != null) {
                unread.add(new FirstUnreadOffset(name, queueId, queue.progress.firstUnreadOffset()));
            }
        }
        return unread;
    }

    OffsetSet acknowledgedByAllOutOfOrder(GroupQueueKey slowest, Predicate<String> isIgnored) {
        var read = new OffsetSet();
        lookup.findQueue(slowest).ifPresent(queue -> read.addAll(queue.progress.readOutOfOrder()));
        for (String name : deletionCounts.consumerGroupsOf(slowest.topicId())) {
            if (read.size() > 0 && !name.equals(slowest.group())) {
                QueueProgress progress = lookup.findQueue(new GroupQueueKey(name, slowest.topicId(), slowest.queueId()))
                        .map(queue -> queue.progress)
                        .orElseGet(QueueProgress::new);
                long end = isIgnored.test(name) ? progress.readEndOffset() : Long.MAX_VALUE;
                read.retainWithin(progress.firstUnreadOffset(), end, progress.readOutOfOrder());
            }
        }
        for (AppliedGroup deleted : lookup.softDeletedGroups().values()) {
            AppliedQueue queue = deleted.queuesOf(slowest.topicId()).get(slowest.queueId());
            if (read.size() > 0 && queue != null) {
                QueueProgress progress = queue.progress;
                read.retainWithin(progress.firstUnreadOffset(), progress.readEndOffset(), progress.readOutOfOrder());
            }
        }
        return read;
    }
}
