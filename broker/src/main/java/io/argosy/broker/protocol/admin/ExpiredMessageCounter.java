package io.argosy.broker.protocol.admin;

import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.ConsumerGroupViews.GroupView;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.proto.v1.ExpiredCount;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;

/** Counts a consumer group's expired messages for one response: those that were removed, and those still in its backlog. */
record ExpiredMessageCounter(ConsumerGroupTable groups, QueueIndex index, long nowMillis) {

    /** Bounds the reads of the queue index for one response. */
    private static final int EXAMINED_MESSAGES_MAX = 50_000;

    List<ExpiredCount> count(GroupView group, IntFunction<String> topicNames) {
        Map<Integer, ExpiredCount.Builder> counts = new TreeMap<>();
        groups.expiredCounts(group.name())
                .forEach((topicId, removed) -> counts.put(
                        topicId,
                        ExpiredCount.newBuilder()
                                .setDeadLettered(removed.deadLettered())
                                .setDiscarded(removed.discarded())));
        Map<Integer, Map<Integer, QueueProgress>> progressByTopic = new HashMap<>();
        List<QueueView> lagging = group.queues().stream()
                .filter(queue -> queue.lag() > 0 && index.hasExpiringMessages(queue.topicId()))
                .toList();
        for (QueueView queue : lagging) {
            var progress =
                    progressByTopic.computeIfAbsent(queue.topicId(), id -> groups.copyProgress(group.name(), id));
            // Consumers that read by offset also get expired messages.
            if (!progress.values().stream().allMatch(QueueProgress::usesCommittedOffset)) {
                addWaiting(
                        queue,
                        progress.getOrDefault(queue.queueId(), new QueueProgress()),
                        Math.max(1, EXAMINED_MESSAGES_MAX / lagging.size()),
                        counts.computeIfAbsent(queue.topicId(), id -> ExpiredCount.newBuilder()));
            }
        }
        return counts.entrySet().stream()
                .map(topic -> topic.getValue()
                        .setTopic(topicNames.apply(topic.getKey()))
                        .build())
                .filter(count -> count.getWaiting() + count.getDeadLettered() + count.getDiscarded() > 0)
                .toList();
    }

    private void addWaiting(QueueView queue, QueueProgress progress, int messagesMax, ExpiredCount.Builder count) {
        // A status must not download files.
        if (index.history()
                .offloadedExtentAt(queue.topicId(), queue.queueId(), queue.baseOffset())
                .isPresent()) {
            count.setMoreWaiting(true);
            return;
        }
        long end = queue.endOffset();
        for (ConsecutiveMessageRange range :
                index.locate(queue.topicId(), queue.queueId(), queue.baseOffset(), messagesMax)) {
            for (int i = 0; i < range.count() && !range.isAborted(); i++) {
                long offset = range.baseOffset() + i;
                if (range.deadlineMillis(i) <= nowMillis
                        && !progress.isAcked(offset)
                        && progress.lease(offset).filter(this::isHeld).isEmpty()) {
                    count.setWaiting(count.getWaiting() + 1);
                }
            }
            end = range.endOffset();
        }
        count.setMoreWaiting(count.getMoreWaiting() || end < queue.endOffset());
    }

    private boolean isHeld(Lease lease) {
        return !lease.clientId().isEmpty() && lease.visibleAtMillis() > nowMillis;
    }
}
