package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.GroupViews;
import io.argosy.broker.state.group.GroupViews.QueueView;
import io.argosy.broker.state.group.QueueRef;
import io.argosy.broker.state.queue.QueueIndex;
import java.util.HashMap;
import java.util.Map;

/** Finds the queues where a trim would delete messages that a group has had in its hands and not acknowledged. */
record AttemptedMessages(GroupViews groups, QueueIndex queues) {

    private record Queue(int topicId, int queueId) {}

    /**
     * May wait for the store.
     *
     * @param timeMillis of the trim: what its topic has kept for long enough by then is deleted, too
     * @return with the first offset that stays; there may be none of these messages below it
     */
    Map<QueueRef, Long> deletedBy(long upToIndex, long timeMillis) {
        Map<Queue, Long> staying = new HashMap<>();
        Map<QueueRef, Long> found = new HashMap<>();
        for (String group : groups.groups()) {
            for (QueueView view : groups.group(group).map(GroupViews.GroupView::queues).stream()
                    .flatMap(views -> views.stream().filter(queue -> queue.inFlight() > 0))
                    .toList()) {
                long stays = staying.computeIfAbsent(
                        new Queue(view.topicId(), view.queueId()),
                        queue -> queues.minOffsetAfterTrim(queue.topicId, queue.queueId, upToIndex, timeMillis));
                if (stays > view.base()) {
                    found.put(new QueueRef(group, view.topicId(), view.queueId()), stays);
                }
            }
        }
        return found;
    }
}
