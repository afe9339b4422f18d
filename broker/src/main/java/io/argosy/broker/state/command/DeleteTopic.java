package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The command that deletes a topic and its messages. It has no effect if the topic does not exist. The topic id is
 * never reused.
 *
 * @param untilMillis the deadline for restoring the topic, from feature level 9 on; 0 deletes it permanently
 */
public record DeleteTopic(long timestampMillis, String name, long untilMillis) implements Command {

    private static final byte VERSION_FOR_GOOD = 1;
    private static final byte VERSION_FOR_A_DAY = 2;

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
        byte[] nameBytes = Texts.encode(name);
        ByteBuffer payload = untilMillis == 0
                ? Fixed.begin(this, VERSION_FOR_GOOD, nameBytes.length)
                : Fixed.begin(this, VERSION_FOR_A_DAY, 8 + nameBytes.length).putLong(untilMillis);
        return payload.put(nameBytes).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a DELETE_TOPIC command of a known version */
    public static DeleteTopic decode(ByteBuffer payload) {
        boolean forADay = payload.remaining() >= HEADER_BYTES && Command.versionOf(payload) == VERSION_FOR_A_DAY;
        return Fixed.decode(
                payload, Kind.DELETE_TOPIC, forADay ? VERSION_FOR_A_DAY : VERSION_FOR_GOOD, (timestampMillis, rest) -> {
                    long untilMillis = forADay ? rest.getLong() : 0;
                    return new DeleteTopic(timestampMillis, Texts.get(rest), untilMillis);
                });
    }
}
