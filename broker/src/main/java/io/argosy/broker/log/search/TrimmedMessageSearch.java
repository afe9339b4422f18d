package io.argosy.broker.log.search;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Searches the messages that survived the trim of their log entries: pending and copied ones, merged in log order. */
record TrimmedMessageSearch(TrimmedPendingSearch pendingMessageSearch, CopiedMessageSearch copiedMessageSearch) {

    /**
     * Visits the matching messages between two log positions, in either direction.
     *
     * @param visitor returns false to stop the search
     * @return the position at which to resume if the search reached its time or byte limit
     */
    Optional<SearchPosition> visitMessages(
            SearchMatcher matcher,
            OffloadedScope scope,
            SearchPosition from,
            SearchPosition to,
            BooleanSupplier over,
            Predicate<MessageLogOccurrence> visitor) {
        var merge = new Object() {
            SearchPosition searchedUpTo = from;
            boolean stopped;
            Optional<SearchPosition> resumePosition = Optional.empty();

            // Visits the pending messages before the position, and returns whether the search continues.
            boolean visitPendingBefore(SearchPosition position) {
                resumePosition = pendingMessageSearch.visitMessages(matcher, searchedUpTo, position, over, this::visit);
                searchedUpTo = position;
                return !stopped && resumePosition.isEmpty();
            }

            boolean visit(MessageLogOccurrence occurrence) {
                stopped = !visitor.test(occurrence);
                return !stopped;
            }
        };
        Optional<SearchPosition> copiedRest = copiedMessageSearch.visitMessages(
                matcher,
                scope,
                from,
                to,
                over,
                occurrence -> merge.visitPendingBefore(occurrence.position()) && merge.visit(occurrence));
        boolean continues =
                !merge.stopped && merge.resumePosition.isEmpty() && merge.visitPendingBefore(copiedRest.orElse(to));
        return continues ? copiedRest : merge.resumePosition;
    }
}
