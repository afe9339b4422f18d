package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.OffsetSet;
import io.argosy.broker.state.queue.MessagePosition;
import io.argosy.broker.state.topic.TopicView;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The space that a topic takes in one broker group, and the position of its unread messages. {@link TopicBacklogs} defines
 * "unread". Sizes include framing, and count compressed messages as stored.
 *
 * @param storedBytes the topic's part of the log and of the history files, plus its saved messages. It includes delayed messages,
 *     and deleted messages whose space is not reclaimed yet
 * @param retainedBytes the size of the messages at or above the start offsets
 * @param retainedLogBytes the part of {@code retainedBytes} that is not in history files
 * @param unreadBytes the size of the unread messages
 * @param pendingBytes the size of the delayed and half messages, which will be unread once they are enqueued; 0 below feature level 21
 * @param finished the messages between and after the unread ones that are read or aborted
 * @param charges the topics against whose shares the unread messages count, if these are dead letters or retries that keep the protection
 *     of their origin; otherwise empty
 * @param protectsPendingRetries whether the pending messages are retries of a consumer group that reads a protected topic. Their origins
 *     are unknown until they are enqueued
 * @param sizesAreLowerBounds whether the topic has messages from before feature level 16, whose size in the log is unknown
 * @param firstUnreadOffsets by queue ID, the offset of the first unread message that is not deleted; only queues that have such a
 *     message are present
 * @param slowestGroup the consumer group that has not read the oldest unread message; empty if nothing is unread, or if the topic
 *     has no consumer group
 * @param mostLaggingGroup its name is empty if {@code slowestGroup} is
 * @param oldestUnreadLogIndex the log index of the oldest unread message; {@link #NOTHING_UNREAD} if there is none
 * @param oldestUnreadMillis the store time of that message; 0 if there is none
 * @param oldestMessage the oldest retained message
 * @param holdsTraces whether the messages are traces, which never count as unread and are deleted first
 */
public record TopicBacklog(
        TopicView topic,
        long storedBytes,
        long retainedBytes,
        long retainedLogBytes,
        long unreadBytes,
        long pendingBytes,
        FinishedMessages finished,
        List<Charge> charges,
        boolean protectsPendingRetries,
        boolean sizesAreLowerBounds,
        Map<Integer, Long> firstUnreadOffsets,
        Optional<String> slowestGroup,
        MostLaggingGroup mostLaggingGroup,
        long oldestUnreadLogIndex,
        long oldestUnreadMillis,
        Optional<MessagePosition> oldestMessage,
        boolean holdsTraces) {

    /** The {@link #oldestUnreadLogIndex} of a topic without unread messages. It is above every log index. */
    public static final long NOTHING_UNREAD = Long.MAX_VALUE;

    /** Bytes of a dead-letter or retry topic that count against the share of a topic. */
    public record Charge(TopicView payer, long bytes) {

        /** Returns whether the payer is an origin, whose sends can be rejected. Otherwise, it is a dead-letter or retry topic. */
        boolean isPaid() {
            return !OriginProtection.appliesTo(payer);
        }
    }

    public TopicBacklog {
        firstUnreadOffsets = Collections.unmodifiableMap(
                new HashMap<>(firstUnreadOffsets)); // Map.copyOf is slow with consecutive keys.
    }

    /** Returns whether the topic's settings keep a lack of space from deleting some of its messages. */
    public static boolean hasUndeletableMessages(TopicView topic) {
        return !topic.isDeleted() && (topic.keepsAllWhenFull() || topic.rejectsWhenFull());
    }

    /** Returns the size of the messages that a lack of space never deletes. */
    public long undeletableBytes() {
        if (hasUndeletableMessages(topic)) {
            return topic.keepsAllWhenFull() ? retainedBytes : unreadBytes;
        }
        return charges.isEmpty() ? 0 : unreadBytes;
    }

    /** Returns the bytes that count against the topic's share by its own settings. Nothing can reject a pending message when it is due. */
    long ownShareBytes() {
        if (!hasUndeletableMessages(topic)) {
            return 0;
        }
        long chargedBytes = charges.stream().mapToLong(Charge::bytes).sum();
        return Math.max(0, undeletableBytes() - chargedBytes) + pendingBytes;
    }

    /**
     * Returns the size of the messages that a lack of space deletes last or never. A long retention exists for replays, so read messages
     * are then needed too.
     */
    public long neededBytes() {
        if (topic.isDeleted() || holdsTraces) {
            return 0;
        }
        return hasLongRetention() ? retainedBytes : unreadBytes;
    }

    boolean hasLongRetention() {
        return topic.retention().compareTo(HistoryPlanner.SHORT_RETENTION_MAX) > 0;
    }

    /** Returns whether the topic is unchanged since an earlier measurement, and the messages that were acknowledged then still are. */
    boolean confirms(TopicBacklog earlier) {
        for (Map.Entry<Integer, OffsetSet> queue :
                earlier.finished.acknowledged().entrySet()) {
            long firstUnread = firstUnreadOffsets.getOrDefault(queue.getKey(), Long.MAX_VALUE);
            OffsetSet now = finished.acknowledged().getOrDefault(queue.getKey(), new OffsetSet());
            if (queue.getValue().countShared(now) < queue.getValue().count(firstUnread, Long.MAX_VALUE)) {
                return false;
            }
        }
        return topic.equals(earlier.topic);
    }

    /** Returns the size of the read messages before the first unread one of each queue, which a start offset can delete. */
    long leadingReadBytes() {
        return retainedBytes - unreadBytes - finished.bytes();
    }

    /**
     * Returns the age of the oldest unread message as a fraction of the retention, even of one whose grace period has not ended.
     * Without a consumer group, expiry is normal, so only a queue's very first message counts, or a dead-letter message.
     */
    public double unreadAgeRatio(long nowMillis) {
        boolean expires = !topic.isDeleted()
                && !topic.retainsForever()
                && !topic.isImporting()
                && topic.compaction().cleanup().deletes();
        boolean awaitsReader = slowestGroup.isPresent()
                || topic.redriveConsumerGroup().isPresent()
                || oldestMessage.filter(first -> first.offset() == 0).isPresent();
        return expires && awaitsReader && oldestUnreadMillis > 0
                ? (double) Math.max(0, nowMillis - oldestUnreadMillis)
                        / topic.retention().toMillis()
                : 0;
    }

    /** Returns the same measurements for a topic whose settings have changed. */
    public TopicBacklog withTopic(TopicView changed) {
        return copyWith(changed, charges, protectsPendingRetries);
    }

    TopicBacklog withProtection(List<Charge> newCharges, boolean protectsPending) {
        return copyWith(topic, newCharges, protectsPending);
    }

    private TopicBacklog copyWith(TopicView changed, List<Charge> newCharges, boolean protectsPending) {
        return new TopicBacklog(
                changed,
                storedBytes,
                retainedBytes,
                retainedLogBytes,
                unreadBytes,
                pendingBytes,
                finished,
                newCharges,
                protectsPending,
                sizesAreLowerBounds,
                firstUnreadOffsets,
                slowestGroup,
                mostLaggingGroup,
                oldestUnreadLogIndex,
                oldestUnreadMillis,
                oldestMessage,
                holdsTraces);
    }

    /** Returns whether the topic has unread messages, including those that the sizes leave out. */
    public boolean hasUnread() {
        return !firstUnreadOffsets.isEmpty();
    }
}
