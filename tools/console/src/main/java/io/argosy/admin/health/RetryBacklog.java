package io.argosy.admin.health;

import io.argosy.proto.v1.PendingRetries;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The pending retries of a consumer group's remoting consumers.
 *
 * @param dueCount how many of the messages are due for their retry
 */
public record RetryBacklog(long messages, long dueCount) {

    /**
     * Sums the responses of several broker groups. Returns empty if they report no retries but one of them cannot count
     * retries, because 0 might then be wrong.
     */
    public static <T> Optional<RetryBacklog> sum(
            List<T> responses, Predicate<T> isCounted, Function<T, PendingRetries> retries) {
        long waiting = responses.stream()
                .map(retries)
                .mapToLong(PendingRetries::getWaiting)
                .sum();
        long due = responses.stream()
                .map(retries)
                .mapToLong(PendingRetries::getDue)
                .sum();
        return waiting + due > 0 || responses.stream().allMatch(isCounted)
                ? Optional.of(new RetryBacklog(waiting + due, due))
                : Optional.empty();
    }

    public boolean hasMessages() {
        return messages > 0;
    }
}
