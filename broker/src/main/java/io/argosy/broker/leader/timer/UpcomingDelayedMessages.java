package io.argosy.broker.leader.timer;

import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.broker.state.pending.PendingMessageTable;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The delayed messages that are due next, according to this replica's applied state.
 *
 * @param scanEndMillis present if the scan limit was reached; messages that are due later are not included
 */
public record UpcomingDelayedMessages<T>(List<T> messages, OptionalLong scanEndMillis) {

    public UpcomingDelayedMessages {
        messages = List.copyOf(messages);
    }

    /**
     * Reads the delayed messages that are due next from the state store.
     *
     * @param wanted selects the messages to include
     * @param told extracts the data to keep from each message, because many large message bodies would not fit into
     *     memory
     * @param max the maximum number of messages in the result
     * @param looksMax the maximum number of messages to scan, across all topics
     */
    public static <T> UpcomingDelayedMessages<T> of(
            PendingMessageTable pendingTable,
            Predicate<PendingMessage> wanted,
            Function<PendingMessage, T> told,
            int max,
            int looksMax) {
        List<T> found = new ArrayList<>();
        int[] looks = {0};
        long[] lookedToMillis = {-1};
        pendingTable.scan(0, Long.MAX_VALUE, due -> {
            if (looks[0]++ == looksMax) {
                lookedToMillis[0] = due.millis();
                return false;
            }
            pendingTable
                    .find(due.ticket())
                    .filter(message -> message.state() == PendingMessage.State.DELAYED)
                    .filter(wanted)
                    .map(told)
                    .ifPresent(found::add);
            return found.size() < max;
        });
        return new UpcomingDelayedMessages<>(
                found, lookedToMillis[0] < 0 ? OptionalLong.empty() : OptionalLong.of(lookedToMillis[0]));
    }
}
