package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The command that stores delayed or transactional messages without giving them a queue offset. They are appended to
 * their queue at their delivery time or when their transaction commits.
 *
 * @param conditions the event that each message waits for
 * @param user the sender, or empty if unknown; only this user's producers receive transaction status checks
 */
public record StorePendingMessages(
        long timestampMillis, List<PendingReleaseCondition> conditions, PublishBatch messages, String user)
        implements Command {

    private static final byte VERSION = 1;

    private static final byte VERSION_WITH_USER = 2;

    public StorePendingMessages {
        conditions = List.copyOf(conditions);
        if (conditions.size() != messages.count()) {
            throw new IllegalArgumentException(messages.count() + " messages with " + conditions.size() + " times");
        }
    }

    @Override
    public Kind kind() {
        return Kind.HOLD;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer batch = messages.encode();
        byte[] by = CommandStringCodec.encode(user);
        ByteBuffer payload = CommandCodec.allocate(
                this,
                user.isEmpty() ? VERSION : VERSION_WITH_USER,
                2 + 8 * conditions.size() + by.length + batch.remaining());
        payload.putShort((short) conditions.size());
        conditions.forEach(condition -> payload.putLong(condition.code()));
        if (!user.isEmpty()) {
            payload.put(by);
        }
        return payload.put(batch).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a HOLD command of a known version */
    public static StorePendingMessages decode(ByteBuffer payload) {
        boolean namesUser = Command.versionOf(payload) == VERSION_WITH_USER;
        return CommandCodec.decode(
                payload, Kind.HOLD, namesUser ? VERSION_WITH_USER : VERSION, (timestampMillis, rest) -> {
                    List<PendingReleaseCondition> untils = new ArrayList<>();
                    for (int left = rest.getShort() & 0xffff; left > 0; left--) {
                        untils.add(PendingReleaseCondition.ofCode(rest.getLong()));
                    }
                    String user = namesUser ? CommandStringCodec.get(rest) : "";
                    return new StorePendingMessages(timestampMillis, untils, PublishBatch.of(rest.slice()), user);
                });
    }
}
