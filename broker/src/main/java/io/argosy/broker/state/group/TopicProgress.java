package io.argosy.broker.state.group;

import io.argosy.broker.state.group.GroupViews.QueueView;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * How far a consumer group is in a topic, over all queues that it has progress in.
 *
 * @param lag messages that it has not acknowledged and can still read
 * @param oldestMillis when the oldest of them was stored; empty if there is none
 * @param inFlight handed out and not acknowledged
 * @param done acknowledged, passed over, or deleted unread: with the lag, all that was ever written
 * @param deletedUnread as in {@link QueueView}
 */
public record TopicProgress(
        int topicId, long lag, OptionalLong oldestMillis, long inFlight, long done, long deletedUnread) {

    /** When messages were stored. */
    @FunctionalInterface
    public interface StoreTimes {
        /** Entry time in milliseconds of the first message at or after the offset; empty if there is none. */
        OptionalLong millisAt(int topicId, int queueId, long queueOffset);
    }

    /** By topic, those with the lowest ids first. */
    public static List<TopicProgress> of(List<QueueView> queues, StoreTimes times) {
        Map<Integer, List<QueueView>> byTopic =
                queues.stream().collect(Collectors.groupingBy(QueueView::topicId, TreeMap::new, Collectors.toList()));
        return byTopic.entrySet().stream()
                .map(topic -> ofTopic(topic.getKey(), topic.getValue(), times))
                .toList();
    }

    private static TopicProgress ofTopic(int topicId, List<QueueView> queues, StoreTimes times) {
        long lag = 0;
        long inFlight = 0;
        long done = 0;
        long deletedUnread = 0;
        OptionalLong oldestMillis = OptionalLong.empty();
        for (QueueView queue : queues) {
            lag += queue.lag();
            inFlight += queue.inFlight();
            done += queue.end() - queue.lag();
            deletedUnread += queue.deletedUnread();
            if (queue.lag() > 0) {
                oldestMillis = earlier(oldestMillis, times.millisAt(topicId, queue.queueId(), queue.base()));
            }
        }
        return new TopicProgress(topicId, lag, oldestMillis, inFlight, done, deletedUnread);
    }

    /** Of those that are known. */
    public static OptionalLong earlier(OptionalLong one, OptionalLong other) {
        if (one.isEmpty() || other.isEmpty()) {
            return one.isEmpty() ? other : one;
        }
        return one.getAsLong() <= other.getAsLong() ? one : other;
    }
}
