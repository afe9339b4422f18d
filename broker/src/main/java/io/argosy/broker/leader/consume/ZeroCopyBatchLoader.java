package io.argosy.broker.leader.consume;

import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.records.RecordBatch;
import io.argosy.raft.RaftNode.CorruptEntryException;
import io.argosy.raft.VerifiedBytes;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens large Kafka batches in the log or in history files, so that they are sent without a copy (ADR 122). It verifies each
 * batch first, and remembers that briefly for other consumers. Thread-safe; only disk threads may use it.
 */
final class ZeroCopyBatchLoader {

    private static final Logger log = LoggerFactory.getLogger(ZeroCopyBatchLoader.class);

    /** For a smaller batch, the additional system calls cost more than the copies. */
    static final int BATCH_BYTES_MIN = 64 << 10;

    /** Bounds the time in which a batch can be damaged or leave the page cache unnoticed. */
    static final long VERIFICATION_EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Takes about 4 MiB of heap. */
    private static final int VERIFICATIONS_MAX = 8192;

    /** Identifies a batch that has a log entry of its own. */
    private record BatchId(int topicId, int queueId, long baseOffset, long logIndex) {}

    private record Verification(VerifiedBytes command, long expiryNanos) {}

    private final ReplicatedState state;
    private final MessageLog messageLog;
    private final LongSupplier nanoClock;

    /** Oldest first. Guarded by this. */
    private final Map<BatchId, Verification> verifications = new LinkedHashMap<>();

    ZeroCopyBatchLoader(ReplicatedState state, MessageLog messageLog, LongSupplier nanoClock) {
        this.state = state;
        this.messageLog = messageLog;
        this.nanoClock = nanoClock;
    }

    /**
     * Returns the range's batch with an open file, which the caller must release.
     *
     * @param scratch a buffer of at least 4 KiB, which is overwritten
     * @return empty if the batch must be copied instead. That also reports why it is unreadable, if it is
     */
    Optional<FetchedRecordBatch> open(int topicId, int queueId, ConsecutiveMessageRange range, ByteBuffer scratch) {
        if (!isEligible(topicId, queueId, range)) {
            return Optional.empty();
        }
        var id = new BatchId(topicId, queueId, range.baseOffset() - range.firstOrdinal(), range.logIndex());
        Optional<FetchedRecordBatch> known = recall(id).flatMap(command -> open(id, command));
        if (known.isPresent()) {
            return known;
        }
        VerifiedBytes command = verify(id, range, scratch).orElse(null);
        // A compaction may have begun meanwhile, and replaced the row.
        if (command == null || mayBeCompacted(topicId, queueId, range) || !isOneKafkaBatch(command)) {
            return Optional.empty();
        }
        remember(id, command);
        return open(id, command);
    }

    private boolean isEligible(int topicId, int queueId, ConsecutiveMessageRange range) {
        if (!range.isRecordBatch() || range.sizeBytes() < BATCH_BYTES_MIN) {
            return false;
        }
        return !range.isAborted()
                && !range.isMultiQueue()
                && state.features().isOn(Feature.ZERO_COPY_FETCHES)
                && !mayBeCompacted(topicId, queueId, range)
                && messageLog.cachedEntry(range.logIndex()).isEmpty();
    }

    private boolean mayBeCompacted(int topicId, int queueId, ConsecutiveMessageRange range) {
        return state.queues().hasGaps(topicId) && state.queues().isCopied(topicId, queueId, range);
    }

    private Optional<VerifiedBytes> verify(BatchId id, ConsecutiveMessageRange range, ByteBuffer scratch) {
        QueueIndex queues = state.queues();
        if (!queues.isCopied(id.topicId, id.queueId, range)) {
            return messageLog.verifyPayload(id.logIndex, scratch);
        }
        try {
            return queues.historyReader().verifyRow(id.topicId, id.queueId, range.baseOffset(), scratch);
        } catch (CorruptEntryException e) {
            log.debug("cannot find a batch in its history file; an ordinary read reports the error", e);
            return Optional.empty();
        }
    }

    private static boolean isOneKafkaBatch(VerifiedBytes command) {
        if (command.sizeBytes() < PublishRecords.OVERHEAD_BYTES + RecordBatch.HEADER_BYTES
                || Command.kindOf(command.head()) != Command.Kind.PUBLISH_RECORDS) {
            return false;
        }
        int batchBytes = RecordBatch.LEADER_EPOCH_POSITION + headerOf(command).getInt(RecordBatch.LENGTH_POSITION);
        return PublishRecords.OVERHEAD_BYTES + batchBytes == command.sizeBytes();
    }

    private static ByteBuffer headerOf(VerifiedBytes command) {
        return command.head().slice(PublishRecords.OVERHEAD_BYTES, RecordBatch.HEADER_BYTES);
    }

    private static Optional<FetchedRecordBatch> open(BatchId id, VerifiedBytes command) {
        ByteBuffer header = headerOf(command);
        long endOffset = id.baseOffset + header.getInt(RecordBatch.COUNT_POSITION);
        return command.open(PublishRecords.OVERHEAD_BYTES + RecordBatch.FORMAT_POSITION)
                .map(rest -> new FetchedRecordBatch(id.baseOffset, endOffset, header, rest));
    }

    private synchronized Optional<VerifiedBytes> recall(BatchId id) {
        forgetOldVerifications();
        return Optional.ofNullable(verifications.get(id)).map(Verification::command);
    }

    private synchronized void remember(BatchId id, VerifiedBytes command) {
        verifications.remove(id);
        verifications.put(id, new Verification(command, nanoClock.getAsLong() + VERIFICATION_EXPIRY_NANOS));
    }

    private void forgetOldVerifications() {
        long nowNanos = nanoClock.getAsLong();
        Iterator<Verification> oldestFirst = verifications.values().iterator();
        while (oldestFirst.hasNext()) {
            boolean expired = nowNanos - oldestFirst.next().expiryNanos >= 0;
            if (!expired && verifications.size() <= VERIFICATIONS_MAX) {
                return;
            }
            oldestFirst.remove();
        }
    }
}
