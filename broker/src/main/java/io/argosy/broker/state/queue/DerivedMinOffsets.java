package io.argosy.broker.state.queue;

import static io.argosy.broker.state.queue.QueueIndex.key;
import static io.argosy.broker.state.queue.TopicOffsets.QUEUES_PER_BLOCK;

import io.argosy.broker.state.saved.SavedMessageTable;
import io.argosy.broker.state.saved.SavedQueue;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.topic.TopicTable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Derives the minimum offsets of queues from the last trim, on demand. These are the rules of feature levels below 21, which apply
 * until the first job has stored the offsets. The applier thread writes; any thread may read.
 */
final class DerivedMinOffsets {

    /** The number of index rows that are scanned for a queue's new minimum offset before a binary search is cheaper. */
    private static final int SCANNED_ROWS_MAX = 32;

    private final StateStore store;
    private final TopicTable topics;
    private final SavedMessageTable savedMessages;
    private final QueueOffsetCache offsets;
    private final Supplier<QueueIndexReader> reader;
    private volatile ExpiryFloors expiryFloors;

    DerivedMinOffsets(
            StateStore store,
            TopicTable topics,
            SavedMessageTable savedMessages,
            QueueOffsetCache offsets,
            Supplier<QueueIndexReader> reader) {
        this.store = store;
        this.topics = topics;
        this.savedMessages = savedMessages;
        this.offsets = offsets;
        this.reader = reader;
        this.expiryFloors = new ExpiryFloors(store);
    }

    void reload(StateStore source) {
        expiryFloors = new ExpiryFloors(source);
    }

    ExpiryFloors expiryFloors() {
        return expiryFloors;
    }

    boolean retains(int topicId, int queueId, ConsecutiveMessageRange range, TrimPoint point) {
        return retentionBoundary(topicId, queueId, point).retains(range);
    }

    long minOffset(int topicId, int queueId, TrimPoint point) {
        TopicOffsets cache = offsets.find(topicId, queueId);
        if (cache == null || (point.logIndex() == 0 && point.timeMillis() == 0)) {
            return 0;
        }
        if (cache.minOffsetTrimGenerations.get(queueId) == point.generation()) {
            return cache.minOffsets.get(queueId);
        }
        long max = offsets.endOffset(topicId, queueId);
        Optional<MessagePosition> first =
                firstRetainedMessage(topicId, queueId, cache.minOffsets.get(queueId), max, point);
        first.ifPresent(position -> cache.firstMessages.set(queueId, position));
        long found = first.map(MessagePosition::offset).orElse(max);
        // Two threads may cache the queue's minimum offset concurrently, before and after retention has deleted more
        // messages. Both results are lower bounds of the true minimum, so keep the higher one.
        cache.minOffsets.accumulateAndGet(queueId, found, Math::max);
        cache.minOffsetTrimGenerations.accumulateAndGet(queueId, point.generation(), Math::max);
        return cache.minOffsets.get(queueId);
    }

    /**
     * Returns the first message in [floor, max) that is retained after the given trim. This runs for every queue after
     * every trim. It reads nothing if the trim has not reached the queue, and otherwise scans forward from the previous
     * result, because each step of a binary search is a backward seek in the store.
     */
    Optional<MessagePosition> firstRetainedMessage(int topicId, int queueId, long floor, long max, TrimPoint point) {
        if (floor >= max) {
            return Optional.empty();
        }
        RetentionBoundary boundary = retentionBoundary(topicId, queueId, point);
        Optional<MessagePosition> previous =
                offsets.cachedFirstMessage(topicId, queueId).filter(first -> first.offset() <= floor);
        if (previous.isPresent() && previous.get().offset() == floor && boundary.retains(previous.get())) {
            return previous;
        }
        TopicOffsets cache = offsets.find(topicId, queueId);
        int block = queueId / QUEUES_PER_BLOCK;
        if (cache != null
                && cache.trimGenerationByQueueBlock.getAndAccumulate(block, point.generation(), Math::max)
                        < point.generation()) {
            cacheFirstMessages(cache, topicId, block * QUEUES_PER_BLOCK, point);
            return firstRetainedMessage(topicId, queueId, cache.minOffsets.get(queueId), max, point);
        }
        List<MessagePosition> found = new ArrayList<>(1);
        int[] rowsLeft = {SCANNED_ROWS_MAX};
        reader.get()
                .scanRows(
                        topicId,
                        queueId,
                        previous.map(MessagePosition::indexRowBaseOffset).orElse(0L),
                        max,
                        row -> {
                            row.firstMatching(floor, max, boundary::retains).ifPresent(found::add);
                            return found.isEmpty() && --rowsLeft[0] > 0;
                        });
        if (rowsLeft[0] > 0) {
            return found.stream().findFirst();
        }
        long offset = reader.get().binarySearchOffset(topicId, queueId, floor, max, boundary::retains);
        // A later trim can delete the row meanwhile. The offset is then still a lower bound of the result.
        return offset >= max
                ? Optional.empty()
                : reader.get()
                        .readPosition(topicId, queueId, offset)
                        .or(() -> firstRetainedMessage(topicId, queueId, offset + 1, max, point));
    }

    /**
     * Caches the first retained messages of a block of queues. A seek costs about as much as reading
     * {@link #SCANNED_ROWS_MAX} rows, so the scan ends at the first queue that has more.
     */
    private void cacheFirstMessages(TopicOffsets cache, int topicId, int firstQueueId, TrimPoint point) {
        int endQueueId = Math.min(firstQueueId + QUEUES_PER_BLOCK, cache.minOffsets.length());
        Map<Integer, List<QueueIndexRow>> rowsByQueue = new HashMap<>();
        store.scan(Family.QUEUE_INDEX, key(topicId, firstQueueId, 0), key(topicId, endQueueId, 0), (key, value) -> {
            List<QueueIndexRow> rows =
                    rowsByQueue.computeIfAbsent(ByteBuffer.wrap(key).getInt(Integer.BYTES), id -> new ArrayList<>());
            rows.add(QueueIndexRow.of(key, value));
            return rows.size() < SCANNED_ROWS_MAX;
        });
        rowsByQueue.forEach((queueId, rows) -> {
            RetentionBoundary boundary = retentionBoundary(topicId, queueId, point);
            long floor = cache.minOffsets.get(queueId);
            long max = offsets.endOffset(topicId, queueId);
            Optional<MessagePosition> first = Optional.empty();
            for (int i = 0; floor < max && first.isEmpty() && i < rows.size(); i++) {
                if (i + 1 == rows.size() || rows.get(i + 1).baseOffset() > floor) {
                    first = rows.get(i).firstMatching(floor, max, boundary::retains);
                }
            }
            first.ifPresent(position -> {
                cache.firstMessages.set(queueId, position);
                cache.minOffsets.accumulateAndGet(queueId, position.offset(), Math::max);
            });
        });
    }

    /** Returns the oldest store time that is within the topic's retention, as of the given trim. */
    private long retainedSinceMillis(int topicId, TrimPoint point) {
        return topics.topicIncludingDeleted(topicId)
                .map(topic -> expiryFloors.retainedSince(topic, point.timeMillis()))
                .orElse(Long.MIN_VALUE);
    }

    /**
     * Decides which messages of one queue are retained after a trim. All trimmed messages from the first saved one on are
     * saved, because a trim never leaves a gap after saved messages.
     */
    private record RetentionBoundary(long trimIndex, long firstSavedOffset, long keptSinceMillis) {
        boolean retains(ConsecutiveMessageRange range) {
            return retains(range.endOffset() - 1, range.logIndex(), range.timestampMillis());
        }

        boolean retains(MessagePosition message) {
            return retains(message.offset(), message.logIndex(), message.timestampMillis());
        }

        private boolean retains(long offset, long logIndex, long timestampMillis) {
            return (logIndex > trimIndex || offset >= firstSavedOffset) && timestampMillis >= keptSinceMillis;
        }
    }

    private RetentionBoundary retentionBoundary(int topicId, int queueId, TrimPoint point) {
        long firstSaved = savedMessages
                .find(topicId, queueId)
                .map(SavedQueue::firstOffset)
                .orElse(Long.MAX_VALUE);
        return new RetentionBoundary(point.logIndex(), firstSaved, retainedSinceMillis(topicId, point));
    }
}
