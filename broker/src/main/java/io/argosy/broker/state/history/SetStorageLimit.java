package io.argosy.broker.state.history;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.CommandCodec;
import java.nio.ByteBuffer;

/** The command that stores the limit against which messages are deleted for lack of space. */
public record SetStorageLimit(long timestampMillis, long limitBytes) implements Command {

    @Override
    public Kind kind() {
        return Kind.STORAGE_LIMIT;
    }

    @Override
    public ByteBuffer encode() {
        return CommandCodec.allocate(this, 8).putLong(limitBytes).flip();
    }

    public static SetStorageLimit decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload, Kind.STORAGE_LIMIT, (millis, in) -> new SetStorageLimit(millis, in.getLong()));
    }
}
