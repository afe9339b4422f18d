package io.argosy.broker.state.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.state.command.Command;
import java.nio.ByteBuffer;

/**
 * The command that deletes a consumer group and all of its progress. It has no effect if the group does not exist. A
 * later group of the same name starts from scratch with a new id.
 * <pre>
 * field            offset  sizeBytes  meaning
 * handlesFrom          10          8  lower receipt handle nonces belong to deleted groups
 * until                18          8  version 2 only (feature level 9)
 * name                          rest  UTF-8
 * </pre>
 *
 * @param restorableUntilMillis the deadline for restoring the group; 0 deletes it permanently
 */
public record DeleteConsumerGroup(
        long timestampMillis, String name, long minValidReceiptNonce, long restorableUntilMillis) implements Command {

    private static final byte VERSION = 1;
    private static final byte VERSION_SOFT_DELETE = 2;

    @Override
    public Kind kind() {
        return Kind.DELETE_GROUP;
    }

    @Override
    public ByteBuffer encode() {
        byte[] bytes = name.getBytes(UTF_8);
        ByteBuffer payload = ByteBuffer.allocate(HEADER_BYTES + (restorableUntilMillis == 0 ? 8 : 16) + bytes.length);
        Command.putHeader(
                payload,
                Kind.DELETE_GROUP,
                restorableUntilMillis == 0 ? VERSION : VERSION_SOFT_DELETE,
                timestampMillis);
        payload.putLong(minValidReceiptNonce);
        if (restorableUntilMillis != 0) {
            payload.putLong(restorableUntilMillis);
        }
        return payload.put(bytes).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a DELETE_GROUP command of a known version */
    public static DeleteConsumerGroup decode(ByteBuffer payload) {
        boolean soft = payload.remaining() >= HEADER_BYTES && Command.versionOf(payload) == VERSION_SOFT_DELETE;
        if (payload.remaining() <= HEADER_BYTES + (soft ? 16 : 8)
                || Command.kindOf(payload) != Kind.DELETE_GROUP
                || !(soft || Command.versionOf(payload) == VERSION)) {
            throw new IllegalArgumentException("not a DELETE_GROUP command of a known version");
        }
        ByteBuffer rest = payload.duplicate().position(payload.position() + HEADER_BYTES);
        long handlesFrom = rest.getLong();
        long untilMillis = soft ? rest.getLong() : 0;
        return new DeleteConsumerGroup(
                Command.timestampMillisOf(payload), UTF_8.decode(rest).toString(), handlesFrom, untilMillis);
    }
}
