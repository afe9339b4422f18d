package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.ConsumerGroupViews;
import io.argosy.broker.state.group.ConsumerGroupViews.FirstUnreadOffset;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Finds the unread messages that keep retention from deleting old log entries. This concerns topics that are configured
 * to reject new messages instead of deleting unread ones.
 *
 * @param keeping the topics that retain unread messages
 * @param expired tests whether a consumer group is unused, so that nothing is retained for it
 */
record TrimBlockerFinder(
        ConsumerGroupViews groups, QueueIndex queues, Supplier<List<TopicView>> keeping, Predicate<String> expired) {

    private static final Comparator<WriteBlockedTopic> OLDEST_FIRST =
            Comparator.comparingLong(WriteBlockedTopic::logIndex);

    /**
     * Returns the topics that must keep an unread message at or below the log index, ordered by their oldest such
     * message. May block on the state store.
     */
    List<WriteBlockedTopic> upTo(long logIndex) {
        return keeping.get().stream()
                .flatMap(topic -> hold(topic).stream())
                .filter(hold -> hold.logIndex() <= logIndex)
                .sorted(OLDEST_FIRST)
                .toList();
    }

    private Optional<WriteBlockedTopic> hold(TopicView topic) {
        Map<String, Map<Integer, Long>> offsets = new HashMap<>();
        for (FirstUnreadOffset unread : groups.unread(topic.topicId())) {
            if (!expired.test(unread.group())) {
                offsets.computeIfAbsent(unread.group(), group -> new HashMap<>())
                        .put(unread.queueId(), unread.offset());
            }
        }
        List<WriteBlockedTopic> holds = new ArrayList<>();
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            Optional<FirstUnreadOffset> slowest = slowest(offsets, queueId);
            if (slowest.isPresent()) {
                // Messages past the topic's retention count as deleted and do not block the trim.
                for (ConsecutiveMessageRange run :
                        queues.locate(topic.topicId(), queueId, slowest.get().offset(), 1)) {
                    holds.add(new WriteBlockedTopic(topic, slowest.get().group(), run.logIndex()));
                }
            }
        }
        return holds.stream().min(OLDEST_FIRST);
    }

    /**
     * Returns the consumer group with the lowest offset in the queue. One that reads the topic but has not started this
     * queue counts as offset 0.
     */
    private static Optional<FirstUnreadOffset> slowest(Map<String, Map<Integer, Long>> offsets, int queueId) {
        return offsets.entrySet().stream()
                .map(group -> new FirstUnreadOffset(
                        group.getKey(), queueId, group.getValue().getOrDefault(queueId, 0L)))
                .min(Comparator.comparingLong(FirstUnreadOffset::offset));
    }
}
