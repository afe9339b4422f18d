package io.argosy.broker.state.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.RecordBatchApplier;
import io.argosy.broker.state.queue.TransactionalRanges;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.broker.state.records.RecordBatchOutcome;
import io.argosy.broker.state.store.CommandApplier;
import io.argosy.broker.state.store.KeyRange;
import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.broker.state.store.StoreWriteBuffer;
import io.argosy.broker.state.transaction.TransactionCommand.Step;
import io.argosy.broker.state.transaction.TransactionOutcome.Status;
import io.argosy.broker.state.transaction.TransactionalProducer.State;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies the steps of Kafka transactions, and admits their record batches. Open transactions are in memory on every replica. They
 * take at most {@link #OPEN_BYTES_MAX}, and a user can take no more than stays free for the others. Changing a limit needs a new
 * feature level. The applier thread writes; any thread may call the methods before {@link #kinds}.
 */
public final class ProducerTransactionTable implements CommandApplier, RecordBatchApplier.TransactionAdmission {

    public static final int OPEN_BYTES_MAX = 64 << 20;
    public static final Duration TIMEOUT_MAX = Duration.ofHours(1);

    // Estimated heap sizes.
    private static final int TRANSACTION_BYTES = 512;
    private static final int QUEUE_BYTES = 256;

    private final QueueIndex queues;
    private final TransactionalRanges ranges;
    private final ConsumerGroupTable groups;
    private final int openBytesMax;
    private final StoreWriteBuffer writes = new StoreWriteBuffer(Family.RECENT_IDS);
    private final TransactionalIdStore ids;
    private final StagedOffsets stagedOffsets = new StagedOffsets(writes);
    private final Map<Long, TransactionalProducer> openByProducerId = new ConcurrentHashMap<>();
    private final NavigableMap<Long, TransactionalProducer> openByBeginIndex = new ConcurrentSkipListMap<>();
    private volatile long restoreIndex;

    // Only the applier thread uses the following fields.
    private final Map<Long, Long> openBytesByUser = new HashMap<>();
    private long openBytes;

    /** The transaction whose offsets are being committed; 0 for an ordinary commit. */
    private long committingIndex;

    public ProducerTransactionTable(StateStore store, QueueIndex queues, ConsumerGroupTable groups) {
        this(store, queues, groups, TransactionalIdStore.IDS_MAX, OPEN_BYTES_MAX);
    }

    ProducerTransactionTable(
            StateStore store, QueueIndex queues, ConsumerGroupTable groups, int idsMax, int openBytesMax) {
        this.queues = queues;
        this.ranges = queues.transactions();
        this.groups = groups;
        this.openBytesMax = openBytesMax;
        this.ids = new TransactionalIdStore(store, writes, idsMax);
        groups.setStagedOffsets(stagedOffsets::queuesOf, this::unstage);
        reload(store);
    }

    /** Returns empty for an ID that is unknown, or that was last initialized before {@link #abortAndForgetAll}. May block on the state store. */
    public Optional<TransactionalProducer> find(String transactionalId) {
        return ids.find(transactionalId).filter(this::isAfterRestore);
    }

    private boolean isAfterRestore(TransactionalProducer producer) {
        return producer.issueIndex() > restoreIndex;
    }

    /** Visits what {@link #find} returns, from an ID on, until the visitor returns false. Blocks on the state store. */
    public void scan(String fromId, Predicate<TransactionalProducer> visitor) {
        ids.scan(fromId, producer -> !isAfterRestore(producer) || visitor.test(producer));
    }

    /** Returns a view of the producers with an open transaction, by its begin index. It can be ahead of {@link #find}. */
    public NavigableMap<Long, TransactionalProducer> open() {
        return Collections.unmodifiableNavigableMap(openByBeginIndex);
    }

    public Optional<TransactionalProducer> findOpen(long producerId) {
        return Optional.ofNullable(openByProducerId.get(producerId));
    }

    /** Returns whether exactly this producer has an open transaction. */
    public boolean isOpen(TransactionCommand.Claim claim) {
        TransactionalProducer open = openByProducerId.get(claim.producerId());
        return open != null
                && open.epoch() == claim.epoch()
                && open.transactionalId().equals(claim.transactionalId());
    }

    /** Returns the queues that have records of the producer's open transaction, with the offset of the first. */
    public Map<TransactionalRanges.Queue, Long> firstOffsetsOf(TransactionalProducer producer) {
        return ranges.firstOffsetsOf(producer.beginIndex());
    }

    /** Returns whether an open transaction has staged an offset. Ask before reading the committed offset. */
    public boolean hasStagedOffset(GroupQueueKey queue) {
        return stagedOffsets.isStaged(queue);
    }

    /** Returns the begin indexes of the open transactions that have staged an offset. */
    public Set<Long> transactionsWithOffset(GroupQueueKey queue) {
        return stagedOffsets.transactionsOf(queue);
    }

    /** Returns whether {@link #find} knows any ID. Blocks on the state store. */
    public boolean hasIds() {
        boolean[] found = {false};
        scan("", producer -> {
            found[0] = true;
            return false;
        });
        return found[0];
    }

    @Override
    public Set<Kind> kinds() {
        return Set.of(Kind.PRODUCER_TRANSACTION);
    }

    @Override
    public TransactionOutcome applyInMemory(LogEntry entry, ByteBuffer payload, long entryTimeMillis) {
        TransactionCommand command = TransactionCommand.decode(payload);
        var step = new AppliedStep(command, entry.index(), entryTimeMillis);
        TransactionalProducer known = find(command.transactionalId()).orElse(null);
        if (known == null) {
            return command.step() == Step.INIT ? step.create() : TransactionOutcome.rejected(Status.UNKNOWN_PRODUCER);
        }
        return switch (command.step()) {
            case INIT -> step.init(known);
            case BEGIN, STAGE_OFFSETS -> step.extend(known);
            case COMMIT -> step.end(known, State.COMMITTED);
            case ABORT -> step.end(known, State.ABORTED);
            case FORCE_ABORT -> step.forceAbort(known);
        };
    }

    /** The rules of each step. Each checks the producer's epoch first, because clients recover only from that error. */
    private final class AppliedStep {
        private final TransactionCommand command;
        private final long logIndex;
        private final long nowMillis;

        AppliedStep(TransactionCommand command, long logIndex, long nowMillis) {
            this.command = command;
            this.logIndex = logIndex;
            this.nowMillis = nowMillis;
        }

        /** Flink relies on epoch 0 to recognize an unused ID. */
        TransactionOutcome create() {
            return store(new TransactionalProducer(
                    command.transactionalId(),
                    command.newProducerId(),
                    (short) 0,
                    TransactionCommand.NO_PRODUCER,
                    (short) 0,
                    command.timeoutMillis(),
                    command.userHash(),
                    logIndex,
                    State.EMPTY,
                    0,
                    0));
        }

        TransactionOutcome init(TransactionalProducer known) {
            if (isPrevious(known)) {
                return known
                        .asOutcome(); // A retry, or the recovery from a timeout, which has raised the epoch already.
            }
            if (command.producerId() >= 0 && !isCurrent(known)) {
                return TransactionOutcome.rejected(Status.FENCED);
            }
            return store(close(known, State.ABORTED)
                    .withNextEpoch(command.newProducerId())
                    .initializedBy(command));
        }

        TransactionOutcome extend(TransactionalProducer known) {
            if (!isCurrent(known)) {
                return rejectClaim(known);
            }
            boolean begins = known.state() != State.OPEN;
            if (begins && command.step() != Step.BEGIN && !command.newProtocol()) {
                return TransactionOutcome.rejected(Status.NOT_OPEN);
            }
            long bytes = command.offsets().stream()
                    .mapToLong(change -> StagedOffsets.bytesOf(change.queue(), (CommittedOffset) change.change()))
                    .sum();
            if (!hasRoom(known, bytes + (begins ? bytesOf(known) : 0))) {
                return TransactionOutcome.rejected(Status.TOO_LARGE);
            }
            TransactionalProducer open = begins ? known.begunAt(logIndex, nowMillis) : known;
            if (begins) {
                addOpen(open);
                writes.put(openKey(logIndex), open.transactionalId().getBytes(UTF_8));
                ids.put(open, logIndex, nowMillis);
            }
            // The leader has reserved the user's quota for a new consumer group, but not until the commit.
            groups.apply(
                    new UpdateConsumerProgress(
                            nowMillis,
                            TransactionCommand.toProgress(nowMillis, command.offsets())
                                    .groups(),
                            List.of()),
                    nowMillis);
            for (QueueChange change : command.offsets()) {
                charge(
                        open,
                        stagedOffsets.put(
                                open.beginIndex(), change.queue(), (CommittedOffset) change.change(), logIndex));
            }
            return open.asOutcome();
        }

        TransactionOutcome end(TransactionalProducer known, State wanted) {
            if (!isCurrent(known)) {
                boolean isDone = known.state() == wanted
                        || (known.state() == State.FORCE_ABORTED && wanted == State.ABORTED && command.newProtocol());
                return isPrevious(known) && isDone ? known.asOutcome() : rejectClaim(known);
            }
            // With KIP-890, the client cannot know whether a failed send has begun a transaction.
            if (known.state() == State.OPEN || (command.newProtocol() && wanted == State.ABORTED)) {
                TransactionalProducer ended = close(known, wanted).in(wanted);
                return store(command.newProtocol() ? ended.withNextEpoch(command.newProducerId()) : ended);
            }
            // The end of a transaction of the new protocol has raised the epoch, so this is not its retry.
            boolean isRetry = known.state() == wanted && known.previousProducerId() < 0;
            return isRetry ? known.asOutcome() : TransactionOutcome.rejected(Status.NOT_OPEN);
        }

        TransactionOutcome forceAbort(TransactionalProducer known) {
            return known.state() == State.OPEN && known.beginIndex() == command.beginIndex()
                    ? store(close(known, State.FORCE_ABORTED).withNextEpoch(command.newProducerId()))
                    : TransactionOutcome.rejected(Status.NOT_OPEN);
        }

        private TransactionalProducer close(TransactionalProducer known, State end) {
            if (known.state() != State.OPEN) {
                return known;
            }
            removeOpen(known, end == State.COMMITTED, logIndex, nowMillis);
            return known.in(end);
        }

        private boolean isCurrent(TransactionalProducer known) {
            return known.isCurrent(command.producerId(), command.epoch());
        }

        private boolean isPrevious(TransactionalProducer known) {
            return known.isPrevious(command.producerId(), command.epoch());
        }

        private TransactionOutcome rejectClaim(TransactionalProducer known) {
            return TransactionOutcome.rejected(known.rejectionOf(command.producerId(), command.epoch()));
        }

        private TransactionOutcome store(TransactionalProducer producer) {
            ids.put(producer, logIndex, nowMillis);
            return producer.asOutcome();
        }
    }

    private void addOpen(TransactionalProducer open) {
        openByProducerId.put(open.producerId(), open);
        openByBeginIndex.put(open.beginIndex(), open);
        charge(open, bytesOf(open));
    }

    private void removeOpen(TransactionalProducer open, boolean commits, long logIndex, long nowMillis) {
        long beginIndex = open.beginIndex();
        List<QueueChange> offsets = stagedOffsets.of(beginIndex).entrySet().stream()
                .map(entry -> new QueueChange(entry.getKey(), entry.getValue()))
                .toList();
        if (commits) {
            committingIndex = beginIndex;
            groups.apply(TransactionCommand.toProgress(nowMillis, offsets), nowMillis);
            committingIndex = 0;
        }
        offsets.forEach(change -> charge(open, -stagedOffsets.remove(beginIndex, change.queue())));
        charge(
                open,
                -bytesOf(open)
                        - (long) QUEUE_BYTES * ranges.firstOffsetsOf(beginIndex).size());
        queues.endTransaction(beginIndex, !commits, logIndex);
        openByProducerId.remove(open.producerId());
        openByBeginIndex.remove(beginIndex);
        writes.delete(openKey(beginIndex));
    }

    /** A commit, reset or deletion takes precedence over the offsets that were staged before it. */
    private void unstage(GroupQueueKey queue) {
        if (stagedOffsets.isStaged(queue)) {
            for (long beginIndex : stagedOffsets.transactionsBefore(queue, committingIndex)) {
                charge(
                        Objects.requireNonNull(openByBeginIndex.get(beginIndex)),
                        -stagedOffsets.remove(beginIndex, queue));
            }
        }
    }

    @Override
    public RecordBatchOutcome.@Nullable Status rejectionOf(RecordBatch batch, int topicId, int queueId) {
        TransactionalProducer open = openByProducerId.get(batch.producerId());
        if (open == null || open.epoch() != batch.producerEpoch()) {
            return RecordBatchOutcome.Status.NO_TRANSACTION;
        }
        return ranges.contains(open.beginIndex(), topicId, queueId) || hasRoom(open, QUEUE_BYTES)
                ? null
                : RecordBatchOutcome.Status.TRANSACTION_TOO_LARGE;
    }

    @Override
    public long add(RecordBatch batch, int topicId, int queueId, long offset) {
        TransactionalProducer open = Objects.requireNonNull(openByProducerId.get(batch.producerId()));
        if (ranges.add(open.beginIndex(), topicId, queueId, offset)) {
            charge(open, QUEUE_BYTES);
        }
        return open.beginIndex();
    }

    /**
     * Aborts all open transactions and forgets all producers, because lost entries may have held parts of their transactions, or
     * another coordinator may have fenced them. Their rows are replaced by the next INIT, or expire.
     */
    public void abortAndForgetAll(long logIndex, long nowMillis) {
        if (ids.isEmpty()) {
            return;
        }
        for (TransactionalProducer open : List.copyOf(openByBeginIndex.values())) {
            removeOpen(open, false, logIndex, nowMillis);
            ids.update(open.in(State.FORCE_ABORTED));
        }
        restoreIndex = logIndex;
        writes.put(
                KeyRange.TRANSACTION_RESTORE_INDEX.start(),
                ByteBuffer.allocate(Long.BYTES).putLong(logIndex).array());
    }

    private static long bytesOf(TransactionalProducer open) {
        return TRANSACTION_BYTES + 2L * open.transactionalId().length();
    }

    private boolean hasRoom(TransactionalProducer producer, long bytes) {
        return bytes == 0
                || openBytesByUser.getOrDefault(producer.userHash(), 0L) + bytes <= openBytesMax - openBytes - bytes;
    }

    private void charge(TransactionalProducer producer, long bytes) {
        openBytes += bytes;
        openBytesByUser.merge(producer.userHash(), bytes, Long::sum);
        openBytesByUser.remove(producer.userHash(), 0L);
    }

    /** The next step reads the rows from the store. */
    @Override
    public boolean endsBatch() {
        return !writes.isEmpty();
    }

    @Override
    public void writeChanges(StateStore.Batch batch) {
        writes.drainTo(batch);
    }

    @Override
    public void reload(StateStore store) {
        writes.clear();
        openByProducerId.clear();
        openByBeginIndex.clear();
        openBytesByUser.clear();
        openBytes = 0;
        restoreIndex = store.get(KeyRange.TRANSACTION_RESTORE_INDEX)
                .map(value -> ByteBuffer.wrap(value).getLong())
                .orElse(0L);
        ids.reload();
        stagedOffsets.reload(store);
        store.scan(KeyRange.OPEN_TRANSACTIONS, (key, id) -> {
            TransactionalProducer open = ids.find(new String(id, UTF_8)).orElseThrow();
            addOpen(open);
            charge(
                    open,
                    (long) QUEUE_BYTES
                            * ranges.firstOffsetsOf(open.beginIndex()).size());
            stagedOffsets
                    .of(open.beginIndex())
                    .forEach((queue, offset) -> charge(open, StagedOffsets.bytesOf(queue, offset)));
            return true;
        });
    }

    private static byte[] openKey(long beginIndex) {
        return KeyRange.OPEN_TRANSACTIONS.newKey(8).putLong(beginIndex).array();
    }
}
