package io.argosy.broker.state.saved;

import io.argosy.broker.state.command.ReleaseSavedMessages;
import io.argosy.broker.state.command.SaveMessages;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The replicated state of saved messages. It holds one {@link SavedQueue} in memory for each queue that has saved
 * messages, and reads the messages from the store on demand. The queue index owns this table and applies commands to
 * it, because readers must see the changes of both in a fixed order. The applier thread writes; any thread may read.
 */
public final class SavedMessageTable {

    /** Looks up the offset that the next message of a queue will get; empty if the queue does not exist. */
    @FunctionalInterface
    public interface NextOffsets {
        OptionalLong of(int topicId, int queueId);
    }

    private record QueueKey(int topicId, int queueId) {}

    /** The state that readers see. A snapshot replaces it as a whole. */
    private record PublishedView(Map<QueueKey, SavedQueue> queues, Map<Integer, Long> bytesByTopic) {

        PublishedView() {
            this(new ConcurrentHashMap<>(), new ConcurrentHashMap<>());
        }

        void set(QueueKey key, Optional<SavedQueue> queue) {
            SavedQueue before = queue.isPresent() ? queues.put(key, queue.get()) : queues.remove(key);
            long added = queue.map(SavedQueue::bytes).orElse(0L) - (before == null ? 0 : before.bytes());
            long total = bytesByTopic.getOrDefault(key.topicId, 0L) + added;
            if (total == 0) {
                bytesByTopic.remove(key.topicId);
            } else {
                bytesByTopic.put(key.topicId, total);
            }
        }
    }

    private final StateStore store;
    private volatile PublishedView publishedView = new PublishedView();

    // Only the applier thread uses the following fields.
    /** The saved queues by topic id and queue id, including changes that are not written to the store yet. */
    private final Map<Integer, Map<Integer, SavedQueue>> queuesByTopicId = new HashMap<>();

    private final Set<QueueKey> dirtyQueues = new HashSet<>();
    private final StoreWriteBuffer pendingWrites = new StoreWriteBuffer(Family.SAVED);

    public SavedMessageTable(StateStore store) {
        this.store = store;
        reload();
    }

    // The following methods may be called on any thread.

    /** Returns the saved messages of a queue; empty if it has none. Does not block. */
    public Optional<SavedQueue> find(int topicId, int queueId) {
        Map<QueueKey, SavedQueue> queues = publishedView.queues;
        return queues.isEmpty() ? Optional.empty() : Optional.ofNullable(queues.get(new QueueKey(topicId, queueId)));
    }

    /** Returns whether the message at the offset is saved. Does not block. */
    public boolean contains(int topicId, int queueId, long offset) {
        return find(topicId, queueId).filter(queue -> queue.contains(offset)).isPresent();
    }

    /** Returns all queues that have saved messages, in no particular order. Does not block. */
    public List<SavedQueue> queues() {
        return List.copyOf(publishedView.queues.values());
    }

    /** Returns the bytes of a topic's saved messages. Does not block. */
    public long bytesOf(int topicId) {
        return publishedView.bytesByTopic.getOrDefault(topicId, 0L);
    }

    /** Returns the bytes of saved messages by topic id. Topics without saved messages are omitted. Does not block. */
    public Map<Integer, Long> bytesByTopic() {
        return Map.copyOf(publishedView.bytesByTopic);
    }

    /** Returns the bytes of all saved messages. Does not block. */
    public long totalBytes() {
        return publishedView.bytesByTopic.values().stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    /**
     * Reads the consecutive rows that hold the messages [fromOffset, toOffset), until they reach {@code bytesMax}. May
     * block on disk I/O.
     *
     * @return at least one row, or none if the message at {@code fromOffset} is not saved
     */
    public List<SavedRow> read(int topicId, int queueId, long fromOffset, long toOffset, long bytesMax) {
        List<SavedRow> found = new ArrayList<>();
        long[] bytes = {0};
        store.scan(
                Family.SAVED,
                SavedRow.key(topicId, queueId, fromOffset + 1),
                SavedRow.key(topicId, queueId + 1, 0),
                (key, value) -> {
                    SavedRow row = SavedRow.decode(key, value);
                    long wanted = found.isEmpty()
                            ? fromOffset
                            : found.get(found.size() - 1).endOffset();
                    if (!row.contains(topicId, queueId, wanted)) {
                        return false;
                    }
                    found.add(row);
                    bytes[0] += value.length;
                    return row.endOffset() < toOffset && bytes[0] < bytesMax;
                });
        return found;
    }

    /**
     * Returns the change that releases a queue's saved messages below the offset, in whole rows; empty if no row lies
     * entirely below it. May block on disk I/O.
     */
    public Optional<ReleaseSavedMessages.Release> planReleaseBelow(SavedQueue queue, long offset) {
        if (offset <= queue.firstOffset()) {
            return Optional.empty();
        }
        if (offset >= queue.endOffset()) {
            return Optional.of(newRelease(queue, queue.endOffset(), queue.bytes()));
        }
        return read(queue.topicId(), queue.queueId(), offset, offset + 1, 1).stream()
                .filter(row -> row.firstOffset() > queue.firstOffset())
                .map(row -> newRelease(queue, row.firstOffset(), row.bytesBefore() - queue.releasedBytes()))
                .findFirst();
    }

    private static ReleaseSavedMessages.Release newRelease(SavedQueue queue, long toOffset, long bytes) {
        return new ReleaseSavedMessages.Release(queue.topicId(), queue.queueId(), queue.firstOffset(), toOffset, bytes);
    }

    // The following methods are called only on the applier thread.

    /**
     * Applies a SAVE command.
     *
     * @param trimIndex the index up to which the log is trimmed
     * @return whether every part of the command took effect
     */
    public boolean save(SaveMessages command, long trimIndex, NextOffsets nextOffsets) {
        boolean all = true;
        for (SaveMessages.QueuePart part : command.queues()) {
            OptionalLong nextOffset = nextOffsets.of(part.topicId(), part.queueId());
            // The part of a purged topic is skipped, because nothing of that topic is left to lose.
            all &= nextOffset.isEmpty() || save(part, trimIndex, nextOffset.getAsLong());
        }
        return all;
    }

    private boolean save(SaveMessages.QueuePart part, long trimIndex, long nextOffset) {
        int topicId = part.topicId();
        int queueId = part.queueId();
        Optional<SavedQueue> before = findIncludingUnwritten(topicId, queueId);
        // A range must not begin with a trimmed message. That message would reappear after readers saw it deleted.
        boolean fits = before.isPresent()
                ? before.get().endOffset() == part.firstOffset()
                : !part.rows().isEmpty() && part.firstLogIndex() > trimIndex;
        if (!fits) {
            return false;
        }
        long releasedBytes = before.map(SavedQueue::releasedBytes).orElse(0L);
        long bytes = before.map(SavedQueue::bytes).orElse(0L);
        long end = part.firstOffset();
        for (SaveMessages.Row each : part.rows()) {
            SavedRow row =
                    new SavedRow(topicId, queueId, end, end + each.count(), releasedBytes + bytes, each.payload());
            end = row.endOffset();
            bytes += each.payload().sizeBytes();
            pendingWrites.put(SavedRow.key(topicId, queueId, end), row.encode());
        }
        long first = before.map(SavedQueue::firstOffset).orElse(part.firstOffset());
        long nextLogIndex = end == nextOffset ? SavedQueue.NO_NEXT_LOG_INDEX : part.nextLogIndex();
        put(new SavedQueue(topicId, queueId, first, end, releasedBytes, bytes, nextLogIndex));
        return true;
    }

    public void release(ReleaseSavedMessages command) {
        for (ReleaseSavedMessages.Release release : command.releases()) {
            findIncludingUnwritten(release.topicId(), release.queueId())
                    .filter(queue -> queue.firstOffset() == release.fromOffset())
                    .ifPresent(queue -> release(queue, release));
        }
    }

    private void release(SavedQueue queue, ReleaseSavedMessages.Release release) {
        int topicId = queue.topicId();
        int queueId = queue.queueId();
        pendingWrites.deleteRange(
                SavedRow.key(topicId, queueId, queue.firstOffset() + 1),
                SavedRow.key(topicId, queueId, release.toOffset() + 1));
        if (release.toOffset() < queue.endOffset()) {
            put(new SavedQueue(
                    topicId,
                    queueId,
                    release.toOffset(),
                    queue.endOffset(),
                    queue.releasedBytes() + release.bytes(),
                    queue.bytes() - release.bytes(),
                    queue.nextLogIndex()));
            return;
        }
        queuesByTopicId.computeIfPresent(topicId, (id, queues) -> {
            queues.remove(queueId);
            return queues.isEmpty() ? null : queues;
        });
        dirtyQueues.add(new QueueKey(topicId, queueId));
    }

    /** Records that a log entry has appended messages to a queue. */
    public void onAppended(int topicId, int queueId, long logIndex) {
        if (!queuesByTopicId.isEmpty()) {
            findIncludingUnwritten(topicId, queueId)
                    .filter(queue -> queue.nextLogIndex() == SavedQueue.NO_NEXT_LOG_INDEX)
                    .ifPresent(queue -> put(queue.withNextLogIndex(logIndex)));
        }
    }

    /**
     * Returns the highest index, at most {@code wantedIndex}, up to which the log may be trimmed without leaving a gap
     * after the saved messages of any queue.
     */
    public long maxTrimIndex(long wantedIndex) {
        long index = wantedIndex;
        for (Map<Integer, SavedQueue> queues : queuesByTopicId.values()) {
            for (SavedQueue queue : queues.values()) {
                index = Math.min(index, queue.nextLogIndex() - 1);
            }
        }
        return index;
    }

    /** Deletes the saved messages of a purged topic. */
    public void onTopicDeleted(int topicId) {
        Map<Integer, SavedQueue> queues = queuesByTopicId.remove(topicId);
        if (queues != null) {
            queues.keySet().forEach(queueId -> dirtyQueues.add(new QueueKey(topicId, queueId)));
            pendingWrites.deleteRange(SavedRow.key(topicId, 0, 0), SavedRow.key(topicId + 1, 0, 0));
        }
    }

    private Optional<SavedQueue> findIncludingUnwritten(int topicId, int queueId) {
        Map<Integer, SavedQueue> queues = queuesByTopicId.get(topicId);
        return queues == null ? Optional.empty() : Optional.ofNullable(queues.get(queueId));
    }

    private void put(SavedQueue queue) {
        queuesByTopicId.computeIfAbsent(queue.topicId(), id -> new HashMap<>()).put(queue.queueId(), queue);
        dirtyQueues.add(new QueueKey(queue.topicId(), queue.queueId()));
    }

    /** Adds the changes since the last call of {@link #publishedView} to the store's write batch. */
    public void writeChanges(StateStore.Batch batch) {
        pendingWrites.drainTo(batch);
        for (QueueKey key : dirtyQueues) {
            byte[] storeKey = SavedQueue.key(key.topicId, key.queueId);
            findIncludingUnwritten(key.topicId, key.queueId)
                    .ifPresentOrElse(
                            queue -> batch.put(Family.META, storeKey, queue.encode()),
                            () -> batch.delete(Family.META, storeKey));
        }
    }

    /** Shows the changes to readers, once they are in the store. */
    public void visible() {
        if (!dirtyQueues.isEmpty()) {
            dirtyQueues.forEach(key -> publishedView.set(key, findIncludingUnwritten(key.topicId, key.queueId)));
            dirtyQueues.clear();
        }
    }

    /** Discards the in-memory state and loads it from the store. */
    public void reload() {
        queuesByTopicId.clear();
        pendingWrites.clear();
        PublishedView loaded = new PublishedView();
        store.scan(Family.META, SavedQueue.key(0, 0), SavedQueue.key(Integer.MAX_VALUE, 0), (key, value) -> {
            SavedQueue queue = SavedQueue.decode(key, value);
            put(queue);
            loaded.set(new QueueKey(queue.topicId(), queue.queueId()), Optional.of(queue));
            return true;
        });
        dirtyQueues.clear();
        publishedView = loaded;
    }
}
