package io.argosy.broker.state.pending;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Converts between the tickets in the state and the tickets that clients see, which are equal until the broker group is
 * restored from a backup.
 *
 * <p>A ticket contains a log index, and a restored group reuses the indexes after the restore point. A client may still
 * hold a ticket with such an index from the original group, and would commit or cancel an unrelated message with it.
 * The tickets that clients see therefore skip a range of indexes at each restore point, and a ticket in a skipped range
 * identifies no message.
 *
 * @param skips the skipped ranges, oldest first
 */
public record TicketNumbering(List<Skip> skips) {

    /** The numbering of a broker group that was never restored. */
    public static final TicketNumbering UNCHANGED = new TicketNumbering(List.of());

    /**
     * One skipped range.
     *
     * @param afterIndex the last log index that was restored
     * @param indexes the number of indexes that are skipped
     */
    public record Skip(long afterIndex, long indexes) {}

    public TicketNumbering {
        skips = List.copyOf(skips);
    }

    public TicketNumbering with(Skip skip) {
        List<Skip> more = new ArrayList<>(skips);
        more.add(skip);
        return new TicketNumbering(more);
    }

    /** Returns the ticket by which clients know the message that has the given ticket in the state. */
    public long toClient(long ticket) {
        long shift = 0;
        for (Skip skip : skips) {
            shift += PendingMessage.logIndexOf(ticket) > skip.afterIndex ? skip.indexes : 0;
        }
        return ticket + PendingMessage.ticket(shift, 0);
    }

    /** Returns the ticket in the state for a client's ticket; empty if it was issued after a restore point. */
    public OptionalLong fromClient(long clientTicket) {
        long ticket = clientTicket;
        for (Skip skip : skips) {
            long index = PendingMessage.logIndexOf(ticket);
            if (index <= skip.afterIndex) {
                break;
            }
            if (index <= skip.afterIndex + skip.indexes) {
                return OptionalLong.empty();
            }
            ticket -= PendingMessage.ticket(skip.indexes, 0);
        }
        return OptionalLong.of(ticket);
    }
}
