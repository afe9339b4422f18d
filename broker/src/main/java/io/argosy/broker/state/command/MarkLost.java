package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The command that records that a salvage could not read a range of log entries from the backup. Applying it cancels
 * the delayed and transactional messages that wait in these entries.
 *
 * <p>Each lost entry is also replaced by a <i>placeholder</i>: this command, with the entry's own index as its range.
 * Readers skip the messages of a placeholder. It is never applied, because the restored checkpoint already contains the
 * effects of the original entry.
 */
public record MarkLost(long timestampMillis, long firstIndex, long lastIndex) implements Command {

    /** Returns whether the payload of a command is of this kind. Cheap enough for every read of a message. */
    public static boolean isEncodedIn(ByteBuffer payload) {
        return payload.get(payload.position()) == Kind.LOST.code();
    }

    @Override
    public Kind kind() {
        return Kind.LOST;
    }

    @Override
    public ByteBuffer encode() {
        return CommandCodec.allocate(this, 8 + 8)
                .putLong(firstIndex)
                .putLong(lastIndex)
                .flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a LOST command of a known version */
    public static MarkLost decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.LOST,
                (timestampMillis, rest) -> new MarkLost(timestampMillis, rest.getLong(), rest.getLong()));
    }
}
