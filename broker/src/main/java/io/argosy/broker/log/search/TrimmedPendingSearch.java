package io.argosy.broker.log.search;

import com.google.protobuf.Timestamp;
import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageTable;
import io.argosy.proto.v2.Message;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Searches the delayed and uncommitted transactional messages whose log entries were already deleted, so that only the
 * state store has them. Results are still ordered by the messages' original log positions.
 */
record TrimmedPendingSearch(PendingMessageTable pendingTable) {

    private static final int ORDINAL_BITS = 16;

    /**
     * Visits the matching messages between two log positions, in either direction.
     *
     * @param visitor returns false to stop the search
     * @return the position at which to resume if the search reached its time or byte limit
     */
    Optional<SearchPosition> visitMessages(
            SearchMatcher matcher,
            SearchPosition from,
            SearchPosition to,
            BooleanSupplier over,
            Predicate<MessageLogOccurrence> visitor) {
        if (pendingTable.totals().messages() == 0) {
            return Optional.empty();
        }
        boolean upwards = from.compareTo(to) <= 0;
        long[] last = {-1};
        boolean[] isLeft = {false};
        pendingTable.scanMessageRows(
                firstMessageTicketAfter(upwards ? from : to),
                firstMessageTicketAtOrAfter(upwards ? to : from),
                !upwards,
                message -> {
                    if (last[0] >= 0 && over.getAsBoolean()) {
                        isLeft[0] = true;
                        return false;
                    }
                    last[0] = message.ticket();
                    return !message.isPending()
                            || !matcher.matches(
                                    message.bytes(), 0, message.bytes().remaining(), message.topicId())
                            || visitor.test(toOccurrence(message));
                });
        return isLeft[0] ? Optional.of(position(last[0])) : Optional.empty();
    }

    /** Returns the lowest possible ticket after the log position. Tickets increase with the position. */
    private static long firstMessageTicketAfter(SearchPosition position) {
        return PendingMessage.ticket(position.logIndex(), 0)
                + Math.min(position.ordinalInEntry() + 1, 1 << ORDINAL_BITS);
    }

    /** Returns the lowest possible ticket at or after the log position. */
    private static long firstMessageTicketAtOrAfter(SearchPosition position) {
        return PendingMessage.ticket(position.logIndex(), 0) + Math.max(position.ordinalInEntry(), 0);
    }

    private static SearchPosition position(long ticket) {
        return new SearchPosition(ticket >>> ORDINAL_BITS, (int) (ticket & ((1 << ORDINAL_BITS) - 1)));
    }

    private static MessageLogOccurrence toOccurrence(PendingMessage message) {
        boolean half = message.state() == PendingMessage.State.HALF;
        SearchPosition position = position(message.ticket());
        return new MessageLogOccurrence(
                position.logIndex(),
                0,
                position.ordinalInEntry(),
                half ? message.dueMillis() : bornMillis(message.bytes()),
                message.topicId(),
                message.queueId(),
                Optional.of(
                        half
                                ? new PendingReleaseCondition.Commit()
                                : new PendingReleaseCondition.Time(message.dueMillis())),
                Optional.empty(),
                message.bytes());
    }

    /** The client's creation time substitutes for the store time, which the state store does not keep. */
    private static long bornMillis(ByteBuffer bytes) {
        try {
            Timestamp born =
                    Message.parseFrom(bytes.duplicate()).getSystemProperties().getBornTimestamp();
            long seconds = born.getSeconds();
            return 1000 * seconds + born.getNanos() / 1_000_000;
        } catch (IOException e) {
            throw new UncheckedIOException("a delayed or half message cannot be read", e);
        }
    }
}
