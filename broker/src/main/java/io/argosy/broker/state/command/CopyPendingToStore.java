package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The command that copies delayed and uncommitted transactional messages into the state store, because their log
 * entries are about to be deleted. Messages that have already been enqueued, canceled or copied are skipped. The IDs
 * and delivery times of the messages do not change.
 */
public record CopyPendingToStore(long timestampMillis, List<Message> messages, List<Batch> batches) implements Command {

    /** The encoded size of each message in addition to its own bytes. */
    public static final int MESSAGE_OVERHEAD_BYTES = 16;

    /**
     * A delayed or uncommitted transactional message to copy from its log entry to the state store.
     *
     * @param tagHash the hash of the message's tag, as stored in the queue index
     */
    public record Message(long ticket, int tagHash, ByteBuffer bytes) {}

    /**
     * A whole batch of delayed or transactional messages (one HOLD_COMPACT log entry) to copy to the state store.
     * Copying small messages one by one would take several times the space that deleting the log entry frees.
     */
    public record Batch(long logIndex, StorePendingBatch command) {}

    public CopyPendingToStore {
        messages = List.copyOf(messages);
        batches = List.copyOf(batches);
    }

    /** Returns the number of messages, including those in the batches. */
    public int messageCount() {
        return messages.size()
                + batches.stream()
                        .mapToInt(batch -> batch.command.batch().count())
                        .sum();
    }

    @Override
    public Kind kind() {
        return Kind.KEEP;
    }

    @Override
    public ByteBuffer encode() {
        int sizeBytes = messages.stream()
                .mapToInt(message -> MESSAGE_OVERHEAD_BYTES + message.bytes.remaining())
                .sum();
        List<ByteBuffer> holds =
                batches.stream().map(batch -> batch.command.encode()).toList();
        int batchesBytes =
                holds.stream().mapToInt(hold -> 12 + hold.remaining()).sum();
        ByteBuffer payload =
                CommandCodec.allocate(this, 4 + sizeBytes + 4 + batchesBytes).putInt(messages.size());
        for (Message message : messages) {
            payload.putLong(message.ticket)
                    .putInt(message.tagHash)
                    .putInt(message.bytes.remaining())
                    .put(message.bytes.duplicate());
        }
        payload.putInt(batches.size());
        for (int i = 0; i < batches.size(); i++) {
            payload.putLong(batches.get(i).logIndex)
                    .putInt(holds.get(i).remaining())
                    .put(holds.get(i));
        }
        return payload.flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a KEEP command of a known version */
    public static CopyPendingToStore decode(ByteBuffer payload) {
        return CommandCodec.decode(payload, Kind.KEEP, (timestampMillis, rest) -> {
            List<Message> messages = new ArrayList<>();
            for (int left = rest.getInt(); left > 0; left--) {
                messages.add(new Message(rest.getLong(), rest.getInt(), readLengthPrefixed(rest)));
            }
            List<Batch> batches = new ArrayList<>();
            for (int left = rest.getInt(); left > 0; left--) {
                batches.add(new Batch(rest.getLong(), StorePendingBatch.decode(readLengthPrefixed(rest))));
            }
            if (rest.hasRemaining()) {
                throw new IllegalArgumentException("KEEP command with " + rest.remaining() + " bytes too many");
            }
            return new CopyPendingToStore(timestampMillis, messages, batches);
        });
    }

    /** Reads a length-prefixed byte range and advances the buffer past it. */
    private static ByteBuffer readLengthPrefixed(ByteBuffer rest) {
        int length = rest.getInt();
        ByteBuffer bytes = rest.slice(rest.position(), length);
        rest.position(rest.position() + length);
        return bytes;
    }
}
