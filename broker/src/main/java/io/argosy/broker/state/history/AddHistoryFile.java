package io.argosy.broker.state.history;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.CommandCodec;
import java.nio.ByteBuffer;
import java.util.List;

/** The command that stages a history file, so that the replicas download it unless it is offloaded. Its result is the {@link HistoryFileName}. */
public record AddHistoryFile(
        long timestampMillis,
        int sizeBytes,
        int checksum,
        int filterPosition,
        List<HistoryExtent> extents,
        boolean offloaded)
        implements Command {

    /** Creates the command for a local file. */
    public AddHistoryFile(
            long timestampMillis, int sizeBytes, int checksum, int filterPosition, List<HistoryExtent> extents) {
        this(timestampMillis, sizeBytes, checksum, filterPosition, extents, false);
    }

    @Override
    public Kind kind() {
        return Kind.ADD_FILE;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer out = CommandCodec.allocate(
                        this, 16 + HistoryExtent.ENCODED_BYTES * extents.size() + (offloaded ? 1 : 0))
                .putInt(sizeBytes)
                .putInt(checksum)
                .putInt(filterPosition)
                .putInt(extents.size());
        extents.forEach(extent -> extent.writeTo(out));
        if (offloaded) {
            out.put((byte) 1);
        }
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
                        CommandCodec.getList(in, () -> HistoryExtent.readFrom(in)),
                        in.hasRemaining() && in.get() != 0));
    }
}
