package io.argosy.broker.leader.retention;

import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.group.ConsumerGroupViews;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.history.DeleteBefore;
import io.argosy.wire.name.ResourceNames;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the queues in which a trim would delete messages that were delivered to a consumer group but not acknowledged.
 * It omits dead-letter topics, whose messages are not dead-lettered again.
 */
public record UnackedTrimLossFinder(ReplicatedState state) {

    private record Queue(int topicId, int queueId) {}

    /** @param current applies to the other queues, in which an earlier deletion may have left leases */
    Map<GroupQueueKey, Long> findLossesBelow(List<DeleteBefore.StartOffset> offsets, FirstRetainedOffset current) {
        Map<Queue, Long> starts = new HashMap<>();
        offsets.forEach(start -> starts.put(new Queue(start.topicId(), start.queueId()), start.offset()));
        return findLossesBelow((topicId, queueId) ->
                starts.getOrDefault(new Queue(topicId, queueId), current.offsetOf(topicId, queueId)));
    }

    /** Gives the first offset of a queue that survives a deletion. */
    @FunctionalInterface
    public interface FirstRetainedOffset {
        long offsetOf(int topicId, int queueId);
    }

    /** Returns the first offset that survives, for each affected consumer group and queue. May block on the state store. */
    public Map<GroupQueueKey, Long> findLossesBelow(FirstRetainedOffset survivor) {
        ConsumerGroupViews groups = state.consumerGroups();
        Map<Queue, Long> staying = new HashMap<>();
        Map<GroupQueueKey, Long> found = new HashMap<>();
        for (String group : groups.groups()) {
            for (QueueView view : groups.group(group).map(ConsumerGroupViews.GroupView::queues).stream()
                    .flatMap(views -> views.stream().filter(queue -> queue.inFlight() > 0))
                    .toList()) {
                long stays = staying.computeIfAbsent(
                        new Queue(view.topicId(), view.queueId()),
                        queue -> survivor.offsetOf(queue.topicId, queue.queueId));
                if (stays > view.baseOffset()
                        && !ResourceNames.isDlqTopic(state.topics().nameOf(view.topicId()))) {
                    found.put(new GroupQueueKey(group, view.topicId(), view.queueId()), stays);
                }
            }
        }
        return found;
    }
}
