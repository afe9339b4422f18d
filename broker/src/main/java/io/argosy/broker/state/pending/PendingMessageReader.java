package io.argosy.broker.state.pending;

import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.store.LogIndexLruCache;
import io.argosy.raft.LogEntry;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Reads the bytes of pending messages from the log. Calls may block on disk I/O, so the applier thread must not make
 * them.
 */
public final class PendingMessageReader {

    /**
     * The size of the entry cache. It is needed because messages are requested one at a time, alternating between many
     * entries.
     */
    private static final long RECENT_BYTES_MAX = 16 << 20;

    /** The estimated heap overhead of each cached entry, without that of its messages. */
    private static final int ENTRY_OVERHEAD_BYTES = 512;

    private static final int MESSAGE_OVERHEAD_BYTES = 48;

    /**
     * Thrown if this replica cannot read the log entry of a pending message, because the entry is corrupt or not yet
     * backfilled.
     */
    public static final class UnreadableException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        UnreadableException(long logIndex, RuntimeException cause) {
            super("entry " + logIndex + " of the log cannot be read on this replica: " + cause.getMessage(), cause);
        }
    }

    private final PendingMessageTable waiting;
    private final MessageLog log;
    private final LogIndexLruCache<PendingMessageBatch> recent = new LogIndexLruCache<>(
            RECENT_BYTES_MAX,
            batch -> ENTRY_OVERHEAD_BYTES + batch.count() * MESSAGE_OVERHEAD_BYTES + batch.sizeBytes());

    public PendingMessageReader(PendingMessageTable waiting, MessageLog log) {
        this.waiting = waiting;
        this.log = log;
    }

    /**
     * Returns the pending message with its bytes. If its log entry was trimmed meanwhile, the message is looked up
     * again. The result is then its copy in the state store, the record of its commit or cancellation, or empty.
     *
     * @throws UnreadableException if the message is pending in a log entry that cannot be read
     */
    public Optional<PendingMessage> withBytes(PendingMessage message) {
        if (!message.isInLog()) {
            return Optional.of(message);
        }
        PendingMessageBatch batch;
        try {
            batch = batch(message.logIndex());
        } catch (UnreadableException e) {
            Optional<PendingMessage> now = waiting.find(message.ticket());
            if (now.filter(PendingMessage::isInLog).isPresent()) {
                throw e;
            }
            return now;
        }
        return Optional.of(withBytes(message, batch));
    }

    /** Returns the message with its bytes, taken from the {@link #batch} of its log entry. */
    public static PendingMessage withBytes(PendingMessage message, PendingMessageBatch batch) {
        ByteBuffer bytes = batch.message(message.ordinal());
        // Copy a message that is a small part of its entry, because a view would keep the whole entry in memory.
        ByteBuffer own = bytes.remaining() >= batch.sizeBytes() / 4
                ? bytes
                : ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
        return message.with(batch.tagHash(message.ordinal()), own);
    }

    /**
     * Returns all messages of a log entry, including those that are no longer pending.
     *
     * @throws UnreadableException if the entry cannot be read
     */
    public PendingMessageBatch batch(long logIndex) {
        return recent.get(logIndex).orElseGet(() -> {
            PendingMessageBatch read = read(logIndex);
            if (read.count() > 1) {
                recent.put(logIndex, read);
            }
            return read;
        });
    }

    private PendingMessageBatch read(long logIndex) {
        try {
            LogEntry entry = log.cached(logIndex)
                    .orElseGet(() -> log.readBlocking(logIndex, 1).get(0));
            return PendingMessageBatch.of(entry.owned().payload());
        } catch (RuntimeException e) {
            throw new UnreadableException(logIndex, e);
        }
    }
}
