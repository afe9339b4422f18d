package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The command that cancels a delayed message or rolls back a half message. If the message's outcome record has expired,
 * the command removes that record instead.
 *
 * @param ticket the ticket that identifies the pending message
 * @param topicId the message's target topic
 */
public record Withdraw(long timestampMillis, long ticket, int topicId) implements Command {

    @Override
    public Kind kind() {
        return Kind.WITHDRAW;
    }

    @Override
    public ByteBuffer encode() {
        return Fixed.begin(this, 8 + 4).putLong(ticket).putInt(topicId).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a WITHDRAW command of a known version */
    public static Withdraw decode(ByteBuffer payload) {
        return Fixed.decode(
                payload,
                Kind.WITHDRAW,
                (timestampMillis, rest) -> new Withdraw(timestampMillis, rest.getLong(), rest.getInt()));
    }
}
