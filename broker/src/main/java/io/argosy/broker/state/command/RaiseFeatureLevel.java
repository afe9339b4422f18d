package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The command that raises the feature level (the version of the log and state formats), so that later entries may use
 * the newer formats. It is proposed only when all replicas support the level. A level below the current one has no
 * effect.
 */
public record RaiseFeatureLevel(long timestampMillis, int level) implements Command {

    @Override
    public Kind kind() {
        return Kind.RAISE_LEVEL;
    }

    @Override
    public ByteBuffer encode() {
        return CommandCodec.allocate(this, 4).putInt(level).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a RAISE_LEVEL command of a known version */
    public static RaiseFeatureLevel decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.RAISE_LEVEL,
                (timestampMillis, rest) -> new RaiseFeatureLevel(timestampMillis, rest.getInt()));
    }
}
