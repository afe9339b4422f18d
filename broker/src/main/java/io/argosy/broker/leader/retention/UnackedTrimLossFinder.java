package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.ConsumerGroupViews;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.queue.QueueIndex;
import java.util.HashMap;
import java.util.Map;

/**
 * Finds the queues in which a trim would delete messages that were delivered to a consumer group but not acknowledged.
 */
record UnackedTrimLossFinder(ConsumerGroupViews groups, QueueIndex queues) {

    private record Queue(int topicId, int queueId) {}

    /**
     * Finds the queues in which trimming the log up to the index may delete delivered but unacknowledged messages. May
     * block on the state store.
     *
     * @param timeMillis the time of the trim, which also deletes messages that are past their topic's retention by then
     * @return for each affected consumer group and queue, the first offset that survives the trim
     */
    Map<GroupQueueKey, Long> findTrimLosses(long upToIndex, long timeMillis) {
        return findLossesBelow(
                (topicId, queueId) -> queues.minOffsetAfterTrim(topicId, queueId, upToIndex, timeMillis));
    }

    /** Gives the first offset of a queue that survives a deletion. */
    @FunctionalInterface
    interface FirstRetainedOffset {
        long offsetOf(int topicId, int queueId);
    }

    /** Finds the queues as {@link #findTrimLosses} does, for any deletion of the oldest messages. */
    Map<GroupQueueKey, Long> findLossesBelow(FirstRetainedOffset survivor) {
        Map<Queue, Long> staying = new HashMap<>();
        Map<GroupQueueKey, Long> found = new HashMap<>();
        for (String group : groups.groups()) {
            for (QueueView view : groups.group(group).map(ConsumerGroupViews.GroupView::queues).stream()
                    .flatMap(views -> views.stream().filter(queue -> queue.inFlight() > 0))
                    .toList()) {
                long stays = staying.computeIfAbsent(
                        new Queue(view.topicId(), view.queueId()),
                        queue -> survivor.offsetOf(queue.topicId, queue.queueId));
                if (stays > view.baseOffset()) {
                    found.put(new GroupQueueKey(group, view.topicId(), view.queueId()), stays);
                }
            }
        }
        return found;
    }
}
