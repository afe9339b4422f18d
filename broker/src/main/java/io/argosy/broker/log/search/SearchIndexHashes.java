package io.argosy.broker.log.search;

import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.MessageHashes;
import io.argosy.broker.state.records.DecompressionBuffer;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.BytesHash;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;

/**
 * Computes the hashes under which a log entry is indexed: the IDs and keys of its messages, and the queue positions
 * that it delivers or acknowledges. Hashes can collide, so callers must verify each match.
 */
final class SearchIndexHashes {

    /** The low bits dropped from a queue offset, so that 256 consecutive offsets share one hash. */
    private static final int OFFSET_BLOCK_SIZE_BITS = 8;

    /**
     * A log entry that delivers or acknowledges a range of offsets is indexed under one hash per 256 offsets. If the
     * range needs more hashes than this, the entry is indexed under a single hash for the whole queue instead.
     */
    private static final int HASHED_OFFSET_BLOCKS_MAX = 64;

    // A separate seed for each kind of hash.
    private static final long PENDING_MESSAGE_TICKET_SEED = 0x13c6f9280be57d4aL;
    private static final long QUEUE_POSITION_HASH_SEED = 0x7e02d85b9f164ca3L;
    private static final long QUEUE_HASH_SEED = 0x4b95a07e36d2c18fL;

    private SearchIndexHashes() {}

    static long ofPendingMessageTicket(long ticket) {
        return BytesHash.mix(PENDING_MESSAGE_TICKET_SEED ^ ticket);
    }

    /** Returns the hash for consumption events at the queue offset, in any consumer group. */
    static long ofPosition(int topicId, int queueId, long offset) {
        return BytesHash.mix(
                ofQueue(topicId, queueId) ^ QUEUE_POSITION_HASH_SEED ^ (offset >>> OFFSET_BLOCK_SIZE_BITS));
    }

    /** Returns the hash for events that affect a whole queue, such as an offset reset. */
    static long ofQueue(int topicId, int queueId) {
        return BytesHash.mix(QUEUE_HASH_SEED ^ ((long) topicId << 32 | queueId));
    }

    /** Passes all hashes under which the log entry is indexed to {@code hashes}, possibly with duplicates. */
    static void forEachHash(LogEntry entry, DecompressionBuffer buffer, LongConsumer hashes) {
        if (entry.type() != EntryType.COMMAND) {
            return;
        }
        ByteBuffer payload = entry.payload();
        switch (Command.kindOf(payload)) {
            case WITHDRAW ->
                hashes.accept(ofPendingMessageTicket(
                        CancelPendingMessage.decode(payload).ticket()));
            case CONSUME ->
                UpdateConsumerProgress.decode(payload).changes().forEach(change -> forEachHash(change, hashes));
            default -> MessageEntry.allOf(entry).forEach(messages -> forEachHash(messages, buffer, hashes));
        }
    }

    private static void forEachHash(MessageEntry messages, DecompressionBuffer buffer, LongConsumer hashes) {
        MessageHashes.forEach(messages, buffer, hashes);
        messages.enqueueCauseUnlessCompact().ifPresent(cause -> {
            if (cause instanceof ConditionalEnqueue.AtomicSend atomic) {
                atomic.ackedMessages().forEach(settled -> forEachHash(settled, hashes));
            }
            cause.deadLetteredOrRedrivenMessage().ifPresent(settled -> forEachHash(settled, hashes));
        });
    }

    private static void forEachHash(ConditionalEnqueue.LeasedMessage done, LongConsumer hashes) {
        hashes.accept(ofPosition(done.topicId(), done.queueId(), done.offset()));
    }

    private static void forEachHash(QueueChange changed, LongConsumer hashes) {
        ProgressChange change = changed.change();
        int topicId = changed.queue().topicId();
        int queueId = changed.queue().queueId();
        if (change instanceof ProgressChange.Leased leased) {
            forEachHash(topicId, queueId, leased.firstOffset(), leased.count(), hashes);
        } else if (change instanceof ProgressChange.Acked acked) {
            forEachHash(topicId, queueId, acked.firstOffset(), acked.count(), hashes);
        } else if (!(change instanceof ProgressChange.PullCommitted || change instanceof CommittedOffset)) {
            hashes.accept(ofQueue(topicId, queueId));
        }
    }

    private static void forEachHash(int topicId, int queueId, long first, int count, LongConsumer hashes) {
        long firstBlock = first >>> OFFSET_BLOCK_SIZE_BITS;
        long lastBlock = (first + count - 1) >>> OFFSET_BLOCK_SIZE_BITS;
        if (lastBlock - firstBlock >= HASHED_OFFSET_BLOCKS_MAX) {
            hashes.accept(ofQueue(topicId, queueId));
            return;
        }
        for (long block = firstBlock; block <= lastBlock; block++) {
            hashes.accept(ofPosition(topicId, queueId, block << OFFSET_BLOCK_SIZE_BITS));
        }
    }
}
