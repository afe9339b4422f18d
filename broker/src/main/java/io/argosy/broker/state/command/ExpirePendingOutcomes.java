package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The command that deletes expired outcome records. Such a record remembers whether a delayed or transactional message
 * was canceled, rolled back or committed. Records that have not expired yet are kept.
 *
 * @param tickets the IDs of the messages whose records to delete
 */
public record ExpirePendingOutcomes(long timestampMillis, List<Long> tickets) implements Command {

    public ExpirePendingOutcomes {
        tickets = List.copyOf(tickets);
    }

    @Override
    public Kind kind() {
        return Kind.FORGET;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer payload = CommandCodec.allocate(this, 4 + 8 * tickets.size());
        payload.putInt(tickets.size());
        tickets.forEach(payload::putLong);
        return payload.flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a FORGET command of a known version */
    public static ExpirePendingOutcomes decode(ByteBuffer payload) {
        return CommandCodec.decode(payload, Kind.FORGET, (timestampMillis, rest) -> {
            int count = rest.getInt();
            if (rest.remaining() != 8L * count) {
                throw new IllegalArgumentException(
                        "FORGET command of " + count + " tickets with " + rest.remaining() + " bytes for them");
            }
            List<Long> tickets = new ArrayList<>(count);
            while (rest.hasRemaining()) {
                tickets.add(rest.getLong());
            }
            return new ExpirePendingOutcomes(timestampMillis, tickets);
        });
    }
}
