package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The command that stores pending messages, which are enqueued at their delivery time or when their transaction
 * commits.
 *
 * @param untils the release condition of each message
 * @param user the sender, or empty if unknown; only this user's producers receive transaction status checks
 */
public record Hold(long timestampMillis, List<Until> untils, PublishBatch messages, String user) implements Command {

    private static final byte VERSION = 1;

    /** The layout version that includes the sending user. */
    private static final byte VERSION_WITH_USER = 2;

    public Hold {
        untils = List.copyOf(untils);
        if (untils.size() != messages.count()) {
            throw new IllegalArgumentException(messages.count() + " messages with " + untils.size() + " times");
        }
    }

    /** Creates the command for messages whose sender is unknown. */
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
                2 + 8 * untils.size() + by.length + batch.remaining());
        payload.putShort((short) untils.size());
        untils.forEach(until -> payload.putLong(until.code()));
        if (!user.isEmpty()) {
            payload.put(by);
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
