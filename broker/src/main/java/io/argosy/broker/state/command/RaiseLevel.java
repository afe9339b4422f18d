package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * From here on the log may hold what this feature level brought. Proposed only when all members know it; a lower level
 * than the one in force changes nothing.
 */
public record RaiseLevel(long timestampMillis, int level) implements Command {

    @Override
    public Kind kind() {
        return Kind.RAISE_LEVEL;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer payload = Fixed.begin(this, 4);
        return payload.putInt(level).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a RAISE_LEVEL command of a known version */
    public static RaiseLevel decode(ByteBuffer payload) {
        return Fixed.decode(
                payload, Kind.RAISE_LEVEL, (timestampMillis, rest) -> new RaiseLevel(timestampMillis, rest.getInt()));
    }
}
