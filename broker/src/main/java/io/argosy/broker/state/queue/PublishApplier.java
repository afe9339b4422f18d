package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue.QueueTarget;
import io.argosy.broker.state.command.ImportRecord;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.StorePendingMessages;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageBatch;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;

/**
 * Applies log entries that publish individually encoded messages (PUBLISH and HOLD). It drops messages whose id was
 * published recently, and gives each new message the next offset of its queue. A delayed or transactional message gets
 * only an ID at first. Message ids that the application chose are deduplicated by the {@link ChosenIdTable} instead.
 *
 * <p>The recent message ids are also persisted, so that a restart need not reread the last minute of the log, which may
 * be gigabytes in size or corrupt. {@link Family#RECENT_IDS} has one key per batch of applied entries: the log index of
 * the batch's first PUBLISH entry (8 bytes, big endian). The value is version 1 (1) and then a block for each
 * deduplicated entry: time (8), queue (4), offset of the first new message (8), messages (2), new messages (2), and the
 * hash of each new message (16). If duplicates leave gaps in the IDs of an entry's delayed or transactional messages,
 * each contiguous range has its own block.
 *
 * <p>The oldest keys are deleted first. {@link Family#META} stores the first remaining key under
 * {@code recent-ids-floor}, so that loading never scans over tombstones.
 */
public final class PublishApplier implements CommandApplier {

    /** The deduplication window: how long a message id is remembered, measured by the timestamps of log entries. */
    public static final long DEDUP_WINDOW_MILLIS = 60_000;

    static final int DEDUP_IDS_MAX = 4_000_000;

    private static final byte LAYOUT_VERSION = 1;
    /** Stands in for the queue id of a pending message in the deduplication state. */
    static final int PENDING_QUEUE_ID = -1;

    private static final long DEDUP_KEY_RANGE_MILLIS = 1000;
    private static final int DEDUP_BLOCK_HEADER_BYTES = 24;
    private static final int RETAINED_ID_BUFFER_BYTES = 64 << 10;

    private final TopicTable topics;
    private final QueueIndex queues;
    private final PendingMessageTable pendingTable;
    private final FeatureLevel features;
    private DeduplicationWindow dedupWindow;
    private ChosenIdTable chosenIds;
    private BiPredicate<Integer, ImportRecord> importCursors = (topicId, cursor) -> false;

    // A buffer for the hashes of new message ids in the log entries that are being applied. It is written to the store
    // as one row, so that deduplication survives a restart. The class comment specifies the layout.
    private ByteBuffer newMessageIdHashes = ByteBuffer.allocate(4096);
    private long dedupRowKey;

    // The number of log entries whose message IDs have entered the deduplication window since startup. It is used to
    // find persisted IDs that are no longer needed. About once a second, this count is saved together with the newest
    // store key. When the window has evicted that many entries, all keys up to the saved key can be deleted.
    private long entriesSeen;
    private final ArrayDeque<DedupKeyRange> dedupKeyRanges = new ArrayDeque<>();

    private boolean[] duplicateFlags = new boolean[16];
    private long[] batchMessageOffsets = new long[16];

    private final StoredMessageCounters storedMessageCounters = new StoredMessageCounters();
    private final LongAdder chosenIdDuplicates = new LongAdder();

    private static final class DedupKeyRange {
        final long firstKey;
        final long sinceMillis;
        long lastKey;
        long entriesSeenAtEnd;

        DedupKeyRange(long firstKey, long sinceMillis) {
            this.firstKey = firstKey;
            this.sinceMillis = sinceMillis;
            this.lastKey = firstKey;
        }
    }

    public PublishApplier(
            StateStore store,
            TopicTable topics,
            QueueIndex queues,
            PendingMessageTable pendingTable,
            FeatureLevel features) {
        this(
                store,
                topics,
                queues,
                pendingTable,
                features,
                new DeduplicationWindow(DEDUP_WINDOW_MILLIS, DEDUP_IDS_MAX));
    }

    PublishApplier(
            StateStore store,
            TopicTable topics,
            QueueIndex queues,
            PendingMessageTable pendingTable,
            FeatureLevel features,
            DeduplicationWindow dedupWindow) {
        this.features = features;
        this.pendingTable = pendingTable;
        this.topics = topics;
        this.queues = queues;
        this.dedupWindow = dedupWindow;
        this.chosenIds = new ChosenIdTable(store, ChosenIdTable.IDS_MAX);
        load(store);
    }

    @Override
    public void reload(StateStore store) {
        dedupWindow = dedupWindow.emptyCopy();
        chosenIds = new ChosenIdTable(store, ChosenIdTable.IDS_MAX);
        entriesSeen = 0;
        dedupKeyRanges.clear();
        newMessageIdHashes.clear();
        load(store);
    }

    private void load(StateStore store) {
        byte[] floor = store.get(KeyRange.DEDUP_LOW_WATERMARK).orElse(key(0));
        store.scan(Family.RECENT_IDS, floor, key(Long.MAX_VALUE), (key, value) -> {
            loadDedupRow(ByteBuffer.wrap(key).getLong(), ByteBuffer.wrap(value));
            return true;
        });
    }

    private void loadDedupRow(long key, ByteBuffer value) {
        if (value.get() != LAYOUT_VERSION) {
            throw new IllegalStateException("recent ids at " + key + " are stored in an unknown layout");
        }
        while (value.hasRemaining()) {
            long timeMillis = value.getLong();
            int queueId = value.getInt();
            long base = value.getLong();
            int messageCount = value.getShort() & 0xffff;
            int added = value.getShort() & 0xffff;
            dedupWindow.expire(timeMillis);
            for (int i = 0; i < added; i++) {
                long high = value.getLong();
                long low = value.getLong();
                dedupWindow.add(high, low, queueId, base + i);
            }
            dedupWindow.finishLogEntry(timeMillis, messageCount, added);
            extendDedupKeyRange(key, timeMillis);
        }
    }

    /** Sets the function that stores the cursor of imported messages, or returns false. Call it before the first entry is applied. */
    public void setImportCursors(BiPredicate<Integer, ImportRecord> store) {
        importCursors = store;
    }

    /** Returns the counters of stored messages, which any thread may read. */
    public StoredMessageCounters storedMessageCounters() {
        return storedMessageCounters;
    }

    /** Returns how many messages were dropped since the start because their chosen ID was known. Thread-safe. */
    public long chosenIdDuplicates() {
        return chosenIdDuplicates.sum();
    }

    @Override
    public Set<Command.Kind> kinds() {
        return Set.of(Command.Kind.PUBLISH, Command.Kind.HOLD);
    }

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        Optional<StorePendingMessages> hold = Command.kindOf(payload) == Command.Kind.HOLD
                ? Optional.of(StorePendingMessages.decode(payload))
                : Optional.empty();
        PublishBatch batch = hold.isPresent() ? hold.get().messages() : PublishBatch.of(payload);
        Optional<TopicView> topic = topics.topicForSends(batch.topicId());
        if (topic.isEmpty() || !topic.get().hasQueue(batch.queueId())) {
            return new PublishOutcome.NoSuchQueue();
        }
        if (batch.hasChosenIds()) {
            return storeWithChosenIds(topic.get(), batch, hold, entry, entryTimeMillis);
        }
        int entryBytes = EntryShares.entryBytes(entry, features);
        if (hold.isPresent()) {
            queues.countUnindexedEntry(batch.topicId(), entry.index(), entryBytes);
            Optional<ImportRecord> cursor = hold.get().importCursor();
            if (cursor.isPresent() && !importCursors.test(batch.topicId(), cursor.get())) {
                return new PublishOutcome.NoSuchQueue();
            }
            return storePending(hold.get(), entry.index(), entryTimeMillis);
        }
        long base = queues.nextOffset(topic.get(), batch.queueId());
        int duplicates = findDuplicates(entry.index(), batch, batch.queueId(), base, entryTimeMillis);
        TagHashes groups = topic.get().isFifo() ? TagHashes.ofMessageGroups(batch) : TagHashes.NONE;
        storedMessageCounters.add(batch.count() - duplicates, payload.remaining());
        if (duplicates == 0) {
            queues.append(
                    topic.get(),
                    batch.queueId(),
                    entry.index(),
                    0,
                    batch.count(),
                    entryTimeMillis,
                    batch::tagHash,
                    groups,
                    MessageTtls.of(batch).resolve(topic.get(), features),
                    entryBytes);
            return new PublishOutcome.Stored(base);
        }
        appendNonDuplicates(topic.get(), batch, entry, entryTimeMillis, groups);
        return new PublishOutcome.SomeDuplicates(Arrays.copyOf(batchMessageOffsets, batch.count()));
    }

    private PublishOutcome storeWithChosenIds(
            TopicView topic, PublishBatch batch, Optional<StorePendingMessages> hold, LogEntry entry, long timeMillis) {
        MessageLocation first = hold.isPresent()
                ? new MessageLocation(PENDING_QUEUE_ID, PendingMessage.ticket(entry.index(), 0))
                : new MessageLocation(batch.queueId(), queues.nextOffset(topic, batch.queueId()));
        ensureResultCapacity(batch.count());
        PublishOutcome outcome =
                chosenIds.deduplicate(batch, first, entry.index(), timeMillis, topic.dedupWindow(), duplicateFlags);
        boolean rejected = outcome instanceof PublishOutcome.TooManyIds;
        if (rejected || hold.isPresent()) {
            queues.countUnindexedEntry(topic.topicId(), entry.index(), EntryShares.entryBytes(entry, features));
        }
        if (rejected) {
            return outcome;
        }
        int duplicates = (int)
                IntStream.range(0, batch.count()).filter(i -> duplicateFlags[i]).count();
        chosenIdDuplicates.add(duplicates);
        if (hold.isPresent()) {
            addPendingNonDuplicates(hold.get(), entry.index(), duplicates, outcome, timeMillis);
        } else {
            storedMessageCounters.add(batch.count() - duplicates, entry.payloadBytes());
            TagHashes groups = topic.isFifo() ? TagHashes.ofMessageGroups(batch) : TagHashes.NONE;
            appendNonDuplicates(topic, batch, entry, timeMillis, groups);
        }
        return outcome;
    }

    /** The {@link ChosenIdTable} scans the store, and must find the same rows however a replica batches its entries. */
    @Override
    public boolean endsBatch() {
        return chosenIds.hasChanges();
    }

    /** Deduplicates and stores pending messages. The result has their tickets, as they have no offsets yet. */
    private PublishOutcome storePending(StorePendingMessages command, long logIndex, long entryTimeMillis) {
        PublishBatch batch = command.messages();
        long base = PendingMessage.ticket(logIndex, 0);
        int duplicates = findDuplicates(logIndex, batch, PENDING_QUEUE_ID, base, entryTimeMillis);
        PublishOutcome outcome = duplicates == 0
                ? new PublishOutcome.Stored(base)
                : new PublishOutcome.SomeDuplicates(Arrays.copyOf(batchMessageOffsets, batch.count()));
        addPendingNonDuplicates(command, logIndex, duplicates, outcome, entryTimeMillis);
        return outcome;
    }

    private void addPendingNonDuplicates(
            StorePendingMessages command, long logIndex, int duplicates, PublishOutcome tickets, long entryTimeMillis) {
        PendingMessageBatch held = PendingMessageBatch.of(command);
        if (duplicates == 0) {
            pendingTable.addPending(logIndex, held, entryTimeMillis);
            return;
        }
        for (int i = 0; i < held.count(); i++) {
            if (!duplicateFlags[i]) {
                pendingTable.storeMessageRow(tickets.offset(i), held, i, entryTimeMillis);
            }
        }
    }

    /**
     * Checks each message of a batch against the recently published ids, and returns the number of duplicates. Fills
     * two arrays with one element per message. {@link #duplicateFlags} says whether the message is a duplicate.
     * {@link #batchMessageOffsets} holds the message's new offset or, for a duplicate, the offset of the original.
     */
    private int findDuplicates(long logIndex, PublishBatch batch, int queueId, long base, long timeMillis) {
        if (batch.clientHashHighBits() == 0 && batch.clientHashLowBits() == 0) {
            return 0;
        }
        return findDuplicates(logIndex, DedupKeyIterator.of(batch), queueId, base, timeMillis);
    }

    private int findDuplicates(long logIndex, DedupKeyIterator hashes, int queueId, long base, long timeMillis) {
        int count = hashes.count();
        ensureResultCapacity(count);
        dedupWindow.expire(timeMillis);
        // A dropped duplicate leaves no gap in queue offsets. It does leave a gap in the IDs of delayed and
        // transactional messages, because each ID encodes the message's position in the log entry.
        boolean byPlace = queueId == PENDING_QUEUE_ID && features.isOn(Feature.PENDING_IN_LOG);
        int duplicates = 0;
        int first = 0;
        int added = 0;
        int blockPosition = beginDedupBlock(logIndex, count, queueId, base, timeMillis);
        for (int i = 0; i < count; i++) {
            hashes.next();
            duplicateFlags[i] = dedupWindow.find(hashes.hashHigh(), hashes.hashLow());
            if (duplicateFlags[i]) {
                // For a duplicate, return the original message's queue offset, or the original's ID if it is delayed or
                // transactional. Return 0 if only one of the two messages is delayed or transactional, because the
                // client would mistake an offset for an ID or vice versa.
                batchMessageOffsets[i] =
                        (dedupWindow.lastMatchQueueId() == PENDING_QUEUE_ID) == (queueId == PENDING_QUEUE_ID)
                                ? dedupWindow.lastMatchOffset()
                                : 0;
                duplicates++;
            } else {
                if (byPlace && i > first + added) {
                    endDedupBlock(blockPosition, i - first, added, timeMillis);
                    blockPosition = beginDedupBlock(logIndex, count - i, queueId, base + i, timeMillis);
                    first = i;
                    added = 0;
                }
                batchMessageOffsets[i] = base + first + added;
                dedupWindow.add(hashes.hashHigh(), hashes.hashLow(), queueId, batchMessageOffsets[i]);
                newMessageIdHashes.putLong(hashes.hashHigh()).putLong(hashes.hashLow());
                added++;
            }
        }
        endDedupBlock(blockPosition, count - first, added, timeMillis);
        return duplicates;
    }

    private void ensureResultCapacity(int count) {
        if (duplicateFlags.length < count) {
            duplicateFlags = new boolean[count];
            batchMessageOffsets = new long[count];
        }
    }

    /** The queue and offset of a message within its topic. */
    public record MessageLocation(int queueId, long offset) {
        /** Returns whether the message was stored as a delayed or half message. Its offset is then its ticket. */
        public boolean isPending() {
            return queueId == PENDING_QUEUE_ID;
        }
    }

    /** Detects a retried atomic send, and returns the location of each message that was recently stored. */
    public List<MessageLocation> findStoredLocations(
            PublishBatch batch, List<QueueTarget> places, long entryTimeMillis) {
        dedupWindow.expire(entryTimeMillis);
        List<MessageLocation> found = new ArrayList<>();
        for (DedupKeyIterator hashes : DedupKeyIterator.of(batch, places)) {
            for (int left = hashes.count(); left > 0; left--) {
                hashes.next();
                if (dedupWindow.find(hashes.hashHigh(), hashes.hashLow())) {
                    found.add(new MessageLocation(dedupWindow.lastMatchQueueId(), dedupWindow.lastMatchOffset()));
                }
            }
        }
        return found;
    }

    /**
     * Stores the messages of an atomic send (one batch for several queues), and returns their queues and offsets. All
     * target queues must exist, and {@link #findStoredLocations} must have found no duplicates.
     */
    public List<MessageLocation> storeAtomicSend(
            PublishBatch batch, List<QueueTarget> places, LogEntry entry, long entryTimeMillis) {
        long logIndex = entry.index();
        int entryBytes = EntryShares.entryBytes(entry, features);
        List<MessageLocation> slots = new ArrayList<>(batch.count());
        List<DedupKeyIterator> hashes = DedupKeyIterator.of(batch, places);
        boolean fifo = places.stream()
                .anyMatch(place -> topics.topic(place.topicId()).orElseThrow().isFifo());
        TagHashes groups = fifo ? TagHashes.ofMessageGroups(batch) : TagHashes.NONE;
        MessageTtls ttls = MessageTtls.of(batch);
        int first = 0;
        for (int i = 0; i < places.size(); i++) {
            QueueTarget place = places.get(i);
            TopicView topic = topics.topic(place.topicId()).orElseThrow();
            long base = queues.append(
                    topic,
                    place.queueId(),
                    logIndex,
                    first,
                    place.messageCount(),
                    entryTimeMillis,
                    batch::tagHash,
                    topic.isFifo() ? groups : TagHashes.NONE,
                    ttls.resolve(topic, features),
                    EntryShares.bytesAttributedToMessages(entryBytes, batch, first, place.messageCount()));
            findDuplicates(logIndex, hashes.get(i), place.queueId(), base, entryTimeMillis);
            for (int k = 0; k < place.messageCount(); k++) {
                slots.add(new MessageLocation(place.queueId(), base + k));
            }
            first += place.messageCount();
        }
        storedMessageCounters.add(batch.count(), batch.encode().remaining());
        return slots;
    }

    /** Writes the header of an entry's id hashes and returns its position. {@link #endDedupBlock} adds counts. */
    private int beginDedupBlock(long logIndex, int count, int queueId, long base, long timeMillis) {
        int needed = 1 + DEDUP_BLOCK_HEADER_BYTES + 16 * count;
        if (newMessageIdHashes.remaining() < needed) {
            int longer = Math.max(newMessageIdHashes.capacity() * 2, newMessageIdHashes.position() + needed);
            newMessageIdHashes = ByteBuffer.allocate(longer).put(newMessageIdHashes.flip());
        }
        if (newMessageIdHashes.position() == 0) {
            dedupRowKey = logIndex;
            newMessageIdHashes.put(LAYOUT_VERSION);
        }
        int position = newMessageIdHashes.position();
        newMessageIdHashes
                .putLong(timeMillis)
                .putInt(queueId)
                .putLong(base)
                .putShort((short) 0)
                .putShort((short) 0);
        return position;
    }

    private void endDedupBlock(int position, int count, int added, long timeMillis) {
        newMessageIdHashes.putShort(position + 20, (short) count).putShort(position + 22, (short) added);
        dedupWindow.finishLogEntry(timeMillis, count, added);
        extendDedupKeyRange(dedupRowKey, timeMillis);
    }

    private void extendDedupKeyRange(long key, long timeMillis) {
        entriesSeen++;
        DedupKeyRange last = dedupKeyRanges.peekLast();
        if (last == null || (last.sinceMillis + DEDUP_KEY_RANGE_MILLIS <= timeMillis && last.lastKey != key)) {
            last = new DedupKeyRange(key, timeMillis);
            dedupKeyRanges.add(last);
        }
        last.lastKey = key;
        last.entriesSeenAtEnd = entriesSeen;
    }

    private void appendNonDuplicates(
            TopicView topic, PublishBatch batch, LogEntry entry, long timeMillis, TagHashes groups) {
        int entryBytes = EntryShares.entryBytes(entry, features);
        int duplicateBytes = entryBytes;
        MessageTtls ttls = MessageTtls.of(batch).resolve(topic, features);
        int first = 0;
        while (first < batch.count()) {
            int end = first;
            while (end < batch.count() && !duplicateFlags[end]) {
                end++;
            }
            if (end > first) {
                int sizeBytes = EntryShares.bytesAttributedToMessages(entryBytes, batch, first, end - first);
                queues.append(
                        topic,
                        batch.queueId(),
                        entry.index(),
                        first,
                        end - first,
                        timeMillis,
                        batch::tagHash,
                        groups,
                        ttls,
                        sizeBytes);
                duplicateBytes -= sizeBytes;
            }
            first = end + 1;
        }
        queues.countUnindexedEntry(topic.topicId(), entry.index(), duplicateBytes);
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        if (newMessageIdHashes.position() > 0) {
            batch.put(
                    Family.RECENT_IDS,
                    key(dedupRowKey),
                    Arrays.copyOf(newMessageIdHashes.array(), newMessageIdHashes.position()));
            newMessageIdHashes.clear();
            if (newMessageIdHashes.capacity() > RETAINED_ID_BUFFER_BYTES) {
                newMessageIdHashes = ByteBuffer.allocate(RETAINED_ID_BUFFER_BYTES);
            }
        }
        deleteExpiredDedupRows(batch);
        chosenIds.writeTo(batch);
    }

    private void deleteExpiredDedupRows(StateStore.Batch batch) {
        long from = -1;
        long to = -1;
        while (dedupKeyRanges.size() > 1
                && dedupKeyRanges.getFirst().entriesSeenAtEnd <= dedupWindow.evictedEntryCount()) {
            long first = dedupKeyRanges.removeFirst().firstKey;
            from = from < 0 ? first : from;
            to = dedupKeyRanges.getFirst().firstKey;
        }
        if (from >= 0) {
            batch.deleteRange(Family.RECENT_IDS, key(from), key(to));
            batch.put(KeyRange.DEDUP_LOW_WATERMARK, key(to));
        }
    }

    private static byte[] key(long logIndex) {
        return KeyRange.RECENT_MESSAGE_IDS.newKey(8).putLong(logIndex).array();
    }
}
