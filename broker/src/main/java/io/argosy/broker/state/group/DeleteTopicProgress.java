package io.argosy.broker.state.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.state.command.Command;
import java.nio.ByteBuffer;

/**
 * The command that removes a consumer group's progress and filters for one topic, as if the group had never read it. It
 * has no effect if there are none.
 * <pre>
 * field            offset  sizeBytes  meaning
 * topicId              10          4
 * group                14       rest  UTF-8
 * </pre>
 */
public record DeleteTopicProgress(long timestampMillis, String group, int topicId) implements Command {

    private static final byte VERSION = 1;

    @Override
    public Kind kind() {
        return Kind.FORGET_TOPIC;
    }

    @Override
    public ByteBuffer encode() {
        byte[] bytes = group.getBytes(UTF_8);
        ByteBuffer payload = ByteBuffer.allocate(HEADER_BYTES + 4 + bytes.length);
        Command.putHeader(payload, Kind.FORGET_TOPIC, VERSION, timestampMillis);
        return payload.putInt(topicId).put(bytes).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a FORGET_TOPIC command of a known version */
    public static DeleteTopicProgress decode(ByteBuffer payload) {
        if (payload.remaining() <= HEADER_BYTES + 4
                || Command.kindOf(payload) != Kind.FORGET_TOPIC
                || Command.versionOf(payload) != VERSION) {
            throw new IllegalArgumentException("not a FORGET_TOPIC command of version " + VERSION);
        }
        ByteBuffer rest = payload.duplicate().position(payload.position() + HEADER_BYTES);
        int topicId = rest.getInt();
        return new DeleteTopicProgress(
                Command.timestampMillisOf(payload), UTF_8.decode(rest).toString(), topicId);
    }
}
