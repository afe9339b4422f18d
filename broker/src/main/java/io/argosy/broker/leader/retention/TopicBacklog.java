package io.argosy.broker.leader.retention;

import io.argosy.broker.state.topic.TopicView;
import java.util.Map;
import java.util.Optional;

/**
 * The space that a topic takes in one broker group, and the position of its unread messages. {@link TopicBacklogs}
 * defines "unread". All sizes are bytes of log, so they include framing and count compressed messages as stored.
 *
 * @param storedBytes the topic's part of the log, plus its saved messages. The log also holds the topic's delayed
 *     messages, and its expired messages until a trim reaches them
 * @param unreadBytes the size of the unread messages, whether they are in the log or saved
 * @param unreadLogBytes the part of {@code unreadBytes} that is still in the log
 * @param sizesAreLowerBounds whether the topic has messages from before feature level 16, which the sizes leave out
 * @param firstUnreadOffsets by queue ID, the offset of the first unread message that is not deleted; only queues that
 *     have such a message are present
 * @param slowestGroup the consumer group that has not read the oldest unread message; empty if nothing is unread, or if
 *     the topic has no consumer group
 * @param oldestUnreadLogIndex the log index of the oldest unread message; {@link #NOTHING_UNREAD} if there is none
 */
public record TopicBacklog(
        TopicView topic,
        long storedBytes,
        long unreadBytes,
        long unreadLogBytes,
        boolean sizesAreLowerBounds,
        Map<Integer, Long> firstUnreadOffsets,
        Optional<String> slowestGroup,
        long oldestUnreadLogIndex) {

    /** The {@link #oldestUnreadLogIndex} of a topic without unread messages. It is above every log index. */
    public static final long NOTHING_UNREAD = Long.MAX_VALUE;

    public TopicBacklog {
        firstUnreadOffsets = Map.copyOf(firstUnreadOffsets);
    }

    /** Returns the same measurements for a topic whose settings have changed. */
    public TopicBacklog withTopic(TopicView changed) {
        return new TopicBacklog(
                changed,
                storedBytes,
                unreadBytes,
                unreadLogBytes,
                sizesAreLowerBounds,
                firstUnreadOffsets,
                slowestGroup,
                oldestUnreadLogIndex);
    }

    /** Returns whether the topic has unread messages, including those that the sizes leave out. */
    public boolean hasUnread() {
        return !firstUnreadOffsets.isEmpty();
    }
}
