package io.argosy.broker.state.command;

import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;

/**
 * The command that stores delayed or uncommitted transactional messages in the batch format of the Argosy client.
 * {@link StorePendingMessages} does the same for individually encoded messages. Each message's ID consists of the
 * entry's log index and the message's position in the batch.
 *
 * @param user the sender, or empty if unknown; only this user's producers receive transaction status checks
 * @param topic the topic name as the producer wrote it, which is repeated in transaction status checks
 * @param batch the messages; the batch must contain its topic id, and {@link CompactBatch#hasDelayedOrHalfMessages} must be true
 */
public record StorePendingBatch(long timestampMillis, String user, String topic, CompactBatch batch)
        implements Command {

    public StorePendingBatch {
        if (!batch.hasDelayedOrHalfMessages()) {
            throw new IllegalArgumentException(batch + " has no times");
        }
    }

    public PendingReleaseCondition releaseCondition(int ordinal) {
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
        ByteBuffer payload = CommandCodec.allocate(this, by.length + to.length + batch.sizeBytes());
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
