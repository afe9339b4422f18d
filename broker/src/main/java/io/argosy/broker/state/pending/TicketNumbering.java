package io.argosy.broker.state.pending;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Converts between stored tickets and the tickets that clients see. A ticket identifies a delayed or transactional
 * message by its log index. Both forms are equal until the broker group is restored from a backup.
 *
 * <p>A restored broker group reuses the log indexes after the restore point. A client that still holds an old ticket
 * with such an index could commit or cancel an unrelated message. To prevent that, the tickets that clients see skip a
 * range of indexes at each restore point. A ticket in a skipped range identifies no message.
 *
 * @param skips the skipped ranges, oldest first
 */
public record TicketNumbering(List<Skip> skips) {

    /** The numbering of a broker group that was never restored from a backup: clients see the stored tickets. */
    public static final TicketNumbering UNCHANGED = new TicketNumbering(List.of());

    /**
     * A range of log indexes that clients never see after a restore, because the original broker group may have used
     * them.
     *
     * @param afterIndex the last log index that was restored
     * @param skippedIndexCount the number of indexes that are skipped
     */
    public record Skip(long afterIndex, long skippedIndexCount) {}

    public TicketNumbering {
        skips = List.copyOf(skips);
    }

    public TicketNumbering withSkip(Skip skip) {
        List<Skip> more = new ArrayList<>(skips);
        more.add(skip);
        return new TicketNumbering(more);
    }

    /** Converts the stored ID (ticket) of a delayed or transactional message into the ID that clients see. */
    public long toClientTicket(long ticket) {
        long shift = 0;
        for (Skip skip : skips) {
            shift += PendingMessage.logIndexOf(ticket) > skip.afterIndex ? skip.skippedIndexCount : 0;
        }
        return ticket + PendingMessage.ticket(shift, 0);
    }

    /** Converts a client's ticket to the stored one; empty if a restore from a backup has discarded its entry. */
    public OptionalLong fromClientTicket(long clientTicket) {
        long ticket = clientTicket;
        for (Skip skip : skips) {
            long index = PendingMessage.logIndexOf(ticket);
            if (index <= skip.afterIndex) {
                break;
            }
            if (index <= skip.afterIndex + skip.skippedIndexCount) {
                return OptionalLong.empty();
            }
            ticket -= PendingMessage.ticket(skip.skippedIndexCount, 0);
        }
        return OptionalLong.of(ticket);
    }
}
