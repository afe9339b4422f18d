package io.argosy.broker.state.pending;

import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.store.LogIndexLruCache;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Reads the bytes of delayed and uncommitted transactional messages from the Raft log. Calls may block on disk I/O, so
 * the applier thread must not make them.
 */
public final class PendingMessageReader {

    /** Entries are cached because callers request one message at a time and alternate between many entries. */
    private static final long CACHE_BYTES_MAX = 16 << 20;

    /** The estimated heap overhead of each cached log entry, in addition to the overhead per message. */
    private static final int ENTRY_OVERHEAD_BYTES = 512;

    private static final int MESSAGE_OVERHEAD_BYTES = 48;

    /**
     * Thrown if this replica cannot read the log entry of a delayed or transactional message, because the entry is
     * corrupt or has not been copied from another replica yet.
     */
    public static final class UnreadableException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        UnreadableException(long logIndex, RuntimeException cause) {
            super("entry " + logIndex + " of the log cannot be read on this replica: " + cause.getMessage(), cause);
        }
    }

    private final PendingMessageTable pendingTable;
    private final MessageLog log;
    private final LogIndexLruCache<PendingMessageBatch> batchCache = new LogIndexLruCache<>(
            CACHE_BYTES_MAX,
            batch -> ENTRY_OVERHEAD_BYTES + batch.count() * MESSAGE_OVERHEAD_BYTES + batch.sizeBytes());

    public PendingMessageReader(PendingMessageTable pendingTable, MessageLog log) {
        this.pendingTable = pendingTable;
        this.log = log;
    }

    /**
     * Returns the given delayed or transactional message with its bytes read from the log. If the log entry has been
     * deleted in the meantime, returns what the state store now has for the message: a copy, the record of its commit
     * or cancellation, or nothing.
     *
     * @throws UnreadableException if the message is still waiting in a log entry that cannot be read
     */
    public Optional<PendingMessage> loadPayload(PendingMessage message) {
        if (!message.isPayloadInLog()) {
            return Optional.of(message);
        }
        PendingMessageBatch batch;
        try {
            batch = batch(message.logIndex());
        } catch (UnreadableException e) {
            Optional<PendingMessage> now = pendingTable.find(message.ticket());
            if (now.filter(PendingMessage::isPayloadInLog).isPresent()) {
                throw e;
            }
            return now;
        }
        return Optional.of(loadPayload(message, batch));
    }

    /** Returns the given message with its bytes filled in from the already loaded messages of its log entry. */
    public static PendingMessage loadPayload(PendingMessage message, PendingMessageBatch batch) {
        ByteBuffer bytes = batch.message(message.ordinal());
        // Copy a message that is a small part of its entry, because a view would keep the whole entry in memory.
        ByteBuffer own = bytes.remaining() >= batch.sizeBytes() / 4
                ? bytes
                : ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
        return message.withPayload(batch.tagHash(message.ordinal()), own);
    }

    /**
     * Returns all delayed or transactional messages of a log entry, including those that have since been enqueued or
     * canceled.
     *
     * @throws UnreadableException if the entry cannot be read
     */
    public PendingMessageBatch batch(long logIndex) {
        return batchCache.get(logIndex).orElseGet(() -> {
            PendingMessageBatch read = read(logIndex);
            if (read.count() > 1) {
                batchCache.put(logIndex, read);
            }
            return read;
        });
    }

    private PendingMessageBatch read(long logIndex) {
        try {
            LogEntry entry = log.cachedEntry(logIndex)
                    .orElseGet(() -> log.readBlocking(logIndex, 1).get(0));
            return PendingMessageBatch.of(entry.withUnsharedPayload().payload());
        } catch (RuntimeException e) {
            throw new UnreadableException(logIndex, e);
        }
    }
}
