package io.argosy.broker.state.history;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.CommandCodec;
import java.nio.ByteBuffer;

/**
 * The command that lets the replicas delete a history file.
 *
 * @param lost whether a salvage could not read the file. Its extents then stay, so that readers can skip their offsets.
 *     Otherwise the command has no effect on a file that readers still need
 */
public record DropHistoryFile(long timestampMillis, long fileId, boolean lost) implements Command {

    @Override
    public Kind kind() {
        return Kind.DROP_FILE;
    }

    @Override
    public ByteBuffer encode() {
        return CommandCodec.allocate(this, 9)
                .putLong(fileId)
                .put((byte) (lost ? 1 : 0))
                .flip();
    }

    public static DropHistoryFile decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload, Kind.DROP_FILE, (millis, in) -> new DropHistoryFile(millis, in.getLong(), in.get() != 0));
    }
}
