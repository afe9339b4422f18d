package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * A waiting message must not be delivered; or, long after that, this need not be remembered any more.
 *
 * @param ticket under which it waits
 * @param topicId that it waits for
 */
public record Withdraw(long timestampMillis, long ticket, int topicId) implements Command {

    @Override
    public Kind kind() {
        return Kind.WITHDRAW;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer payload = Fixed.begin(this, 8 + 4);
        return payload.putLong(ticket).putInt(topicId).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a WITHDRAW command of a known version */
    public static Withdraw decode(ByteBuffer payload) {
        return Fixed.decode(
                payload,
                Kind.WITHDRAW,
                (timestampMillis, rest) -> new Withdraw(timestampMillis, rest.getLong(), rest.getInt()));
    }
}
