package io.argosy.broker.state.history;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.CommandCodec;
import io.argosy.broker.state.command.EnumCodes;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The command that raises the start offsets of queues, at most to their end offsets. It never lowers one.
 */
public record DeleteBefore(long timestampMillis, List<StartOffset> offsets, Cause cause) implements Command {

    /** Bounds the time that applying a command takes. */
    public static final int OFFSETS_MAX = 16_384;

    /** The offset of the first message that a queue keeps. */
    public record StartOffset(int topicId, int queueId, long offset) {}

    /** Why the messages are deleted. The codes are stored. */
    public enum Cause {
        /** The topic's retention period or size limit. Below feature level 22, also a lack of space. */
        RETENTION(0),
        /** A user's request, so that the messages do not count as deleted unread. */
        TRUNCATION(1),
        /** The storage limit of the broker group or of a namespace. */
        SPACE(2),
        /**
         * Like {@link #SPACE}, but the start offsets stay. Jobs then replace the acknowledged messages below the offsets by gaps, so
         * readers by offset must begin after them.
         */
        ACKNOWLEDGED(3);

        private final byte code;

        Cause(int code) {
            this.code = (byte) code;
        }
    }

    /** Creates a deletion by retention. */
    public DeleteBefore(long timestampMillis, List<StartOffset> offsets) {
        this(timestampMillis, offsets, Cause.RETENTION);
    }

    @Override
    public Kind kind() {
        return Kind.DELETE_BEFORE;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer out = CommandCodec.allocate(this, 4 + 16 * offsets.size() + (cause == Cause.RETENTION ? 0 : 1))
                .putInt(offsets.size());
        offsets.forEach(start -> out.putInt(start.topicId).putInt(start.queueId).putLong(start.offset));
        return (cause == Cause.RETENTION ? out : out.put(cause.code)).flip();
    }

    public static DeleteBefore decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.DELETE_BEFORE,
                (millis, in) -> new DeleteBefore(
                        millis,
                        CommandCodec.getList(in, () -> new StartOffset(in.getInt(), in.getInt(), in.getLong())),
                        in.hasRemaining()
                                ? EnumCodes.find(Cause.values(), each -> each.code, in.get(), "cause of a deletion")
                                : Cause.RETENTION));
    }
}
