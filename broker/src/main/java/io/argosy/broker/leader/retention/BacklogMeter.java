package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.OffsetSet;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryUsage;
import io.argosy.broker.state.queue.MessagePosition;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Measures the backlog of one topic. It remembers the positions that it has read from the queue index, so that a queue costs a read
 * only if its first or its first unread message has changed. The lock guards these positions.
 */
final class BacklogMeter {

    private final QueueIndex queues;
    private final int topicId;
    private final boolean opensFiles;
    private final FinishedMessageMeter finishedMeter;
    private volatile long finishedFileBytes;

    // By queue ID, the positions at the last measurement.
    private @Nullable MessagePosition[] firstRetained = {};
    private @Nullable MessagePosition[] firstUnread = {};

    /** @param opensFiles whether positions in history files are read. If not, they are estimated from the extents */
    BacklogMeter(QueueIndex queues, int topicId, boolean opensFiles) {
        this.queues = queues;
        this.topicId = topicId;
        this.opensFiles = opensFiles;
        this.finishedMeter = new FinishedMessageMeter(queues, topicId, opensFiles);
    }

    /** Returns the size of the finished messages in history files at the last measurement. Does not block. */
    long finishedFileBytes() {
        return finishedFileBytes;
    }

    /**
     * What the consumer groups of a topic have read.
     *
     * @param acknowledged see {@link FinishedMessageMeter#measure}; empty if finished messages cannot be removed, and so count as unread
     * @param mostLaggingGroup finds that consumer group, given the first unread offsets by queue ID
     * @param knownFinishedFileBytes the result of a meter that opens files, for one that does not
     */
    record Progress(
            SlowestOffsets slowest,
            Optional<IntFunction<OffsetSet>> acknowledged,
            Function<Map<Integer, Long>, Optional<String>> mostLaggingGroup,
            long knownFinishedFileBytes) {

        private MostLaggingGroup mostLaggingGroupOr(String slowestName, Map<Integer, Long> firstUnreadOffsets) {
            return new MostLaggingGroup(
                    () -> mostLaggingGroup.apply(firstUnreadOffsets).or(() -> Optional.of(slowestName)));
        }
    }

    /**
     * Measures the topic. May block on the disk.
     *
     * @param sizesOn whether new messages get a size in the queue index
     */
    synchronized TopicBacklog measure(
            TopicView topic, Progress progress, long pendingBytes, boolean sizesOn, boolean holdsTraces) {
        SlowestOffsets slowest = progress.slowest;
        if (firstUnread.length < topic.queueCount()) {
            firstRetained = Arrays.copyOf(firstRetained, topic.queueCount());
            firstUnread = Arrays.copyOf(firstUnread, topic.queueCount());
        }
        Map<Integer, Long> offsets = new HashMap<>();
        Optional<String> slowestGroup = Optional.empty();
        MessagePosition oldest = null;
        long oldestUnreadLogIndex = TopicBacklog.NOTHING_UNREAD;
        long oldestUnreadMillis = 0;
        long retainedBytes = 0;
        long unmovedBytes = 0;
        long unreadBytes = 0;
        boolean sizesKnown = sizesOn;
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            MessagePosition first = find(firstRetained, queueId, queues.minOffset(topicId, queueId));
            if (first == null) {
                continue;
            }
            // A read_uncommitted consumer can commit past an open transaction, which a cut would abort.
            long readOffset = Math.min(slowest.offset(queueId), queues.stableOffset(topicId, queueId));
            MessagePosition unread = find(firstUnread, queueId, Math.max(first.offset(), readOffset));
            // The end is 0 if the topic was deleted permanently in the meantime.
            long endBytes = queues.cumulativeQueueBytes(topicId, queueId);
            retainedBytes += Math.max(0, endBytes - first.queueBytesBefore());
            if (queues.hasGaps(topicId)) {
                long movedBytes = queues.history()
                        .lastExtent(topicId, queueId)
                        .map(HistoryExtent::queueBytesAtEnd)
                        .orElse(0L);
                unmovedBytes += Math.max(0, endBytes - Math.max(movedBytes, first.queueBytesBefore()));
            }
            sizesKnown &= first.hasSize();
            oldest = oldest == null || first.logIndex() < oldest.logIndex() ? first : oldest;
            if (unread != null && !holdsTraces) {
                offsets.put(queueId, unread.offset());
                unreadBytes += Math.max(0, endBytes - unread.queueBytesBefore());
                if (unread.logIndex() < oldestUnreadLogIndex) {
                    oldestUnreadLogIndex = unread.logIndex();
                    oldestUnreadMillis = unread.timestampMillis();
                    slowestGroup = slowest.group(queueId);
                }
            }
        }
        HistoryUsage.TopicUsage moved = queues.historyUsage().of(topicId);
        long savedBytes = queues.savedMessages().bytesOf(topicId);
        // The retained part of an extent is an estimate, which a gap can make wrong by any amount.
        long logBytes = queues.hasGaps(topicId)
                ? unmovedBytes
                : Math.max(sizesKnown ? 0 : savedBytes, retainedBytes - moved.retainedLogBytes());
        long physicalBytes = logBytes + moved.retainedBytes();
        long backlogBytes;
        if (offsets.isEmpty()) {
            backlogBytes = 0;
        } else if (queues.hasGaps(topicId) && !topic.isCompacted()) {
            backlogBytes = storedBytesFrom(offsets);
        } else if (physicalBytes == retainedBytes || retainedBytes == 0) {
            backlogBytes = Math.max(unreadBytes, physicalBytes - retainedBytes);
        } else {
            // Moved messages can take more or less space than in the log. The unread ones are assumed to change like
            // all.
            backlogBytes = (long) (physicalBytes * ((double) unreadBytes / retainedBytes));
        }
        backlogBytes = Math.min(physicalBytes, backlogBytes);
        FinishedMessages finished = FinishedMessages.NONE;
        if (progress.acknowledged.isPresent() && sizesKnown && savedBytes == 0) {
            finished = finishedMeter.measure(offsets, progress.acknowledged.get());
            if (!opensFiles && progress.knownFinishedFileBytes > 0) {
                finished = finished.withFileBytes(Math.min(progress.knownFinishedFileBytes, fileBytesFrom(offsets)));
            }
            finished = finished.limitedTo(backlogBytes);
        }
        finishedFileBytes = finished.fileBytes();
        return new TopicBacklog(
                topic,
                // The topic's part of the log is an estimate near the trim index, whereas its retained bytes are exact.
                Math.max(physicalBytes, queues.logBytes(topicId) + savedBytes + moved.storedBytes()),
                physicalBytes,
                logBytes,
                backlogBytes - finished.bytes(),
                pendingBytes,
                finished,
                List.of(),
                /* protectsPendingRetries= */ false,
                !sizesKnown,
                offsets,
                slowestGroup,
                slowestGroup
                        .map(name -> progress.mostLaggingGroupOr(name, offsets))
                        .orElse(MostLaggingGroup.NONE),
                oldestUnreadLogIndex,
                oldestUnreadMillis,
                Optional.ofNullable(oldest),
                holdsTraces);
    }

    /** Returns the space that the messages from an offset of each queue on take. Their size in the log would include the gaps. */
    private long storedBytesFrom(Map<Integer, Long> offsets) {
        long bytes = fileBytesFrom(offsets);
        for (Map.Entry<Integer, Long> queue : offsets.entrySet()) {
            int queueId = queue.getKey();
            long firstInLog = Math.max(queue.getValue(), queues.history().endOffset(topicId, queueId));
            bytes += Math.max(
                    0, queues.cumulativeQueueBytes(topicId, queueId) - finishedMeter.bytesBefore(queueId, firstInLog));
        }
        return bytes;
    }

    private long fileBytesFrom(Map<Integer, Long> offsets) {
        long bytes = 0;
        for (Map.Entry<Integer, Long> queue : offsets.entrySet()) {
            bytes += queues.history().fileBytesFrom(topicId, queue.getKey(), queue.getValue());
        }
        return bytes;
    }

    /** Returns the first retained message at or after the offset; null if there is none. */
    private @Nullable MessagePosition find(@Nullable MessagePosition[] cache, int queueId, long offset) {
        MessagePosition known = cache[queueId];
        if (known == null || known.offset() != offset) {
            Optional<MessagePosition> found = opensFiles
                    ? queues.firstMessageAtOrAfter(topicId, queueId, offset)
                    : queues.estimateFirstMessageAtOrAfter(topicId, queueId, offset);
            cache[queueId] = found.orElse(null);
        }
        return cache[queueId];
    }
}
