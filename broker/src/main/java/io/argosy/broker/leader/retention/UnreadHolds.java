package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.GroupViews;
import io.argosy.broker.state.group.GroupViews.Unread;
import io.argosy.broker.state.queue.MessageRun;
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
 * What holds the log: messages that a group has not read, of topics that keep those rather than take new ones.
 *
 * @param keeping the topics that keep what is unread
 * @param expired groups for which they do not
 */
record UnreadHolds(GroupViews groups, QueueIndex queues, Supplier<List<TopicView>> keeping, Predicate<String> expired) {

    private static final Comparator<FullTopic> OLDEST_FIRST = Comparator.comparingLong(FullTopic::logIndex);

    /** The topics that need entries up to the index, the oldest first. May wait for the store. */
    List<FullTopic> upTo(long logIndex) {
        return keeping.get().stream()
                .flatMap(topic -> hold(topic).stream())
                .filter(hold -> hold.logIndex() <= logIndex)
                .sorted(OLDEST_FIRST)
                .toList();
    }

    private Optional<FullTopic> hold(TopicView topic) {
        Map<String, Map<Integer, Long>> offsets = new HashMap<>();
        for (Unread unread : groups.unread(topic.topicId())) {
            if (!expired.test(unread.group())) {
                offsets.computeIfAbsent(unread.group(), group -> new HashMap<>())
                        .put(unread.queueId(), unread.offset());
            }
        }
        List<FullTopic> holds = new ArrayList<>();
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            Optional<Unread> slowest = slowest(offsets, queueId);
            if (slowest.isPresent()) {
                // What is past the topic's retention counts as deleted, and holds nothing.
                for (MessageRun run :
                        queues.locate(topic.topicId(), queueId, slowest.get().offset(), 1)) {
                    holds.add(new FullTopic(topic, slowest.get().group(), run.logIndex()));
                }
            }
        }
        return holds.stream().min(OLDEST_FIRST);
    }

    /** A group that reads the topic, and has not come to this queue yet, will read all of it. */
    private static Optional<Unread> slowest(Map<String, Map<Integer, Long>> offsets, int queueId) {
        return offsets.entrySet().stream()
                .map(group ->
                        new Unread(group.getKey(), queueId, group.getValue().getOrDefault(queueId, 0L)))
                .min(Comparator.comparingLong(Unread::offset));
    }
}
