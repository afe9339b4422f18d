package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The command that deletes a topic and its messages. It has no effect if the topic does not exist. The topic id is
 * never reused.
 *
 * @param restorableUntilMillis the deadline for restoring the topic, from feature level 9 on; 0 deletes it permanently
 */
public record DeleteTopic(long timestampMillis, String name, long restorableUntilMillis) implements Command {

    private static final byte VERSION_PERMANENT_DELETE = 1;
    private static final byte VERSION_SOFT_DELETE = 2;

    /** Creates a command that deletes the topic permanently. */
    public DeleteTopic(long timestampMillis, String name) {
        this(timestampMillis, name, 0);
    }

    @Override
    public Kind kind() {
        return Kind.DELETE_TOPIC;
    }

    @Override
    public ByteBuffer encode() {
        byte[] nameBytes = CommandStringCodec.encode(name);
        ByteBuffer payload = restorableUntilMillis == 0
                ? CommandCodec.allocate(this, VERSION_PERMANENT_DELETE, nameBytes.length)
                : CommandCodec.allocate(this, VERSION_SOFT_DELETE, 8 + nameBytes.length)
                        .putLong(restorableUntilMillis);
        return payload.put(nameBytes).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a DELETE_TOPIC command of a known version */
    public static DeleteTopic decode(ByteBuffer payload) {
        boolean soft = payload.remaining() >= HEADER_BYTES && Command.versionOf(payload) == VERSION_SOFT_DELETE;
        return CommandCodec.decode(
                payload,
                Kind.DELETE_TOPIC,
                soft ? VERSION_SOFT_DELETE : VERSION_PERMANENT_DELETE,
                (timestampMillis, rest) -> {
                    long untilMillis = soft ? rest.getLong() : 0;
                    return new DeleteTopic(timestampMillis, CommandStringCodec.get(rest), untilMillis);
                });
    }
}
