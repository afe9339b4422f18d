package io.argosy.broker.state.history;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.CommandCodec;
import java.nio.ByteBuffer;
import java.util.List;

/** The command that stages a history file, so that the replicas download it. Its result is the {@link HistoryFileName}. */
public record AddHistoryFile(
        long timestampMillis, int sizeBytes, int checksum, int filterPosition, List<HistoryExtent> extents)
        implements Command {

    @Override
    public Kind kind() {
        return Kind.ADD_FILE;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer out = CommandCodec.allocate(this, 16 + HistoryExtent.ENCODED_BYTES * extents.size())
                .putInt(sizeBytes)
                .putInt(checksum)
                .putInt(filterPosition)
                .putInt(extents.size());
        extents.forEach(extent -> extent.writeTo(out));
        return out.flip();
    }

    public static AddHistoryFile decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.ADD_FILE,
                (millis, in) -> new AddHistoryFile(
                        millis,
                        in.getInt(),
                        in.getInt(),
                        in.getInt(),
                        CommandCodec.getList(in, () -> HistoryExtent.readFrom(in))));
    }
}
