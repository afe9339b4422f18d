package io.argosy.broker.state.group;

import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A consumer group's progress in a topic, summed over all queues.
 *
 * @param lag the number of retained messages that the group has not acknowledged
 * @param oldestMillis the store time of the oldest such message; empty if there is none
 * @param inFlight the number of messages delivered and not acknowledged
 * @param completedCount the number of messages acknowledged, skipped or deleted unread;
 *     {@code completedCount + lag} is the total ever written, except for queues that {@link QueueView#lacksOffset lack an offset}
 * @param deletedUnreadCount the number of messages deleted before the group read them; see {@link QueueView}
 */
public record TopicProgress(
        int topicId, long lag, OptionalLong oldestMillis, long inFlight, long completedCount, long deletedUnreadCount) {

    /** Looks up the time at which a message was stored. */
    @FunctionalInterface
    public interface StoreTimes {
        /** Returns the store time, in epoch milliseconds, of the first message at or after the offset, if any. */
        OptionalLong storeMillisAt(int topicId, int queueId, long queueOffset);
    }

    /** Adds up a consumer group's per-queue progress for each topic, and returns the totals sorted by topic id. */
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
            done += queue.endOffset() - queue.unreadCount();
            deletedUnread += queue.deletedUnreadCount();
            oldestMillis = earlier(oldestMillis, oldestMillis(queue, times));
        }
        return new TopicProgress(topicId, lag, oldestMillis, inFlight, done, deletedUnread);
    }

    /** Returns the store time of the oldest unacknowledged message in a queue; empty if there is none. */
    public static OptionalLong oldestMillis(QueueView queue, StoreTimes times) {
        return queue.lag() > 0
                ? times.storeMillisAt(queue.topicId(), queue.queueId(), queue.baseOffset())
                : OptionalLong.empty();
    }

    /** Returns the earlier of two optional times; empty only if both are empty. */
    public static OptionalLong earlier(OptionalLong one, OptionalLong other) {
        if (one.isEmpty() || other.isEmpty()) {
            return one.isEmpty() ? other : one;
        }
        return one.getAsLong() <= other.getAsLong() ? one : other;
    }
}
