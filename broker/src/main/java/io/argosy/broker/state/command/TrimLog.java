package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * Messages in entries up to the index are gone, and so are those older, at this command's time, than their topic keeps
 * them. Costs the same however many queues that touches (D11).
 *
 * @param upToIndex an index below the trim of an earlier command changes nothing. The trim stops before the first
 *     entry in which a message still waits
 */
public record TrimLog(long timestampMillis, long upToIndex) implements Command {

    @Override
    public Kind kind() {
        return Kind.TRIM_LOG;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer payload = Fixed.begin(this, 8);
        return payload.putLong(upToIndex).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a TRIM_LOG command of a known version */
    public static TrimLog decode(ByteBuffer payload) {
        return Fixed.decode(
                payload, Kind.TRIM_LOG, (timestampMillis, rest) -> new TrimLog(timestampMillis, rest.getLong()));
    }
}
