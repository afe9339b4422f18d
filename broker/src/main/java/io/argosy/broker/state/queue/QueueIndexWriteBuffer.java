package io.argosy.broker.state.queue;

import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;

/**
 * A write-behind buffer for the queue index, which saves most store writes when many queues receive small batches. The
 * newest index row of a queue stays in memory (is <i>open</i>) and collects message ranges. It is written to the store
 * when it is full, when the queue gets a range that bypasses the buffer, or when the whole buffer is full.
 *
 * <p>A journal in the store lets a restart rebuild the open rows. The journal has one row per multi-queue log entry,
 * and one for each open row that another kind of entry closes. An entry's journal rows are deleted once all index rows
 * that the entry opened are written. The buffer's contents depend only on the log, so they are the same on all replicas
 * and after a restart.
 *
 * <p>The journal is in {@link Family#QUEUE_INDEX}, big endian, with sizes in bytes. A key is -1 (4), log index (8),
 * topic id (4) and the queue id of the first record (4). The value is a list of records, each starting with a queue id
 * (4) and a type (1). {@link #OP_OPEN} is followed by the base offset (8) and an encoded {@link ConsecutiveMessageRange},
 * {@link #OP_APPEND} by an encoded range, and {@link #OP_CLOSE} by nothing.
 *
 * <p>Any thread may call {@link #bufferedRowOf}; everything else runs on the applier thread.
 */
final class QueueIndexWriteBuffer {

    /**
     * The size limits of the write-behind buffer for the queue index.
     *
     * @param rowFlushThresholdBytes the size at which a buffered index row is written to the store
     * @param journalBytes the maximum size of the journal from which a restart rebuilds the buffer; it bounds memory
     *     use and restart time
     * @param openRowsMax the maximum number of buffered rows, which bounds memory use when very many queues receive
     *     messages
     */
    record Limits(int rowFlushThresholdBytes, long journalBytes, int openRowsMax) {
        /** Allows 21 {@link ConsecutiveMessageRange}s per row, and about 550,000 in the whole buffer. */
        static final Limits DEFAULT = new Limits(512, 16 << 20, 1 << 17);
    }

    private static final byte OP_OPEN = 1;
    private static final byte OP_APPEND = 2;
    private static final byte OP_CLOSE = 3;

    private static final int RECORD_HEADER_BYTES = Integer.BYTES + 1 + Long.BYTES;
    private static final int KEY_BYTES = 20;
    private static final int LOG_INDEX_POSITION = 4;
    private static final int TOPIC_ID_POSITION = 12;

    /**
     * The newest index row of a queue, while it is buffered in memory. Records are appended in place, so that they
     * create no long-lived garbage.
     */
    private static final class OpenRow {
        private static final byte[] EMPTY_BYTES = {};

        final int topicId;
        final int queueId;

        // The buffered index row as the applier thread sees it, including changes that readers cannot see yet. The
        // length is 0 if no row is buffered.
        long baseOffset;
        byte[] bytes = EMPTY_BYTES;
        int length;

        // The buffered index row as readers see it, guarded by this. It is updated only after the queue's earlier rows
        // are in the store.
        private long visibleBaseOffset;
        private byte[] visibleBytes = EMPTY_BYTES;
        private int visibleLength;

        OpenRow(int topicId, int queueId) {
            this.topicId = topicId;
            this.queueId = queueId;
        }

        boolean isOpen() {
            return length > 0;
        }

        void add(byte[] run) {
            if (bytes.length - length < run.length) {
                bytes = Arrays.copyOf(bytes, Math.max(length + run.length, 3 * length));
            }
            System.arraycopy(run, 0, bytes, length, run.length);
            length += run.length;
        }

        /** Empties the buffered row. Its array is dropped instead of reused, because readers may still reference it. */
        void clear() {
            bytes = EMPTY_BYTES;
            length = 0;
        }

        @SuppressWarnings("ReferenceEquality")
        synchronized void publishToReaders() {
            visibleBaseOffset = baseOffset;
            visibleLength = length;
            // Assign the field only if the array has changed, because each reference write makes the garbage collector
            // rescan this object.
            if (visibleBytes != bytes) {
                visibleBytes = bytes;
            }
        }

        synchronized Optional<QueueIndexRow> visibleRow() {
            return visibleLength == 0
                    ? Optional.empty()
                    : Optional.of(new QueueIndexRow(visibleBaseOffset, Arrays.copyOf(visibleBytes, visibleLength)));
        }
    }

    private record OpenedRow(OpenRow queue, long baseOffset) {}

    private static final class JournalRow {
        final byte[] key;
        final int sizeBytes;
        List<OpenedRow> openedRows;

        JournalRow(byte[] key, int sizeBytes, List<OpenedRow> openedRows) {
            this.key = key;
            this.sizeBytes = sizeBytes;
            this.openedRows = openedRows;
        }

        int topicId() {
            return ByteBuffer.wrap(key).getInt(TOPIC_ID_POSITION);
        }

        void releaseQueues() {
            openedRows = List.of();
        }

        long logIndex() {
            return ByteBuffer.wrap(key).getLong(LOG_INDEX_POSITION);
        }
    }

    private final Limits limits;
    private final StoreWriteBuffer writes;
    private final Map<Long, OpenRow> openRowsByQueue = new ConcurrentHashMap<>();
    private final List<OpenRow> dirtyRows = new ArrayList<>();
    private final Deque<JournalRow> journal = new ArrayDeque<>();
    /** The journal rows that have opened index rows, in journal order. */
    private final Map<Integer, Deque<JournalRow>> openingRowsByTopicId = new HashMap<>();

    private long journalBytes;
    private int openRowCount;

    // The buffer changes made by the log entry that is being applied. They are persisted as one journal row, so that a
    // restart can rebuild the buffer.
    private ByteBuffer journalRecords = ByteBuffer.allocate(1024);
    private final List<OpenedRow> openedRows = new ArrayList<>();

    /**
     * Rebuilds the buffered index rows by replaying the journal in the store.
     *
     * @param topicExists whether a topic id exists. The journal may still have rows of deleted topics, which are not
     *     replayed
     * @param writes collects the changes to the store
     */
    QueueIndexWriteBuffer(StateStore store, IntPredicate topicExists, Limits limits, StoreWriteBuffer writes) {
        this.limits = limits;
        this.writes = writes;
        store.scan(KeyRange.QUEUE_INDEX_JOURNAL, (key, value) -> {
            int topicId = ByteBuffer.wrap(key).getInt(TOPIC_ID_POSITION);
            if (topicExists.test(topicId)) {
                replayJournalRow(topicId, value);
            }
            addToJournal(key, value.length);
            publishToReaders();
            return true;
        });
    }

    private void replayJournalRow(int topicId, byte[] value) {
        ByteBuffer rest = ByteBuffer.wrap(value);
        while (rest.hasRemaining()) {
            OpenRow queue = queue(topicId, rest.getInt());
            byte type = rest.get();
            switch (type) {
                case OP_OPEN -> {
                    dropRow(queue);
                    startRow(queue, rest.getLong(), readRange(value, rest));
                }
                case OP_APPEND -> {
                    byte[] run = readRange(value, rest);
                    // While replaying the recovery journal, append this record to the queue's buffered index row. If no
                    // row is buffered, the complete row is already in the store, so skip the record.
                    if (queue.isOpen()) {
                        queue.add(run);
                    }
                    dirtyRows.add(queue);
                }
                case OP_CLOSE -> dropRow(queue);
                default ->
                    throw new IllegalStateException(
                            "the journal of the queue index has a record of unknown type " + type);
            }
        }
    }

    private static byte[] readRange(byte[] value, ByteBuffer rest) {
        byte[] run = new byte[ConsecutiveMessageRange.encodedBytes(value, rest.position())];
        rest.get(run);
        return run;
    }

    /** Returns the newest index row of the queue if it is still buffered. All earlier rows are in the store. */
    Optional<QueueIndexRow> bufferedRowOf(int topicId, int queueId) {
        OpenRow queue = openRowsByQueue.get(queueKey(topicId, queueId));
        return queue == null ? Optional.empty() : queue.visibleRow();
    }

    /**
     * Adds an encoded {@link ConsecutiveMessageRange} to the queue's buffered index row. All calls until the next
     * {@link #finishLogEntry} must be for one topic.
     *
     * @param bytesBefore the total size of the queue's earlier messages
     */
    void append(int topicId, int queueId, long baseOffset, long bytesBefore, byte[] run) {
        OpenRow queue = queue(topicId, queueId);
        if (queue.isOpen() && queue.length + run.length <= limits.rowFlushThresholdBytes) {
            startJournalRecord(queueId, OP_APPEND, run.length).put(run);
            queue.add(run);
            dirtyRows.add(queue);
        } else {
            writeRow(queue);
            byte[] first = ConsecutiveMessageRange.withBytesBefore(run, bytesBefore);
            startJournalRecord(queueId, OP_OPEN, first.length)
                    .putLong(baseOffset)
                    .put(first);
            startRow(queue, baseOffset, first);
        }
    }

    /** Writes the queue's buffered row, if any. Call this before adding a later row directly to the store. */
    void close(int topicId, int queueId, long logIndex) {
        OpenRow queue = openRowsByQueue.get(queueKey(topicId, queueId));
        if (queue != null && queue.isOpen()) {
            writeRow(queue);
            startJournalRecord(queueId, OP_CLOSE, 0);
            finishLogEntry(topicId, logIndex);
        }
    }

    /** Journals the entry's changes, then flushes the oldest rows until the buffer is within its limits. */
    void finishLogEntry(int topicId, long logIndex) {
        if (journalRecords.position() == 0) {
            return;
        }
        byte[] key = key(logIndex, topicId, journalRecords.getInt(0));
        writes.put(key, Arrays.copyOf(journalRecords.array(), journalRecords.position()));
        addToJournal(key, journalRecords.position());
        journalRecords.clear();
        while (journalBytes > limits.journalBytes || openRowCount > limits.openRowsMax) {
            evictOldestEntry();
        }
    }

    /**
     * Shrinks the buffer. Takes the oldest log entry in the recovery journal, and writes the buffered index rows that
     * began with that entry to the store. Then deletes that entry's journal rows. All of its journal rows are deleted
     * in one step, because a restart loads them in key order and not in write order.
     */
    private void evictOldestEntry() {
        long logIndex = journal.element().logIndex();
        while (!journal.isEmpty() && journal.element().logIndex() == logIndex) {
            JournalRow oldest = journal.remove();
            for (OpenedRow first : oldest.openedRows) {
                if (first.queue.baseOffset == first.baseOffset) {
                    writeRow(first.queue);
                }
            }
            if (!oldest.openedRows.isEmpty()) {
                openingRowsByTopicId.computeIfPresent(oldest.topicId(), (topicId, ofTopic) -> {
                    ofTopic.remove();
                    return ofTopic.isEmpty() ? null : ofTopic;
                });
            }
            writes.delete(oldest.key);
            journalBytes -= KEY_BYTES + oldest.sizeBytes;
        }
    }

    /** The topic's journal rows stay until their turn, so that all replicas evict alike, but they release its queues. */
    void onTopicDeleted(int topicId) {
        for (OpenRow queue : openRowsByQueue.values()) {
            if (queue.topicId == topicId) {
                dropRow(queue);
            }
        }
        Optional.ofNullable(openingRowsByTopicId.remove(topicId))
                .ifPresent(ofTopic -> ofTopic.forEach(JournalRow::releaseQueues));
    }

    /** Rows that have left the buffer must already be in the store. */
    void publishToReaders() {
        for (OpenRow queue : dirtyRows) {
            queue.publishToReaders();
            if (!queue.isOpen()) {
                openRowsByQueue.remove(queueKey(queue.topicId, queue.queueId));
            }
        }
        dirtyRows.clear();
    }

    private OpenRow queue(int topicId, int queueId) {
        Long id = queueKey(topicId, queueId);
        OpenRow queue = openRowsByQueue.get(id);
        if (queue == null) {
            queue = new OpenRow(topicId, queueId);
            openRowsByQueue.put(id, queue);
        }
        return queue;
    }

    private void startRow(OpenRow queue, long baseOffset, byte[] run) {
        queue.baseOffset = baseOffset;
        queue.add(run);
        openRowCount++;
        dirtyRows.add(queue);
        openedRows.add(new OpenedRow(queue, baseOffset));
    }

    /** Writes the queue's buffered index row, if any, to the store and removes it from the buffer. */
    private void writeRow(OpenRow queue) {
        if (queue.isOpen()) {
            byte[] key = QueueIndex.key(queue.topicId, queue.queueId, queue.baseOffset);
            writes.put(key, Arrays.copyOf(queue.bytes, queue.length));
            dropRow(queue);
        }
    }

    private void dropRow(OpenRow queue) {
        openRowCount -= queue.isOpen() ? 1 : 0;
        queue.clear();
        dirtyRows.add(queue);
    }

    private ByteBuffer startJournalRecord(int queueId, byte type, int runBytes) {
        if (journalRecords.remaining() < RECORD_HEADER_BYTES + runBytes) {
            journalRecords = ByteBuffer.allocate(2 * journalRecords.capacity() + runBytes)
                    .put(journalRecords.flip());
        }
        return journalRecords.putInt(queueId).put(type);
    }

    private void addToJournal(byte[] key, int sizeBytes) {
        var row = new JournalRow(key, sizeBytes, List.copyOf(openedRows));
        journal.add(row);
        if (!openedRows.isEmpty()) {
            openingRowsByTopicId
                    .computeIfAbsent(row.topicId(), topicId -> new ArrayDeque<>(1))
                    .add(row);
        }
        journalBytes += KEY_BYTES + sizeBytes;
        openedRows.clear();
    }

    /** Multiplying by an odd constant keeps the keys distinct, and reduces hash collisions between topics. */
    private static Long queueKey(int topicId, int queueId) {
        return (topicId * 0x9e3779b1L) << 32 | queueId;
    }

    private static byte[] key(long logIndex, int topicId, int queueId) {
        return KeyRange.QUEUE_INDEX_JOURNAL
                .newKey(16)
                .putLong(logIndex)
                .putInt(topicId)
                .putInt(queueId)
                .array();
    }
}
