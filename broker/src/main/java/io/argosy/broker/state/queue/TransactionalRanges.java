package io.argosy.broker.state.queue;

import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Knows where each open Kafka transaction begins in each queue, and which transactions were aborted. A range of the queue index
 * names its transaction by the log index of its BEGIN. The applier thread writes; any thread may read.
 *
 * <p>The rows are in {@link Family#RECENT_IDS}, big endian, with sizes in bytes. An aborted row is deleted one command later than its
 * records, so that a reader that misses it can already see that they are gone.
 *
 * <pre>
 * key                                                  value
 * 0x88, topic ID (4), queue ID (4), begin index (8)    open: the offset of the first record (8)
 * 0x89, topic ID (4), queue ID (4), begin index (8)    aborted: the queue's end offset (8) and the log index (8) at the abort
 * </pre>
 */
public final class TransactionalRanges {

    /** Bounds the time that applying a command takes. Later commands delete the other rows. */
    private static final int DELETIONS_MAX = 16_384;

    /** A queue of a topic. */
    public record Queue(int topicId, int queueId) {}

    /** The oldest open transaction of a queue. */
    public record Oldest(long firstOffset, long beginIndex) {}

    private final StateStore store;
    private volatile Map<Long, Map<Queue, Long>> firstOffsetsByTransaction = Map.of();
    private volatile Map<Queue, Oldest> visibleOldest = Map.of();

    /** Includes at least the topics that have an aborted row. */
    private final Set<Integer> topicsWithAborts = ConcurrentHashMap.newKeySet();

    // Only the applier thread uses the following fields.
    private final Map<Queue, NavigableMap<Long, Long>> transactionsByFirstOffset = new HashMap<>();
    private final List<Queue> changedQueues = new ArrayList<>();
    private final StoreWriteBuffer writes = new StoreWriteBuffer(Family.RECENT_IDS);
    private int deletions;

    TransactionalRanges(StateStore store) {
        this.store = store;
        reload();
    }

    /** Does not block. */
    public Optional<Oldest> oldestOpen(int topicId, int queueId) {
        Map<Queue, Oldest> oldest = visibleOldest;
        return oldest.isEmpty() ? Optional.empty() : Optional.ofNullable(oldest.get(new Queue(topicId, queueId)));
    }

    /** Returns false if no stored record of the topic is known to be aborted. Does not block. */
    public boolean hasAborts(int topicId) {
        return topicsWithAborts.contains(topicId);
    }

    /** Returns a log index that precedes all open records of the topics; {@link Long#MAX_VALUE} if they have none. */
    public long oldestBeginIndexOf(Set<Integer> topicIds) {
        return visibleOldest.entrySet().stream()
                .filter(entry -> topicIds.contains(entry.getKey().topicId))
                .mapToLong(entry -> entry.getValue().beginIndex)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Returns the queues that have records of an open transaction, with the offset of the first. Does not block. */
    public Map<Queue, Long> firstOffsetsOf(long beginIndex) {
        return Collections.unmodifiableMap(firstOffsetsByTransaction.getOrDefault(beginIndex, Map.of()));
    }

    public boolean contains(long beginIndex, int topicId, int queueId) {
        return firstOffsetsOf(beginIndex).containsKey(new Queue(topicId, queueId));
    }

    /** Unlike {@link #contains}, this turns false only once {@link #isAborted} knows the outcome. */
    boolean isStoredAsOpen(int topicId, int queueId, long beginIndex) {
        return store.get(Family.RECENT_IDS, key(KeyRange.OPEN_RANGES, topicId, queueId, beginIndex))
                .isPresent();
    }

    boolean isAborted(int topicId, int queueId, long beginIndex) {
        return beginIndex == ConsecutiveMessageRange.ALWAYS_ABORTED
                || (topicsWithAborts.contains(topicId)
                        && store.get(Family.RECENT_IDS, key(KeyRange.ABORTED_RANGES, topicId, queueId, beginIndex))
                                .isPresent());
    }

    /** Records a batch of an open transaction, and returns whether it is the first in its queue. */
    public boolean add(long beginIndex, int topicId, int queueId, long offset) {
        boolean isFirst = !contains(beginIndex, topicId, queueId);
        if (isFirst) {
            Queue queue = new Queue(topicId, queueId);
            remember(firstOffsetsByTransaction, beginIndex, queue, offset);
            changedQueues.add(queue);
            writes.put(
                    key(KeyRange.OPEN_RANGES, topicId, queueId, beginIndex),
                    ByteBuffer.allocate(Long.BYTES).putLong(offset).array());
        }
        return isFirst;
    }

    private void remember(Map<Long, Map<Queue, Long>> firstOffsets, long beginIndex, Queue queue, long offset) {
        firstOffsets
                .computeIfAbsent(beginIndex, index -> new ConcurrentHashMap<>())
                .put(queue, offset);
        transactionsByFirstOffset.computeIfAbsent(queue, key -> new TreeMap<>()).put(offset, beginIndex);
    }

    /** Ends a transaction, and returns its queues. */
    Set<Queue> end(long beginIndex) {
        Map<Queue, Long> firstOffsets =
                Objects.requireNonNullElse(firstOffsetsByTransaction.remove(beginIndex), Map.of());
        firstOffsets.forEach((queue, offset) -> {
            transactionsByFirstOffset.computeIfPresent(
                    queue, (key, open) -> open.remove(offset, beginIndex) && open.isEmpty() ? null : open);
            changedQueues.add(queue);
            writes.delete(key(KeyRange.OPEN_RANGES, queue.topicId, queue.queueId, beginIndex));
        });
        return firstOffsets.keySet();
    }

    void markAborted(long beginIndex, Queue queue, long endOffset, long logIndex) {
        topicsWithAborts.add(queue.topicId);
        writes.put(
                key(KeyRange.ABORTED_RANGES, queue.topicId, queue.queueId, beginIndex),
                ByteBuffer.allocate(16).putLong(endOffset).putLong(logIndex).array());
    }

    /** Deletes the leading aborted rows of a queue whose records all lie below the offset. */
    void forgetBelowOffset(int topicId, int queueId, long offset) {
        forget(topicId, queueId, queueId + 1, value -> value.getLong(0) <= offset, false);
    }

    /** Deletes a topic's rows of the transactions that were aborted up to a log index to which it is compacted. */
    void forgetUpToIndex(int topicId, long logIndex) {
        forget(topicId, 0, Integer.MAX_VALUE, value -> value.getLong(Long.BYTES) <= logIndex, true);
    }

    private void forget(
            int topicId, int fromQueueId, int toQueueId, Predicate<ByteBuffer> isUnneeded, boolean passesOthers) {
        if (topicsWithAborts.contains(topicId) && deletions < DELETIONS_MAX) {
            store.scan(
                    Family.RECENT_IDS,
                    key(KeyRange.ABORTED_RANGES, topicId, fromQueueId, 0),
                    key(KeyRange.ABORTED_RANGES, topicId, toQueueId, 0),
                    (key, value) -> {
                        if (!isUnneeded.test(ByteBuffer.wrap(value))) {
                            return passesOthers;
                        }
                        writes.delete(key);
                        return ++deletions < DELETIONS_MAX;
                    });
        }
    }

    void onTopicDeleted(int topicId) {
        if (topicsWithAborts.remove(topicId)) {
            writes.deleteRange(
                    key(KeyRange.ABORTED_RANGES, topicId, 0, 0), key(KeyRange.ABORTED_RANGES, topicId + 1, 0, 0));
        }
    }

    void writeTo(StateStore.Batch batch) {
        writes.drainTo(batch);
        deletions = 0;
    }

    /** Call it before the end offsets of the same batch are published. */
    void publishChanges() {
        publishTo(visibleOldest, changedQueues);
        changedQueues.clear();
    }

    private void publishTo(Map<Queue, Oldest> oldest, Collection<Queue> queues) {
        for (Queue queue : queues) {
            NavigableMap<Long, Long> open = transactionsByFirstOffset.get(queue);
            oldest.compute(
                    queue,
                    (key, before) -> open == null
                            ? null
                            : new Oldest(open.firstKey(), open.firstEntry().getValue()));
        }
    }

    void reload() {
        writes.clear();
        changedQueues.clear();
        transactionsByFirstOffset.clear();
        Map<Long, Map<Queue, Long>> firstOffsets = new ConcurrentHashMap<>();
        store.scan(KeyRange.OPEN_RANGES, (key, value) -> {
            ByteBuffer place = ByteBuffer.wrap(key);
            remember(
                    firstOffsets,
                    place.getLong(9),
                    new Queue(place.getInt(1), place.getInt(5)),
                    ByteBuffer.wrap(value).getLong());
            return true;
        });
        for (int[] next = {0}; next[0] >= 0; ) {
            byte[] from = key(KeyRange.ABORTED_RANGES, next[0], 0, 0);
            next[0] = -1;
            store.scan(Family.RECENT_IDS, from, KeyRange.ABORTED_RANGES.end(), (key, value) -> {
                next[0] = ByteBuffer.wrap(key).getInt(1) + 1;
                topicsWithAborts.add(next[0] - 1);
                return false;
            });
        }
        Map<Queue, Oldest> oldest = new ConcurrentHashMap<>();
        publishTo(oldest, transactionsByFirstOffset.keySet());
        firstOffsetsByTransaction = firstOffsets;
        visibleOldest = oldest;
    }

    private static byte[] key(KeyRange range, int topicId, int queueId, long beginIndex) {
        return range.newKey(16)
                .putInt(topicId)
                .putInt(queueId)
                .putLong(beginIndex)
                .array();
    }
}
