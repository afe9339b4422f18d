package io.argosy.broker.leader.retention;

import io.argosy.broker.state.queue.MessagePosition;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Measures the backlog of one topic. It remembers the positions that it has read from the queue index, so that a queue
 * costs a store read only if its first unread message has changed. The lock guards these positions; callers are
 * request threads, which may block.
 */
final class BacklogMeter {

    private final QueueIndex queues;
    private final int topicId;

    /** By queue ID, the first unread message at the last measurement. */
    private @Nullable MessagePosition[] firstUnread = {};

    /**
     * By queue ID, the first message that was still in the log, for queues with saved unread messages. If there was
     * none, the position has the queue's end offset and log index 0.
     */
    private final Map<Integer, MessagePosition> firstLogPositionsByQueue = new HashMap<>();

    /** The queues below this ID are known to have no retained message from before feature level 16. */
    private int queuesWithKnownSizes;

    BacklogMeter(QueueIndex queues, int topicId) {
        this.queues = queues;
        this.topicId = topicId;
    }

    /**
     * Measures the topic. May block on the state store.
     *
     * @param sizesOn whether new messages get a size in the queue index
     */
    synchronized TopicBacklog measure(TopicView topic, SlowestOffsets slowest, boolean sizesOn) {
        if (firstUnread.length < topic.queueCount()) {
            firstUnread = Arrays.copyOf(firstUnread, topic.queueCount());
        }
        long trimIndex = queues.trimIndex();
        Map<Integer, Long> offsets = new HashMap<>();
        Optional<String> slowestGroup = Optional.empty();
        long oldestLogIndex = TopicBacklog.NOTHING_UNREAD;
        long unreadBytes = 0;
        long unreadLogBytes = 0;
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            MessagePosition first = findFirstUnread(queueId, slowest.offset(queueId));
            if (first == null) {
                continue;
            }
            offsets.put(queueId, first.offset());
            if (first.logIndex() < oldestLogIndex) {
                oldestLogIndex = first.logIndex();
                slowestGroup = slowest.group(queueId);
            }
            MessagePosition inLog = first.logIndex() > trimIndex ? first : findFirstInLog(queueId, trimIndex);
            // The end is 0 if the topic was deleted permanently in the meantime.
            long endBytes = queues.cumulativeQueueBytes(topicId, queueId);
            unreadBytes += Math.max(0, endBytes - first.queueBytesBefore());
            unreadLogBytes += inLog == null ? 0 : Math.max(0, endBytes - inLog.queueBytesBefore());
        }
        // The topic's part of the log is an estimate near the trim index, whereas its unread bytes are exact.
        long storedBytes = Math.max(queues.logBytes(topicId), unreadLogBytes) + unreadBytes - unreadLogBytes;
        return new TopicBacklog(
                topic,
                storedBytes,
                unreadBytes,
                unreadLogBytes,
                !sizesOn || hasMessagesOfUnknownSize(topic),
                offsets,
                slowestGroup,
                oldestLogIndex);
    }

    /** Returns the first retained message at or after the offset; null if there is none. */
    private @Nullable MessagePosition findFirstUnread(int queueId, long offset) {
        long end = queues.maxOffset(topicId, queueId);
        long from = offset >= end ? end : Math.max(offset, queues.minOffset(topicId, queueId));
        MessagePosition known = firstUnread[queueId];
        if (from >= end) {
            firstUnread[queueId] = null;
        } else if (known == null || known.offset() != from) {
            firstUnread[queueId] = positionFrom(queueId, from);
        }
        return firstUnread[queueId];
    }

    /** Returns the first retained message after the trim index; null if there is none. */
    private @Nullable MessagePosition findFirstInLog(int queueId, long trimIndex) {
        MessagePosition known = firstLogPositionsByQueue.get(queueId);
        if (known != null && known.logIndex() > trimIndex) {
            return known;
        }
        if (known != null && known.offset() == queues.maxOffset(topicId, queueId)) {
            return null;
        }
        long offset = queues.firstOffsetFromLogIndex(topicId, queueId, trimIndex + 1);
        MessagePosition found = positionFrom(queueId, offset);
        firstLogPositionsByQueue.put(queueId, found == null ? new MessagePosition(offset, 0, 0, 0, 0, false) : found);
        return found;
    }

    private @Nullable MessagePosition positionFrom(int queueId, long offset) {
        return queues.firstMessageAtOrAfter(topicId, queueId, offset).orElse(null);
    }

    /** Messages without a size are the oldest of their queue, and a queue that has none never gets one again. */
    private boolean hasMessagesOfUnknownSize(TopicView topic) {
        while (queuesWithKnownSizes < topic.queueCount()
                && queues.firstMessageAtOrAfter(topicId, queuesWithKnownSizes, 0)
                        .map(MessagePosition::hasSize)
                        .orElse(true)) {
            queuesWithKnownSizes++;
        }
        return queuesWithKnownSizes < topic.queueCount();
    }
}
