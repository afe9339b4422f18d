package io.argosy.broker.log.search;

import io.argosy.broker.state.command.CancelPendingMessage;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.ConditionalEnqueue;
import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.UpdateConsumerProgress;
import io.argosy.broker.state.group.UpdateConsumerProgress.QueueChange;
import io.argosy.broker.state.message.SystemPropertyReader;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.records.DecompressionBuffer;
import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.batch.CompactBatch;
import io.argosy.wire.batch.CompactBatchCursor;
import io.argosy.wire.batch.MessageIdFormatter;
import java.nio.ByteBuffer;
import java.util.Set;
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
    private static final long MESSAGE_ID_HASH_SEED = 0x6d1f4c2ab5e80397L;
    private static final long BATCH_HASH_SEED = 0x27b1c8f06e9d3a54L;
    private static final long MESSAGE_KEY_HASH_SEED = 0x59a3e7d10c48b62fL;
    private static final long PENDING_MESSAGE_TICKET_SEED = 0x13c6f9280be57d4aL;
    private static final long QUEUE_POSITION_HASH_SEED = 0x7e02d85b9f164ca3L;
    private static final long QUEUE_HASH_SEED = 0x4b95a07e36d2c18fL;

    private SearchIndexHashes() {}

    /** Returns the hashes to look up: a message is indexed by its ID if sent alone, and otherwise by its batch. */
    static Set<Long> ofId(String messageId) {
        long alone = BytesHash.hash(messageId, MESSAGE_ID_HASH_SEED);
        if (messageId.length() != MessageIdFormatter.LENGTH || !messageId.matches("01[0-9A-F]{32}")) {
            return Set.of(alone);
        }
        return Set.of(
                alone,
                ofBatch(
                        Long.parseUnsignedLong(messageId.substring(2, 18), 16),
                        Integer.parseUnsignedInt(messageId.substring(18, 26), 16)));
    }

    private static long ofBatch(long producer, int idSeconds) {
        return BytesHash.mix(BytesHash.mix(BATCH_HASH_SEED ^ producer) ^ idSeconds);
    }

    /** Omits the topic, or a search of 1,000 topics would test 1,000 hashes and always get a false positive. */
    static long ofKey(String key) {
        return BytesHash.hash(key, MESSAGE_KEY_HASH_SEED);
    }

    /** Returns the hash of a message key as computed by the old index format, which included the topic. */
    static long ofKeyInTopic(int topicId, String key) {
        return BytesHash.hash(key, MESSAGE_KEY_HASH_SEED ^ topicId);
    }

    private static long ofKey(ByteBuffer bytes, int position, int length) {
        return BytesHash.hash(bytes, position, length, MESSAGE_KEY_HASH_SEED);
    }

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

    private static void forEachHash(PublishBatch batch, LongConsumer hashes) {
        ByteBuffer bytes = batch.encode();
        int position = batch.messagesPosition();
        for (int ordinal = 0; ordinal < batch.count(); ordinal++) {
            int length = batch.messageLength(ordinal);
            long id = SystemPropertyReader.packedMessageIdRangeOf(bytes, position, length);
            if (id != SystemPropertyReader.ABSENT) {
                hashes.accept(BytesHash.hash(bytes, (int) (id >> 32), (int) id, MESSAGE_ID_HASH_SEED));
            }
            SystemPropertyReader.visitKeys(bytes, position, length, (in, at, size) -> {
                hashes.accept(ofKey(in, at, size));
                return true;
            });
            position += length;
        }
    }

    private static void forEachHash(CompactBatch batch, LongConsumer hashes) {
        hashes.accept(ofBatch(batch.producerId(), batch.messageIdSeconds()));
        if (!batch.hasAttributes()) {
            return;
        }
        CompactBatchCursor cursor = batch.cursor();
        while (cursor.next()) {
            SystemPropertyReader.visitKeysInSystemProperties(
                    batch.bytes(),
                    cursor.systemPropertiesPosition(),
                    cursor.systemPropertiesLength(),
                    (in, at, size) -> {
                        hashes.accept(ofKey(in, at, size));
                        return true;
                    });
        }
    }

    private static void forEachHash(PublishRecords records, DecompressionBuffer buffer, LongConsumer hashes) {
        hashes.accept(
                ofBatch(records.messageIdSeed(), MessageIdFormatter.toMessageIdSeconds(records.timestampMillis())));
        records.batch().forEachKey(buffer, key -> hashes.accept(ofKey(key, 0, key.remaining())));
    }

    private static void forEachHash(MessageEntry messages, DecompressionBuffer buffer, LongConsumer hashes) {
        messages.visit(
                batch -> forEachHash(batch, hashes),
                batch -> forEachHash(batch, hashes),
                records -> forEachHash(records, buffer, hashes));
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
