package io.argosy.broker.log.search;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.IntPredicate;

/**
 * The history and current state of one message.
 *
 * @param message the message as it was sent; empty if no message has the ID
 * @param events the events, in log order
 * @param groupStatuses the state in each consumer group, for each queue position of the message
 * @param complete whether the search covered the whole log; if not, events may be missing
 * @param readBytes the number of log bytes read
 * @param skippedOffloaded whether offloaded messages were left out, because they are far from the time in the ID
 */
public record MessageHistory(
        Optional<ByteBuffer> message,
        List<Event> events,
        List<GroupStatus> groupStatuses,
        boolean complete,
        long readBytes,
        boolean skippedOffloaded) {

    public MessageHistory {
        events = List.copyOf(events);
        groupStatuses = List.copyOf(groupStatuses);
    }

    /**
     * Selects a history. IDs that applications choose are not unique across topics.
     *
     * @param topic the topic to which the message was sent, or empty for any
     * @param group the only consumer group to include, or empty for all groups
     * @param isVisibleTopic tests whether the caller may see a topic, by ID. The history starts in such a topic
     */
    public record Query(String id, String topic, String group, IntPredicate isVisibleTopic) {}

    /**
     * A current or former queue position of the message. The offset is -1 if the message is not enqueued or was
     * deleted.
     */
    public record QueuePosition(int topicId, int queueId, long offset) {

        static final long NONE = -1;
    }

    /** The type of an event in a message's history. */
    public enum EventType {
        STORED,
        /** The client sent a duplicate, which was not stored again. */
        SENT_AGAIN,
        WAITS_FOR_TIME,
        WAITS_FOR_COMMIT,
        CAME_DUE,
        COMMITTED,
        /** The delayed message was recalled, or the transaction was rolled back. */
        WITHDRAWN,
        TAKEN,
        /** The consumer extended its lease, which keeps the message hidden from other consumers. */
        EXTENDED,
        /** The delivery attempt ended without an acknowledgement, and the message can be redelivered later. */
        RETURNED,
        ACKNOWLEDGED,
        DEAD_LETTER,
        SENT_BACK,
        /** The consumer group's offset was reset to an earlier position, so it receives the message again. */
        WENT_BACK,
        /** The consumer group skipped the message. */
        PASSED_OVER,
        /** The consumer group discarded the message, because its time to live had ended. */
        EXPIRED
    }

    /**
     * One event in the message's history.
     *
     * @param timestampMillis the event time, by the leader's clock
     * @param position the message's queue position
     * @param destination the destination, if the message was dead-lettered or redriven
     * @param group the consumer group, or empty if the event concerns none
     * @param client the ID of the client that received the message
     * @param dueOrVisibleAtMillis when the message is due or becomes visible again; 0 if not applicable
     * @param reason why the message was dead-lettered, or {@code COMPACTED} if compaction has removed it since it was enqueued
     * @param failure the failure reason that the consumer reported, or empty
     * @param lastAttempt whether the failed attempt was the last one
     * @param committedMillis when the entry was committed, if this replica knows that to within a second
     */
    public record Event(
            EventType type,
            long timestampMillis,
            long logIndex,
            long term,
            QueuePosition position,
            Optional<QueuePosition> destination,
            String group,
            String client,
            int attempt,
            long dueOrVisibleAtMillis,
            String reason,
            String failure,
            boolean lastAttempt,
            OptionalLong committedMillis) {

        Event withCommitTime(OptionalLong time) {
            return copyWith(dueOrVisibleAtMillis, lastAttempt, time);
        }

        Event asLastAttempt() {
            return copyWith(0, true, committedMillis);
        }

        private Event copyWith(long until, boolean isLast, OptionalLong time) {
            return new Event(
                    type,
                    timestampMillis,
                    logIndex,
                    term,
                    position,
                    destination,
                    group,
                    client,
                    attempt,
                    until,
                    reason,
                    failure,
                    isLast,
                    time);
        }
    }

    /** The current state of the message in a consumer group. */
    public enum DeliveryState {
        UNREAD,
        IN_WORK,
        /** The previous attempt failed, and the message will be redelivered. */
        COMES_AGAIN,
        DONE,
        /** None of the consumer group's subscription filters matches the message. */
        UNWANTED,
        PASSED_OVER,
        DEAD_LETTER,
        /** The message was discarded, because its time to live had ended. */
        EXPIRED,
        /** The time to live has ended. The message is dead-lettered or discarded when a receive request reaches it. */
        EXPIRED_PENDING
    }

    /**
     * The current state of the message in one consumer group.
     *
     * @param filters the group's subscription filters if none of them matches the message; otherwise empty
     * @param lastAttempt whether the last delivery attempt has failed, so that the message is about to move to the dead-letter
     *     queue
     */
    public record GroupStatus(
            String group,
            QueuePosition position,
            DeliveryState state,
            int attempts,
            String client,
            long dueOrVisibleAtMillis,
            List<String> filters,
            boolean lastAttempt) {
        public GroupStatus {
            filters = List.copyOf(filters);
        }
    }
}
