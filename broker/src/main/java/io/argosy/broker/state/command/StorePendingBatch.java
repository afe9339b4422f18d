package io.argosy.broker.state.command;

import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;

/**
 * The command that stores a compact batch of delayed or half messages, as {@link StorePendingMessages} does for individual
 * messages. Each message's ID (ticket) consists of the entry's log index and the message's position in the batch.
 *
 * @param user the sender, or empty if unknown; only this user's producers receive transaction status checks
 * @param topic the topic name that the producer used, which transaction status checks send back to it
 * @param batch a batch with its topic id, for which {@link CompactBatch#isPending} is true
 */
public record StorePendingBatch(long timestampMillis, String user, String topic, CompactBatch batch)
        implements Command {

    public StorePendingBatch {
        if (!batch.isPending()) {
            throw new IllegalArgumentException(batch + " has no times");
        }
    }

    public PendingReleaseCondition until(int ordinal) {
        return PendingReleaseCondition.ofCode(batch.dueMillis(ordinal));
    }

    @Override
    public Kind kind() {
        return Kind.HOLD_COMPACT;
    }

    @Override
    public ByteBuffer encode() {
        byte[] by = CommandStringCodec.encode(user);
        byte[] to = CommandStringCodec.encode(topic);
        ByteBuffer payload = CommandCodec.begin(this, by.length + to.length + batch.sizeBytes());
        return payload.put(by).put(to).put(batch.bytes()).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a HOLD_COMPACT command of a known version */
    public static StorePendingBatch decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.HOLD_COMPACT,
                (timestampMillis, rest) -> new StorePendingBatch(
                        timestampMillis,
                        CommandStringCodec.get(rest),
                        CommandStringCodec.get(rest),
                        CompactBatch.of(rest.slice())));
    }
}
