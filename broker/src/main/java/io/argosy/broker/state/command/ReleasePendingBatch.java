package io.argosy.broker.state.command;

import io.argosy.broker.state.command.ConditionalEnqueue.PendingDue;
import io.argosy.wire.batch.CompactBatch;
import java.nio.ByteBuffer;
import java.util.stream.LongStream;

/**
 * The command that appends a whole batch of delayed or transactional messages to its queue, in the format in which
 * {@link StorePendingBatch} stored the batch. As with {@link ConditionalEnqueue}, messages that have already been
 * enqueued or canceled are skipped.
 *
 * @param firstTicket the ID of the batch's first message; the other messages have consecutive IDs
 */
public record ReleasePendingBatch(long timestampMillis, long firstTicket, CompactBatch batch) implements Command {

    public PendingDue cause() {
        return new PendingDue(LongStream.range(firstTicket, firstTicket + batch.count())
                .boxed()
                .toList());
    }

    @Override
    public Kind kind() {
        return Kind.RELEASE_COMPACT;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer payload = CommandCodec.allocate(this, 8 + batch.sizeBytes());
        return payload.putLong(firstTicket).put(batch.bytes()).flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a RELEASE_COMPACT command of a known version */
    public static ReleasePendingBatch decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.RELEASE_COMPACT,
                (timestampMillis, rest) ->
                        new ReleasePendingBatch(timestampMillis, rest.getLong(), CompactBatch.of(rest.slice())));
    }
}
