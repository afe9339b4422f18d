package io.argosy.broker.state.pending;

import io.argosy.broker.log.MessageLog;
import io.argosy.broker.state.store.RecentlyUsed;
import io.argosy.raft.Entry;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Fetches the bytes of messages that wait in the log. Any thread that may wait for the disk, never the applier. */
public final class WaitingBodies {

    /** The messages of an entry are asked for one by one, and those of many entries in turn. */
    private static final long RECENT_BYTES_MAX = 16 << 20;

    /** Of heap, for each entry in memory and for each of its messages, beside their bytes. */
    private static final int ENTRY_OVERHEAD_BYTES = 512;

    private static final int MESSAGE_OVERHEAD_BYTES = 48;

    /** The message waits, and this replica cannot read its entry now: that is damaged here, or not fetched yet. */
    public static final class UnreadableException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        UnreadableException(long logIndex, RuntimeException cause) {
            super("entry " + logIndex + " of the log cannot be read on this replica: " + cause.getMessage(), cause);
        }
    }

    private final WaitingMessages waiting;
    private final MessageLog log;
    private final RecentlyUsed<HeldBatch> recent = new RecentlyUsed<>(
            RECENT_BYTES_MAX,
            batch -> ENTRY_OVERHEAD_BYTES + batch.count() * MESSAGE_OVERHEAD_BYTES + batch.sizeBytes());

    public WaitingBodies(WaitingMessages waiting, MessageLog log) {
        this.waiting = waiting;
        this.log = log;
    }

    /**
     * The message with its bytes, if it still waits. If its entry was trimmed meanwhile, the answer is what the state
     * has now: the message with its bytes, how it ended, or nothing.
     *
     * @throws UnreadableException if it waits in an entry that cannot be read
     */
    public Optional<WaitingMessage> whole(WaitingMessage message) {
        if (!message.isInLog()) {
            return Optional.of(message);
        }
        HeldBatch batch;
        try {
            batch = batch(message.logIndex());
        } catch (UnreadableException e) {
            Optional<WaitingMessage> now = waiting.find(message.ticket());
            if (now.filter(WaitingMessage::isInLog).isPresent()) {
                throw e;
            }
            return now;
        }
        return Optional.of(whole(message, batch));
    }

    /** The message with its bytes, from the {@link #batch} of its entry. */
    public static WaitingMessage whole(WaitingMessage message, HeldBatch batch) {
        ByteBuffer bytes = batch.message(message.ordinal());
        // Copied if little of the entry is meant: a view would keep all of it in memory.
        ByteBuffer own = bytes.remaining() >= batch.sizeBytes() / 4
                ? bytes
                : ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
        return message.with(batch.tagHash(message.ordinal()), own);
    }

    /**
     * All that the entry brought, whether it still waits or not.
     *
     * @throws UnreadableException if it cannot be read
     */
    public HeldBatch batch(long logIndex) {
        return recent.get(logIndex).orElseGet(() -> {
            HeldBatch read = read(logIndex);
            if (read.count() > 1) {
                recent.keep(logIndex, read);
            }
            return read;
        });
    }

    private HeldBatch read(long logIndex) {
        try {
            Entry entry = log.cached(logIndex)
                    .orElseGet(() -> log.readBlocking(logIndex, 1).get(0));
            return HeldBatch.of(entry.owned().payload());
        } catch (RuntimeException e) {
            throw new UnreadableException(logIndex, e);
        }
    }
}
