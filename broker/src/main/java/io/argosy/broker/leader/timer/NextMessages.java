package io.argosy.broker.leader.timer;

import io.argosy.broker.state.pending.WaitingMessage;
import io.argosy.broker.state.pending.WaitingMessages;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The messages that are delivered next, as applied here.
 *
 * @param lookedToMillis if there were too many to look at them all: those due later are not among them
 */
public record NextMessages<T>(List<T> messages, OptionalLong lookedToMillis) {

    public NextMessages {
        messages = List.copyOf(messages);
    }

    /**
     * Reads them from the store.
     *
     * @param wanted tells which of them
     * @param told what is kept of each: with their bodies, a list of large messages would not fit into memory
     * @param max as many as that at most
     * @param looksMax of all topics: few may be those of one
     */
    public static <T> NextMessages<T> of(
            WaitingMessages waiting,
            Predicate<WaitingMessage> wanted,
            Function<WaitingMessage, T> told,
            int max,
            int looksMax) {
        List<T> found = new ArrayList<>();
        int[] looks = {0};
        long[] lookedToMillis = {-1};
        waiting.scan(0, Long.MAX_VALUE, due -> {
            if (looks[0]++ == looksMax) {
                lookedToMillis[0] = due.millis();
                return false;
            }
            waiting.find(due.ticket())
                    .filter(message -> message.state() == WaitingMessage.State.WAITS)
                    .filter(wanted)
                    .map(told)
                    .ifPresent(found::add);
            return found.size() < max;
        });
        return new NextMessages<>(
                found, lookedToMillis[0] < 0 ? OptionalLong.empty() : OptionalLong.of(lookedToMillis[0]));
    }
}
