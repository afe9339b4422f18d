package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The command that cancels a delayed message or rolls back an uncommitted transactional message.
 *
 * <p>The command also serves for cleanup. The broker remembers a message's cancellation or commit for a limited time.
 * If that time has passed for this message, the command deletes the record.
 *
 * @param ticket the ID of the delayed or transactional message
 * @param topicId the message's target topic
 */
public record CancelPendingMessage(long timestampMillis, long ticket, int topicId) implements Command {

    @Override
    public Kind kind() {
        return Kind.WITHDRAW;
    }

    @Override
    public ByteBuffer encode() {
        return CommandCodec.allocate(this, 8 + 4)
                .putLong(ticket)
                .putInt(topicId)
                .flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a WITHDRAW command of a known version */
    public static CancelPendingMessage decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.WITHDRAW,
                (timestampMillis, rest) -> new CancelPendingMessage(timestampMillis, rest.getLong(), rest.getInt()));
    }
}
