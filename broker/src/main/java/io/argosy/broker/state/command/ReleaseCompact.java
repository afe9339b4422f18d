package io.argosy.broker.state.command;

import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;
import java.util.stream.LongStream;

/**
 * The command that enqueues all messages of a {@link HoldCompact} entry in their original compact batch. As with
 * {@link Release}, only messages that are still pending are enqueued.
 *
 * @param firstTicket the ticket of the first message; the other tickets are consecutive
 */
public record ReleaseCompact(long timestampMillis, long firstTicket, CompactBatch batch) implements Command {

    public Release.Due cause() {
        return new Release.Due(LongStream.range(firstTicket, firstTicket + batch.count())
                .boxed()
                .toList());
    }

    @Override
    public Kind kind() {
        return Kind.RELEASE_COMPACT;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer payload = Fixed.begin(this, 8 + batch.sizeBytes());
        return payload.putLong(firstTicket).put(batch.bytes()).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a RELEASE_COMPACT command of a known version */
    public static ReleaseCompact decode(ByteBuffer payload) {
        return Fixed.decode(
                payload,
                Kind.RELEASE_COMPACT,
                (timestampMillis, rest) ->
                        new ReleaseCompact(timestampMillis, rest.getLong(), CompactBatch.of(rest.slice())));
    }
}
