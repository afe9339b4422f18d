package io.argosy.broker.state.history;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.CommandCodec;
import java.nio.ByteBuffer;

/** The command that replaces the {@link Offloading} settings. */
public record SetOffloading(long timestampMillis, Offloading offloading) implements Command {

    @Override
    public Kind kind() {
        return Kind.OFFLOADING;
    }

    @Override
    public ByteBuffer encode() {
        return offloading
                .writeTo(CommandCodec.allocate(this, Offloading.ENCODED_BYTES))
                .flip();
    }

    public static SetOffloading decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload, Kind.OFFLOADING, (millis, in) -> new SetOffloading(millis, Offloading.readFrom(in)));
    }
}
