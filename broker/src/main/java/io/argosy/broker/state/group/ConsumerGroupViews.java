package io.argosy.broker.state.group;

import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.RetainedFilter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Read-only views of the consumer groups as applied on this replica, for admin requests. Any thread may call them. */
public interface ConsumerGroupViews {

    /** Returns the sorted names of all consumer groups. */
    List<String> groups();

    Optional<GroupView> group(String name);

    /**
     * Returns how many messages were deleted from a topic while no consumer group read it, or from a dead-letter queue
     * before its first redrive. May block on the state store.
     */
    long messagesDeletedWithoutConsumerGroup(int topicId);

    /** Returns whether the counts of deleted messages are replicated. They are reset when this becomes true. */
    boolean hasReplicatedDeletionCounts();

    /** Returns the consumer group's explicit settings, without defaults; empty if it does not exist. */
    ConsumerGroupSettings settings(String name);

    /**
     * A snapshot of one consumer group's progress.
     *
     * @param createdMillis when the group was first used, in epoch milliseconds
     * @param queues the queues of the topics that the group reads, sorted by topic and queue id. A queue without
     *     progress is omitted until it gets its first message
     * @param inFlightByClient the number of delivered but unacknowledged messages, by client id; messages that await
     *     redelivery are counted under the empty id
     */
    record GroupView(
            String name, int groupId, long createdMillis, List<QueueView> queues, Map<String, Long> inFlightByClient) {
        public GroupView {
            queues = List.copyOf(queues);
            inFlightByClient = Map.copyOf(inFlightByClient);
        }

        public Set<String> clientIds() {
            return inFlightByClient.keySet();
        }
    }

    /**
     * A snapshot of a consumer group's progress in one queue.
     *
     * @param baseOffset the lowest offset that is neither acknowledged nor skipped; later offsets may already be acknowledged
     * @param ackedCountAboveBaseOffset the number of acknowledged offsets above {@code baseOffset}
     * @param inFlight the number of messages delivered at least once and not acknowledged
     * @param unreadCount the number of retained messages that the group has not acknowledged
     * @param pullOffset the offset committed by a pull consumer
     * @param deletedUnreadCount the number of messages deleted before the group acknowledged them; see {@link DeletionCounts}
     * @param endOffset the offset that the queue's next message will get
     * @param lacksOffset whether Kafka consumers read the topic and have no committed offset in this queue
     */
    record QueueView(
            int topicId,
            int queueId,
            long baseOffset,
            long ackedCountAboveBaseOffset,
            long inFlight,
            long unreadCount,
            OptionalLong pullOffset,
            long deletedUnreadCount,
            long endOffset,
            boolean lacksOffset) {

        /** Without an offset, only the Kafka consumer knows whether it wants the unread messages (ADR 82). */
        public long lag() {
            return lacksOffset ? 0 : unreadCount;
        }
    }

    /** Returns the counts by topic ID, for the topics in which messages of the consumer group have expired. */
    Map<Integer, ExpiredCounts> expiredCounts(String name);

    /** Returns the filters that current or recent members use for the topic, sorted by expression. */
    List<RetainedFilter> retainedFilters(String name, int topicId);

    /** Returns the failing messages, at most {@code maxOfQueue} per queue. */
    List<FailingMessageView> failingMessages(String name, int maxOfQueue);

    /**
     * An unacknowledged message that was redelivered, or negatively acknowledged with a reason.
     *
     * @param invisibleUntilMillis when the current attempt expires, or the next one may begin
     */
    record FailingMessageView(int topicId, int queueId, long offset, int attempts, long invisibleUntilMillis) {}

    /** Returns the offset per consumer group and queue. Its message may be deleted, or may not exist yet. */
    List<FirstUnreadOffset> firstUnreadOffsets(int topicId);

    /**
     * The first unread offset of a consumer group in a queue.
     *
     * @param offset all lower offsets are acknowledged, or committed by a pull consumer
     */
    record FirstUnreadOffset(String group, int queueId, long offset) {}
}
