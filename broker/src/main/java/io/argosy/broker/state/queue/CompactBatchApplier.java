package io.argosy.broker.state.queue;

import static io.argosy.broker.state.queue.ProducerSequenceTable.ID_UNKNOWN;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.PublishMultiQueue;
import io.argosy.broker.state.command.ReleasePendingBatch;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.message.SystemPropertyReader;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageBatch;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/**
 * Applies log entries that hold compact batches, the batch format of the Argosy client. A batch gets the next offsets
 * of its queue, unless the same or a newer batch of that producer was already stored. Delayed and transactional
 * messages get only IDs at first, and get offsets when they are due or committed.
 *
 * <p>A producer has at most one batch in flight per queue, so its latest sequence number suffices for deduplication. A
 * batch with newer message ids is never a duplicate, because clients up to commit 87d45687 restart at sequence number 1
 * if a queue was missing from their route for a while.
 *
 * <p>After deduplication, a batch is rejected if its FIFO message groups (ordering keys) or priorities map to another queue. The
 * rejection is remembered, so that retries of the batch are rejected too. The producer can therefore resend the
 * messages another way without creating duplicates.
 */
public final class CompactBatchApplier implements CommandApplier {

    /** How long a producer's latest batch is remembered, in log time. Exceeds any producer's retry period. */
    public static final long DEDUP_WINDOW_MILLIS = 600_000;

    /** The maximum number of producer and queue pairs remembered for deduplication; about 70 bytes each. */
    static final int SEQUENCE_ROWS_MAX = 1_000_000;

    /**
     * The maximum number of multi-queue log entries whose batches are remembered for deduplication; about 85 bytes
     * each. All replicas must evict at the same limit, so changing it needs a new feature level.
     */
    private static final int MULTI_QUEUE_DEDUP_ROWS_MAX = 1 << 17;

    /** The offset recorded for a batch whose ordering keys hash to another queue, so retries are rejected too. */
    private static final long REJECTED_BATCH_OFFSET_SENTINEL = -1;

    private final TopicTable topics;
    private final QueueIndex queues;
    private final NewRange newRange = new NewRange();
    private final PendingMessageTable pendingTable;
    private final FeatureLevel features;
    private ProducerSequenceStore producers;

    private final ProtoMessageValidator validator = new ProtoMessageValidator();

    private final StoredMessageCounters storedMessageCounters = new StoredMessageCounters();

    public CompactBatchApplier(
            StateStore store,
            TopicTable topics,
            QueueIndex queues,
            PendingMessageTable pendingTable,
            FeatureLevel features) {
        this.pendingTable = pendingTable;
        this.topics = topics;
        this.queues = queues;
        this.features = features;
        topics.onRestore((topicId, renamed, entryTimeMillis) -> onTopicRestored(topicId, renamed));
        topics.onDelete(topicId -> onTopicPurged());
        this.producers = new ProducerSequenceStore(
                store, new ProducerSequenceTable(DEDUP_WINDOW_MILLIS, SEQUENCE_ROWS_MAX), MULTI_QUEUE_DEDUP_ROWS_MAX);
    }

    @Override
    public void reload(StateStore store) {
        producers = new ProducerSequenceStore(store, producers.sequences().emptyCopy(), MULTI_QUEUE_DEDUP_ROWS_MAX);
    }

    /** Returns the counters of stored messages, which any thread may read. */
    public StoredMessageCounters storedMessageCounters() {
        return storedMessageCounters;
    }

    @Override
    public Set<Kind> kinds() {
        return Set.of(Kind.PUBLISH_COMPACT, Kind.PUBLISH_MULTI, Kind.HOLD_COMPACT, Kind.RELEASE_COMPACT);
    }

    @Override
    public Object applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        Kind kind = Command.kindOf(payload);
        int entryBytes = EntryShares.entryBytes(entry, features);
        if (kind == Kind.RELEASE_COMPACT) {
            return enqueuePendingBatch(entry.index(), entryBytes, ReleasePendingBatch.decode(payload), entryTimeMillis);
        }
        producers.evictOldRows(entryTimeMillis);
        if (kind == Kind.PUBLISH_MULTI) {
            return storeAll(
                    entry.index(), entryBytes, PublishMultiQueue.decode(payload).batches(), entryTimeMillis);
        }
        Optional<StorePendingBatch> hold =
                kind == Kind.HOLD_COMPACT ? Optional.of(StorePendingBatch.decode(payload)) : Optional.empty();
        CompactBatch batch = hold.isPresent() ? hold.get().batch() : CompactBatch.of(payload);
        return store(entry.index(), entryBytes, batch, hold, entryTimeMillis);
    }

    /**
     * Appends a batch of delayed or transactional messages to its queue, skipping any that were already enqueued or
     * canceled. Returns the number of messages that were still waiting. If the topic was deleted permanently, the
     * messages are dropped. A soft-deleted topic still receives them, because it may be restored.
     */
    private Integer enqueuePendingBatch(
            long logIndex, int entryBytes, ReleasePendingBatch release, long entryTimeMillis) {
        CompactBatch batch = release.batch();
        Optional<TopicView> topic =
                topics.topicIncludingDeleted(batch.topicId()).filter(found -> found.hasQueue(batch.queueId()));
        TagHashes tags = tagHashes(batch);
        MessageTtls ttls = MessageTtls.of(batch, 0);
        int waited = 0;
        int first = 0;
        for (int i = 0; i <= batch.count(); i++) {
            if (i == batch.count() || !pendingTable.markEnqueued(release.firstTicket() + i, entryTimeMillis)) {
                if (topic.isPresent() && i > first) {
                    int sizeBytes = EntryShares.bytesAttributedToMessages(entryBytes, batch, i - first);
                    queues.append(
                            topic.get(),
                            batch.queueId(),
                            logIndex,
                            first,
                            i - first,
                            entryTimeMillis,
                            tags,
                            TagHashes.NONE,
                            ttls.resolve(topic.get(), features),
                            sizeBytes);
                }
                waited += i - first;
                first = i + 1;
            }
        }
        return waited;
    }

    private PublishOutcome store(
            long logIndex, int entryBytes, CompactBatch batch, Optional<StorePendingBatch> hold, long entryTimeMillis) {
        Optional<TopicView> topic = topics.topicForSends(batch.topicId());
        int queueId = batch.queueId();
        if (topic.isEmpty() || (!topic.get().hasQueue(queueId) && !batch.hasMessageGroups())) {
            return new PublishOutcome.NoSuchQueue();
        }
        int row = sequenceRowOf(batch);
        if (isDuplicate(batch, row)) {
            queues.countUnindexedEntry(batch.topicId(), logIndex, entryBytes);
            return duplicateOutcome(batch, row);
        }
        long base = hold.isPresent()
                ? storePending(logIndex, entryBytes, hold.get(), entryTimeMillis)
                : append(topic.get(), logIndex, entryBytes, batch, entryTimeMillis);
        if (batch.producerId() != 0) {
            long idCounter =
                    features.isOn(Feature.DEDUPLICATION_BY_ID) ? newestMessageIdCounter(batch, row) : ID_UNKNOWN;
            producers.recordBatch(logIndex, batch, idCounter, base, entryTimeMillis);
        }
        return outcomeForBaseOffset(base);
    }

    private MultiQueuePublishOutcome storeAll(
            long logIndex, int entryBytes, List<CompactBatch> batches, long entryTimeMillis) {
        int topicId = batches.get(0).topicId();
        Optional<TopicView> topic = topics.topicForSends(topicId);
        List<PublishOutcome> outcomes = new ArrayList<>(batches.size());
        int overheadBytes = EntryShares.overheadPerBatch(entryBytes, batches);
        int firstOrdinal = 0;
        for (CompactBatch batch : batches) {
            int sizeBytes = entryBytes == 0 ? 0 : batch.sizeBytes() + overheadBytes;
            outcomes.add(
                    topic.isPresent() && topic.get().hasQueue(batch.queueId())
                            ? storeMultiQueuePart(
                                    topic.get(), logIndex, sizeBytes, batch, firstOrdinal, entryTimeMillis)
                            : new PublishOutcome.NoSuchQueue());
            firstOrdinal += batch.count();
        }
        queues.finishLogEntry(topicId, logIndex);
        producers.finishLogEntry(logIndex, entryTimeMillis);
        return new MultiQueuePublishOutcome(outcomes);
    }

    private PublishOutcome storeMultiQueuePart(
            TopicView topic, long logIndex, int sizeBytes, CompactBatch batch, int firstOrdinal, long entryTimeMillis) {
        int row = sequenceRowOf(batch);
        if (isDuplicate(batch, row)) {
            queues.countUnindexedEntry(topic.topicId(), logIndex, sizeBytes);
            return duplicateOutcome(batch, row);
        }
        storedMessageCounters.add(batch.count(), batch.sizeBytes());
        TagHashes inBatch = tagHashes(batch);
        TagHashes inEntry = batch.hasAttributes() ? ordinal -> inBatch.tagHash(ordinal - firstOrdinal) : inBatch;
        MessageTtls ttls = MessageTtls.of(batch, firstOrdinal).resolve(topic, features);
        long base = queues.append(
                topic,
                batch.queueId(),
                newRange.set(
                        logIndex,
                        firstOrdinal,
                        batch.count(),
                        entryTimeMillis,
                        inEntry,
                        TagHashes.NONE,
                        ttls,
                        sizeBytes),
                /* sharesEntry= */ true);
        if (batch.producerId() != 0) {
            producers.recordMultiQueueBatch(logIndex, batch, newestMessageIdCounter(batch, row), base, entryTimeMillis);
        }
        return new PublishOutcome.Stored(base);
    }

    /** Returns the deduplication row for the batch's producer and queue; negative if there is none. */
    private int sequenceRowOf(CompactBatch batch) {
        return batch.producerId() == 0
                ? -1
                : producers.sequences().find(batch.producerId(), batch.topicId(), batch.queueId());
    }

    private boolean isDuplicate(CompactBatch batch, int row) {
        return row >= 0 && batch.sequence() <= producers.sequences().sequence(row) && !hasNewerMessageIds(batch, row);
    }

    private PublishOutcome duplicateOutcome(CompactBatch batch, int row) {
        return batch.sequence() == producers.sequences().sequence(row)
                ? outcomeForBaseOffset(producers.sequences().baseOffset(row))
                : new PublishOutcome.Superseded();
    }

    /** A batch with ids newer than all recorded in the row cannot be a duplicate. The id counter may wrap. */
    private boolean hasNewerMessageIds(CompactBatch batch, int row) {
        long known = producers.sequences().messageIdCounter(row);
        return known != ID_UNKNOWN && batch.messageIdCounter() - (int) known > 0;
    }

    private long storePending(long logIndex, int entryBytes, StorePendingBatch command, long entryTimeMillis) {
        queues.countUnindexedEntry(command.batch().topicId(), logIndex, entryBytes);
        pendingTable.addPending(logIndex, PendingMessageBatch.of(command), entryTimeMillis);
        return PendingMessage.ticket(logIndex, 0);
    }

    private static PublishOutcome outcomeForBaseOffset(long base) {
        return base == REJECTED_BATCH_OFFSET_SENTINEL
                ? new PublishOutcome.WrongQueue()
                : new PublishOutcome.Stored(base);
    }

    private long append(TopicView topic, long logIndex, int entryBytes, CompactBatch batch, long entryTimeMillis) {
        TagHashes groups = batch.hasMessageGroups()
                ? hashEachMessage(batch, ProtoMessageValidator::messageGroupHash)
                : TagHashes.NONE;
        for (int i = 0; batch.hasMessageGroups() && i < batch.count(); i++) {
            if (!topic.isFifo() || topic.queueOfMessageGroup(groups.tagHash(i)) != batch.queueId()) {
                return REJECTED_BATCH_OFFSET_SENTINEL;
            }
        }
        if (SystemPropertyReader.hasPriorities(batch) && !prioritiesMatchQueue(topic, batch)) {
            return REJECTED_BATCH_OFFSET_SENTINEL;
        }
        storedMessageCounters.add(batch.count(), batch.sizeBytes());
        return queues.append(
                topic,
                batch.queueId(),
                logIndex,
                0,
                batch.count(),
                entryTimeMillis,
                tagHashes(batch),
                groups,
                MessageTtls.of(batch, 0).resolve(topic, features),
                entryBytes);
    }

    private boolean prioritiesMatchQueue(TopicView topic, CompactBatch batch) {
        TagHashes queueIds = hashEachMessage(batch, message -> topic.queueOfPriority(message.priority()));
        return topic.isPriority()
                && IntStream.range(0, batch.count()).allMatch(i -> queueIds.tagHash(i) == batch.queueId());
    }

    private TagHashes tagHashes(CompactBatch batch) {
        return hashEachMessage(batch, ProtoMessageValidator::tagHash);
    }

    private TagHashes hashEachMessage(CompactBatch batch, ToIntFunction<ProtoMessageValidator> hash) {
        if (!batch.hasAttributes()) {
            return TagHashes.NONE;
        }
        int[] hashes = new int[batch.count()];
        ByteBuffer bytes = batch.bytes();
        CompactBatchCursor cursor = batch.cursor();
        while (cursor.next()) {
            if (cursor.systemPropertiesLength() == 0) {
                continue;
            }
            if (!validator.scanAttributes(
                    bytes, 0, 0, cursor.systemPropertiesPosition(), cursor.systemPropertiesLength())) {
                throw new IllegalStateException("stored attributes are corrupt: " + validator.problem());
            }
            hashes[cursor.ordinal()] = hash.applyAsInt(validator);
        }
        return ordinal -> hashes[ordinal];
    }

    /**
     * Returns the newest message id counter of this batch's producer and queue. (Each message id contains a counter
     * that the producer increments.) The result is the batch's own counter, unless a newer one is already recorded.
     * That can happen if the producer first built the batch for another queue.
     */
    private int newestMessageIdCounter(CompactBatch batch, int row) {
        ProducerSequenceTable sequences = producers.sequences();
        boolean older = row >= 0 && sequences.messageIdCounter(row) != ID_UNKNOWN && !hasNewerMessageIds(batch, row);
        return older ? (int) sequences.messageIdCounter(row) : batch.messageIdCounter();
    }

    /**
     * After a deleted topic is restored, drops the deduplication state that could make a new batch look like a
     * duplicate. Producers number their batches per topic name, so they may have restarted at sequence number 1 in the
     * meantime.
     */
    private void onTopicRestored(int topicId, boolean renamed) {
        ProducerSequenceTable sequences = producers.sequences();
        for (int row : sequences.rowsOf(topicId)) {
            if (renamed || sequences.messageIdCounter(row) == ID_UNKNOWN) {
                producers.evict(row);
            }
        }
    }

    private void onTopicPurged() {
        if (features.isOn(Feature.SEQUENCE_PURGES)) {
            producers.evictOldestWhile(
                    topicId -> topics.topicIncludingDeleted(topicId).isEmpty());
        }
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        producers.writeTo(batch);
        producers.sequences().shrinkIfSparse();
    }
}
