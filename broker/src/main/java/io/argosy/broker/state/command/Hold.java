package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Messages that come into their queue at a later time, or when their transaction is committed.
 *
 * @param untils one per message
 * @param user who sent them, empty if that is not known; only his producers are asked how a transaction ended
 */
public record Hold(long timestampMillis, List<Until> untils, PublishBatch messages, String user) implements Command {

    private static final byte VERSION = 1;

    /** Names the user. */
    private static final byte VERSION_WITH_USER = 2;

    public Hold {
        untils = List.copyOf(untils);
        if (untils.size() != messages.count()) {
            throw new IllegalArgumentException(messages.count() + " messages with " + untils.size() + " times");
        }
    }

    /** Of nobody that is known. */
    public Hold(long timestampMillis, List<Until> untils, PublishBatch messages) {
        this(timestampMillis, untils, messages, "");
    }

    @Override
    public Kind kind() {
        return Kind.HOLD;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer batch = messages.encode();
        byte[] by = Texts.encode(user);
        ByteBuffer payload = Fixed.begin(
                this,
                user.isEmpty() ? VERSION : VERSION_WITH_USER,
                2 + 8 * untils.size() + 2 + by.length + batch.remaining());
        payload.putShort((short) untils.size());
        untils.forEach(until -> payload.putLong(until.code()));
        if (!user.isEmpty()) {
            Texts.put(payload, by);
        }
        return payload.put(batch).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a HOLD command of a known version */
    public static Hold decode(ByteBuffer payload) {
        boolean namesUser = Command.versionOf(payload) == VERSION_WITH_USER;
        return Fixed.decode(payload, Kind.HOLD, namesUser ? VERSION_WITH_USER : VERSION, (timestampMillis, rest) -> {
            List<Until> untils = new ArrayList<>();
            for (int left = rest.getShort() & 0xffff; left > 0; left--) {
                untils.add(Until.ofCode(rest.getLong()));
            }
            String user = namesUser ? Texts.get(rest) : "";
            return new Hold(timestampMillis, untils, PublishBatch.of(rest.slice()), user);
        });
    }
}
