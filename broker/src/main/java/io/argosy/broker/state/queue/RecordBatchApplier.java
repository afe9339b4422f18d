package io.argosy.broker.state.queue;

import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.records.IdempotentProducerTable;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordBatchOutcome;
import io.argosy.broker.state.records.RecordBatchOutcome.Status;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.BytesHash;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies log entries that publish Kafka record batches. Each batch gets the next offsets of its queue, unless the
 * {@link IdempotentProducerTable} rejects it. Only the header of a batch is read, so its records have no tag, and no
 * other time to live than their topic's default.
 */
public final class RecordBatchApplier implements CommandApplier {
    /** The result of a log entry: the outcome of each part. */
    public record Outcomes(List<RecordBatchOutcome> parts) {}

    /** Assigns transactional batches to the open transactions of their producers. */
    public interface TransactionAdmission {
        /** Returns why the batch cannot be stored, or null if it can. */
        @Nullable
        Status rejectionOf(RecordBatch batch, int topicId, int queueId);

        /** Records that an admitted batch is stored at the offset, and returns the begin index of its transaction. */
        long add(RecordBatch batch, int topicId, int queueId, long offset);
    }

    private static final RecordBatchOutcome NO_SUCH_QUEUE = RecordBatchOutcome.rejected(Status.NO_SUCH_QUEUE);

    private final TopicTable topics;
    private final QueueIndex queues;
    private final FeatureLevel features;
    private final StoredMessageCounters counters;
    private final TransactionAdmission transactions;
    private final NewRange newRange = new NewRange();
    private IdempotentProducerTable producers;

    public RecordBatchApplier(
            StateStore store,
            TopicTable topics,
            QueueIndex queues,
            FeatureLevel features,
            StoredMessageCounters counters,
            TransactionAdmission transactions) {
        this.transactions = transactions;
        this.topics = topics;
        this.queues = queues;
        this.features = features;
        this.counters = counters;
        reload(store);
    }

    @Override
    public void reload(StateStore store) {
        producers = new IdempotentProducerTable(
                store, IdempotentProducerTable.ROWS_MAX, () -> features.isOn(Feature.PRODUCER_TABLE_SHARES));
    }

    @Override
    public Set<Kind> kinds() {
        return Set.of(Kind.PUBLISH_RECORDS);
    }

    @Override
    public Outcomes applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        List<PublishRecords> parts = PublishRecords.decodeAll(payload);
        TopicView topic = topics.topic(parts.get(0).topicId()).orElse(null);
        if (topic == null) {
            return new Outcomes(Collections.nCopies(parts.size(), NO_SUCH_QUEUE));
        }
        producers.deleteOldRows(entryTimeMillis, parts.size());
        long nameHash = BytesHash.hash(topic.name(), BytesHash.SEED_LOW);
        MessageTtls ttls = MessageTtls.NONE.resolve(topic, features);
        boolean sharesEntry = parts.size() > 1;
        List<RecordBatchOutcome> outcomes = new ArrayList<>(parts.size());
        int firstOrdinal = 0;
        for (PublishRecords part : parts) {
            RecordBatch batch = part.batch();
            // The first part includes the frame header, so that the sizes add up to that of the log.
            int sizeBytes = part.sizeBytes() + (firstOrdinal == 0 ? entry.frameBytes() - entry.payloadBytes() : 0);
            RecordBatchOutcome outcome = admit(topic, nameHash, part, entry.index(), entryTimeMillis);
            if (outcome.status() == Status.STORED) {
                counters.add(batch.count(), part.sizeBytes());
                long transaction = batch.isTransactional()
                        ? transactions.add(batch, topic.topicId(), part.queueId(), outcome.baseOffset())
                        : ConsecutiveMessageRange.NO_TRANSACTION;
                newRange.set(
                        entry.index(),
                        firstOrdinal,
                        batch.count(),
                        entryTimeMillis,
                        TagHashes.NONE,
                        TagHashes.NONE,
                        ttls,
                        sizeBytes);
                queues.append(
                        topic,
                        part.queueId(),
                        newRange.setRecordBatch(batch.maxTimestampMillis(), transaction),
                        sharesEntry);
            } else {
                queues.countUnindexedEntry(topic.topicId(), entry.index(), sizeBytes);
            }
            outcomes.add(outcome);
            firstOrdinal += batch.count();
        }
        if (sharesEntry) {
            queues.finishLogEntry(topic.topicId(), entry.index());
        }
        return new Outcomes(outcomes);
    }

    private RecordBatchOutcome admit(
            TopicView topic, long nameHash, PublishRecords part, long logIndex, long nowMillis) {
        if (!topic.hasQueue(part.queueId()) || topic.isImporting()) {
            return NO_SUCH_QUEUE;
        }
        long nextOffset = queues.nextOffset(topic, part.queueId());
        RecordBatch batch = part.batch();
        Status rejection =
                batch.isTransactional() ? transactions.rejectionOf(batch, topic.topicId(), part.queueId()) : null;
        if (rejection != null) {
            return RecordBatchOutcome.rejected(rejection);
        }
        if (!batch.isIdempotent()) {
            return new RecordBatchOutcome(Status.STORED, nextOffset);
        }
        var key = new IdempotentProducerTable.Key(
                topic.topicId(), part.queueId(), nameHash, part.userHash(), batch.producerId());
        return producers.admit(key, batch, part.restartsSequence(), nextOffset, logIndex, nowMillis);
    }

    @Override
    public boolean endsBatch() {
        return producers.mustWrite();
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        producers.writeTo(batch);
    }
}
