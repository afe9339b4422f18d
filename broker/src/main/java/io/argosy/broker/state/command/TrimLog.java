package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The command that deletes all messages up to a log index, and all messages that exceed their topic's retention at the
 * command's time. Its cost does not depend on the number of queues affected (D11).
 *
 * @param upToIndex the last log index to delete; it has no effect if an earlier command went further. Deletion stops
 *     before the first entry with a delayed or transactional message that has not been enqueued yet
 */
public record TrimLog(long timestampMillis, long upToIndex) implements Command {

    @Override
    public Kind kind() {
        return Kind.TRIM_LOG;
    }

    @Override
    public ByteBuffer encode() {
        return CommandCodec.allocate(this, 8).putLong(upToIndex).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a TRIM_LOG command of a known version */
    public static TrimLog decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload, Kind.TRIM_LOG, (timestampMillis, rest) -> new TrimLog(timestampMillis, rest.getLong()));
    }
}
