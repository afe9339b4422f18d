package io.argosy.broker.state.history;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.CommandCodec;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The command that raises the start offsets of queues, at most to their end offsets. It never lowers one.
 *
 * @param isTruncation whether a user asked for it, so that the messages do not count as deleted unread
 */
public record DeleteBefore(long timestampMillis, List<StartOffset> offsets, boolean isTruncation) implements Command {

    /** Bounds the time that applying a command takes. */
    public static final int OFFSETS_MAX = 16_384;

    /** The offset of the first message that a queue keeps. */
    public record StartOffset(int topicId, int queueId, long offset) {}

    /** Creates a deletion by retention. */
    public DeleteBefore(long timestampMillis, List<StartOffset> offsets) {
        this(timestampMillis, offsets, false);
    }

    @Override
    public Kind kind() {
        return Kind.DELETE_BEFORE;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer out = CommandCodec.allocate(this, 4 + 16 * offsets.size() + (isTruncation ? 1 : 0))
                .putInt(offsets.size());
        offsets.forEach(start -> out.putInt(start.topicId).putInt(start.queueId).putLong(start.offset));
        return (isTruncation ? out.put((byte) 1) : out).flip();
    }

    public static DeleteBefore decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.DELETE_BEFORE,
                (millis, in) -> new DeleteBefore(
                        millis,
                        CommandCodec.getList(in, () -> new StartOffset(in.getInt(), in.getInt(), in.getLong())),
                        in.hasRemaining() && in.get() == 1));
    }
}
