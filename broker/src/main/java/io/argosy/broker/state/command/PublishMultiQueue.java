package io.argosy.broker.state.command;

import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The command that publishes small message batches to several queues of one topic in one log entry. Each batch is
 * deduplicated and stored independently. The messages are numbered consecutively across all batches of the entry.
 *
 * @param batches batches without delivery times or FIFO message groups, with at most 65,535 messages in total
 */
public record PublishMultiQueue(long timestampMillis, List<CompactBatch> batches) implements Command {

    /** One batch of a multi-queue log entry, and the index of its first message among all messages of that entry. */
    public record Part(CompactBatch batch, int firstOrdinal) {}

    /** The size of the two fields that precede each batch in the payload: its message count and its length in bytes. */
    private static final int PREFIX_BYTES = Character.BYTES + Integer.BYTES;

    @Override
    public Kind kind() {
        return Kind.PUBLISH_MULTI;
    }

    @Override
    public ByteBuffer encode() {
        int sizeBytes = Character.BYTES;
        for (CompactBatch batch : batches) {
            sizeBytes += PREFIX_BYTES + batch.sizeBytes();
        }
        ByteBuffer payload = CommandCodec.allocate(this, sizeBytes).putChar((char) batches.size());
        for (CompactBatch batch : batches) {
            payload.putChar((char) batch.count()).putInt(batch.sizeBytes()).put(batch.bytes());
        }
        return payload.flip();
    }

    /**
     * Decodes the command. Its batches are views of the payload, not copies.
     *
     * @throws IllegalArgumentException if the bytes are not a PUBLISH_MULTI command of a known version
     */
    public static PublishMultiQueue decode(ByteBuffer payload) {
        return CommandCodec.decode(payload, Kind.PUBLISH_MULTI, (timestampMillis, rest) -> {
            int count = rest.getChar();
            List<CompactBatch> batches = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                int length = rest.position(rest.position() + Character.BYTES).getInt();
                batches.add(CompactBatch.of(rest.slice(rest.position(), length)));
                rest.position(rest.position() + length);
            }
            return new PublishMultiQueue(timestampMillis, batches);
        });
    }

    /**
     * Returns the batch that holds the message with the given index in a multi-queue log entry, without decoding the
     * other batches.
     *
     * @throws IllegalArgumentException as {@link #decode} does, and if the entry has no message with this index
     */
    public static Part partContaining(ByteBuffer payload, int ordinal) {
        return CommandCodec.decode(payload, Kind.PUBLISH_MULTI, (timestampMillis, rest) -> {
            int firstOrdinal = 0;
            for (int left = rest.getChar(); left > 0; left--) {
                int messages = rest.getChar();
                int length = rest.getInt();
                if (ordinal < firstOrdinal + messages) {
                    return new Part(CompactBatch.of(rest.slice(rest.position(), length)), firstOrdinal);
                }
                firstOrdinal += messages;
                rest.position(rest.position() + length);
            }
            throw new IllegalArgumentException("no message " + ordinal + " in an entry of " + firstOrdinal);
        });
    }
}
