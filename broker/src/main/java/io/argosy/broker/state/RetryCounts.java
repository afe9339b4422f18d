package io.argosy.broker.state;

import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.group.ConsumerGroupViews.GroupView;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.pending.PendingMessageTable.Totals;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.name.ResourceNames;
import java.util.List;
import java.util.Optional;

/**
 * The counts of a consumer group's retry topic. A remoting consumer commits its offset past a message that has failed,
 * and the broker stores a delayed copy in that topic. The lag in the original topic therefore omits the message.
 *
 * @param notYetDue the retries that are not due yet
 * @param dueUnacked the retries that are due, and that the consumer group has not acknowledged
 * @param totalEnqueued all retries that have ever become due
 */
public record RetryCounts(long notYetDue, long dueUnacked, long totalEnqueued) {

    /**
     * Looks up the counts without reading any message. Returns empty while the feature level is too low to count delayed
     * messages by topic.
     *
     * @param progress the consumer group's progress in all its queues
     */
    public static Optional<RetryCounts> of(ReplicatedState state, String group, List<QueueView> progress) {
        if (!state.features().isOn(Feature.PENDING_BY_TOPIC)) {
            return Optional.empty();
        }
        return Optional.of(state.topics()
                .topic(ResourceNames.RETRY_PREFIX + group)
                .map(topic -> inTopic(state, topic, progress))
                .orElseGet(() -> new RetryCounts(0, 0, 0)));
    }

    /** Returns whether deleting the consumer group would delete unprocessed retries, which its lag may not include. */
    public static boolean wouldBeDeletedWith(ReplicatedState state, String group) {
        List<QueueView> progress =
                state.consumerGroups().group(group).map(GroupView::queues).orElse(List.of());
        return state.retryTopics()
                .of(group)
                .filter(topic -> inTopic(state, topic, progress).pending() > 0)
                .isPresent();
    }

    private static RetryCounts inTopic(ReplicatedState state, TopicView topic, List<QueueView> progress) {
        int topicId = topic.topicId();
        // Read the waiting retries before the queues, so that a retry that becomes due in between is not missed.
        long waiting = state.pending()
                .totalsByTopic()
                .getOrDefault(topicId, Totals.NONE)
                .messages();
        long due = 0;
        long enqueued = 0;
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            long done = completedCount(state, topicId, queueId, progress);
            long end = state.queues().maxOffset(topicId, queueId);
            due += Math.max(0, end - done); // The topic may be deleted concurrently.
            enqueued += end;
        }
        return new RetryCounts(waiting, due, enqueued);
    }

    /** Returns how many messages of the queue are acknowledged or deleted. The consumer group may have no offset in it. */
    private static long completedCount(ReplicatedState state, int topicId, int queueId, List<QueueView> progress) {
        return progress.stream()
                .filter(queue -> queue.topicId() == topicId && queue.queueId() == queueId)
                .mapToLong(queue -> queue.endOffset() - queue.lag())
                .findFirst()
                .orElseGet(() -> state.queues().minOffset(topicId, queueId));
    }

    public long pending() {
        return notYetDue + dueUnacked;
    }
}
