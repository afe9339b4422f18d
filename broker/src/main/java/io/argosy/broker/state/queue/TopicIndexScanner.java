package io.argosy.broker.state.queue;

import io.argosy.broker.state.store.StateStore.Family;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Reads the index of many queues of one topic, in ascending order of their IDs. One scan of the store reads the first rows of
 * several queues, because a seek costs as much as reading dozens of rows. Not thread-safe; methods fail as {@link
 * QueueIndex#locate} does.
 */
public final class TopicIndexScanner {

    private static final int ROWS_PER_QUEUE_MAX = 32;

    private final QueueIndex index;
    private final QueueIndexReader reader;
    private final QueueOffsetCache offsets;
    private final int topicId;

    private final Map<Integer, List<QueueIndexRow>> rowsByQueue = new HashMap<>();
    private int scannedEndQueueId;

    TopicIndexScanner(QueueIndex index, QueueIndexReader reader, QueueOffsetCache offsets, int topicId) {
        this.index = index;
        this.reader = reader;
        this.offsets = offsets;
        this.topicId = topicId;
    }

    /**
     * Returns the offset of the first retained range that passes a monotonic test, or else the queue's end offset. The result is
     * meant to become the start offset, so its position is cached. An offloaded extent is retained as a whole.
     */
    public long firstOffsetMatching(int queueId, Predicate<ConsecutiveMessageRange> passes) {
        long from = index.minOffset(topicId, queueId);
        long end = index.maxOffset(topicId, queueId);
        for (QueueIndexRow row : from < end ? leadingRows(queueId) : List.<QueueIndexRow>of()) {
            if (row.baseOffset() > from || from >= end) {
                break;
            }
            Optional<MessagePosition> first = row.firstMatching(from, end, passes);
            if (first.isPresent()) {
                offsets.cacheFirstMessage(topicId, queueId, first.get());
                return first.get().offset();
            }
            from = Math.max(from, row.lastRangeBelow(Long.MAX_VALUE).endOffset());
        }
        return from >= end ? end : reader.searchWithoutDownloads(topicId, queueId, from, end, passes);
    }

    /**
     * Visits the whole ranges of a queue without a gap, from the one that holds the offset, until the visitor returns false. It
     * can pass over ranges that are deleted meanwhile.
     */
    public void visitRanges(int queueId, long offset, Predicate<ConsecutiveMessageRange> visitor) {
        long end = index.maxOffset(topicId, queueId);
        var ranges = new ContiguousRanges(offset, end, visitor);
        for (QueueIndexRow row : offset < end ? leadingRows(queueId) : List.<QueueIndexRow>of()) {
            if (!ranges.test(row)) {
                break;
            }
        }
        index.visitRemainingRanges(topicId, queueId, ranges);
    }

    /** Returns some of the queue's first rows that are not moved, in order. They may have gaps. */
    private List<QueueIndexRow> leadingRows(int queueId) {
        if (queueId >= scannedEndQueueId) {
            rowsByQueue.clear();
            scannedEndQueueId = queueId + TopicOffsets.QUEUES_PER_BLOCK;
            reader.store()
                    .scan(
                            Family.QUEUE_INDEX,
                            QueueIndex.key(topicId, queueId, 0),
                            QueueIndex.key(topicId, scannedEndQueueId, 0),
                            (key, value) -> {
                                int id = ByteBuffer.wrap(key).getInt(Integer.BYTES);
                                List<QueueIndexRow> rows = rowsByQueue.computeIfAbsent(id, absent -> new ArrayList<>());
                                rows.add(QueueIndexRow.of(key, value));
                                scannedEndQueueId = rows.size() < ROWS_PER_QUEUE_MAX ? scannedEndQueueId : id + 1;
                                return rows.size() < ROWS_PER_QUEUE_MAX;
                            });
        }
        List<QueueIndexRow> rows = new ArrayList<>(rowsByQueue.getOrDefault(queueId, List.of()));
        reader.buffer().bufferedRowOf(topicId, queueId).ifPresent(rows::add);
        return rows;
    }
}
