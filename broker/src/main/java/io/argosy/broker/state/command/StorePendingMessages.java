package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The command that stores delayed or transactional messages without giving them a queue offset. They are appended to
 * their queue at their delivery time or when their transaction commits.
 *
 * @param conditions the event that each message waits for
 * @param user the sender, or empty if unknown; only this user's producers receive transaction status checks
 * @param importCursor the progress of an import. The messages are stored only together with it, and then have no user
 */
public record StorePendingMessages(
        long timestampMillis,
        List<PendingReleaseCondition> conditions,
        PublishBatch messages,
        String user,
        Optional<ImportRecord> importCursor)
        implements Command {

    private static final byte VERSION = 1;
    private static final byte VERSION_WITH_USER = 2;
    private static final byte VERSION_WITH_IMPORT_CURSOR = 3;

    public StorePendingMessages {
        conditions = List.copyOf(conditions);
        if (conditions.size() != messages.count()) {
            throw new IllegalArgumentException(messages.count() + " messages with " + conditions.size() + " times");
        }
        if (importCursor.isPresent() && !user.isEmpty()) {
            throw new IllegalArgumentException("imported messages have no user");
        }
    }

    public StorePendingMessages(
            long timestampMillis, List<PendingReleaseCondition> conditions, PublishBatch messages, String user) {
        this(timestampMillis, conditions, messages, user, Optional.empty());
    }

    @Override
    public Kind kind() {
        return Kind.HOLD;
    }

    @Override
    public ByteBuffer encode() {
        if (importCursor.isPresent()) {
            return encode(VERSION_WITH_IMPORT_CURSOR, importCursor.get().encode());
        }
        return user.isEmpty()
                ? encode(VERSION, new byte[0])
                : encode(VERSION_WITH_USER, CommandStringCodec.encode(user));
    }

    private ByteBuffer encode(byte version, byte[] origin) {
        ByteBuffer batch = messages.encode();
        ByteBuffer payload =
                CommandCodec.allocate(this, version, 2 + 8 * conditions.size() + origin.length + batch.remaining());
        payload.putShort((short) conditions.size());
        conditions.forEach(condition -> payload.putLong(condition.code()));
        return payload.put(origin).put(batch).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a HOLD command of a known version */
    public static StorePendingMessages decode(ByteBuffer payload) {
        byte version = Command.versionOf(payload);
        boolean namesUser = version == VERSION_WITH_USER;
        boolean hasCursor = version == VERSION_WITH_IMPORT_CURSOR;
        return CommandCodec.decode(
                payload, Kind.HOLD, namesUser || hasCursor ? version : VERSION, (timestampMillis, rest) -> {
                    List<PendingReleaseCondition> untils = new ArrayList<>();
                    for (int left = rest.getShort() & 0xffff; left > 0; left--) {
                        untils.add(PendingReleaseCondition.ofCode(rest.getLong()));
                    }
                    String user = namesUser ? CommandStringCodec.get(rest) : "";
                    Optional<ImportRecord> cursor =
                            hasCursor ? Optional.of(ImportRecord.decode(rest)) : Optional.empty();
                    return new StorePendingMessages(
                            timestampMillis, untils, PublishBatch.of(rest.slice()), user, cursor);
                });
    }
}
