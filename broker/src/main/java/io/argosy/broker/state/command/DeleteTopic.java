package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * Deletes a topic and its messages; nothing changes if it does not exist. No other topic ever gets its id.
 *
 * @param untilMillis it can come back until then, from feature level 9 on; 0: it is gone for good
 */
public record DeleteTopic(long timestampMillis, String name, long untilMillis) implements Command {

    private static final byte VERSION_FOR_GOOD = 1;
    private static final byte VERSION_FOR_A_DAY = 2;

    /** For good. */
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
                ? Fixed.begin(this, VERSION_FOR_GOOD, 2 + nameBytes.length)
                : Fixed.begin(this, VERSION_FOR_A_DAY, 8 + 2 + nameBytes.length).putLong(untilMillis);
        Texts.put(payload, nameBytes);
        return payload.flip();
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
