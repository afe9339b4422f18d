package io.argosy.broker.state.history;

import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.Command.Kind;
import io.argosy.broker.state.command.CommandCodec;
import io.argosy.broker.state.command.EnumCodes;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The command that raises the start offsets of queues, at most to their end offsets. It never lowers one.
 *
 * @param gaps the deleted offsets that have no message or an aborted one, and so are no loss. Only the leader can read them from history
 *     files. Empty below feature level 23
 * @param topicIdsWithPeerReaders the topics that count the deletion as their own loss, because a consumer group that reads them in another
 *     broker group has no count here. Empty below feature level 23
 */
public record DeleteBefore(
        long timestampMillis,
        List<StartOffset> offsets,
        Cause cause,
        List<Gap> gaps,
        List<Integer> topicIdsWithPeerReaders)
        implements Command {

    /** Bounds the time that applying a command takes. */
    public static final int OFFSETS_MAX = 16_384;

    /** Bounds the size of a command, and the time that applying it takes for each consumer group. */
    public static final int GAPS_MAX = 1024;

    /** The offsets [from, to) of a queue. */
    public record Gap(int topicId, int queueId, long from, long to) {}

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

    public DeleteBefore(long timestampMillis, List<StartOffset> offsets, Cause cause) {
        this(timestampMillis, offsets, cause, List.of(), List.of());
    }

    @Override
    public Kind kind() {
        return Kind.DELETE_BEFORE;
    }

    @Override
    public ByteBuffer encode() {
        boolean hasLists = !gaps.isEmpty() || !topicIdsWithPeerReaders.isEmpty();
        boolean hasCause = cause != Cause.RETENTION || hasLists;
        int listBytes = hasLists ? 8 + 24 * gaps.size() + 4 * topicIdsWithPeerReaders.size() : 0;
        ByteBuffer out = CommandCodec.allocate(this, 4 + 16 * offsets.size() + (hasCause ? 1 : 0) + listBytes)
                .putInt(offsets.size());
        offsets.forEach(start -> out.putInt(start.topicId).putInt(start.queueId).putLong(start.offset));
        if (hasCause) {
            out.put(cause.code);
        }
        if (hasLists) {
            out.putInt(gaps.size());
            gaps.forEach(gap -> out.putInt(gap.topicId)
                    .putInt(gap.queueId)
                    .putLong(gap.from)
                    .putLong(gap.to));
            out.putInt(topicIdsWithPeerReaders.size());
            topicIdsWithPeerReaders.forEach(out::putInt);
        }
        return out.flip();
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
                                : Cause.RETENTION,
                        in.hasRemaining()
                                ? CommandCodec.getList(
                                        in, () -> new Gap(in.getInt(), in.getInt(), in.getLong(), in.getLong()))
                                : List.of(),
                        in.hasRemaining() ? CommandCodec.getList(in, in::getInt) : List.of()));
    }
}
