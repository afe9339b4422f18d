package io.argosy.broker.leader.group.remoting;

import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.state.filter.IllegalFilterException;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.proto.v1.FilterSummary;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Widens a push consumer's SQL92 filter so that its consumer group loses no messages (ADR 36).
 *
 * <p>Members split the queues among themselves, so each queue has only one reader. A message that matches only another
 * member's filter would be lost. The reader's filter is therefore OR-ed with the filters of those members. A tag filter
 * cannot be widened, because clients apply it again.
 *
 * <p>There is one instance per consumer group. Thread-safe.
 */
final class MemberFilterCombiner {

    /** Pull requests also add to this cache, because only they carry the full text of a long filter. */
    private final Map<FilterSummary, MessageFilter> parsedFilters = new ConcurrentHashMap<>();

    /** Forgets the filters that no member has any more. */
    void retainFiltersOf(GroupMembership membership) {
        if (!parsedFilters.isEmpty()) {
            Set<FilterSummary> current = membership.members().stream()
                    .flatMap(member -> member.subscription().filters().values().stream())
                    .collect(Collectors.toSet());
            parsedFilters.keySet().retainAll(current);
        }
    }

    /**
     * Returns the filter to apply to a pull request. This is the caller's own filter, possibly OR-ed with those of
     * other members of its consumer group.
     *
     * @param client the caller's user and client ID
     */
    MessageFilter filterOfPull(GroupMembership membership, String client, String topic, MessageFilter own) {
        String id = membership.memberIdOf(client).orElse("");
        boolean differ = membership
                .queueSharingMembersOf(id)
                .filter(set -> set.subscriptions().size() > 1)
                .isPresent();
        if (!differ) {
            return own;
        }
        FilterSummary summary = FilterSummarizer.of(new RawFilterExpression(own.isSqlFilter(), own.expression()));
        if (pushConsumerFilters(membership, topic, member -> member.id().equals(id))
                .noneMatch(summary::equals)) {
            // No push consumer has subscribed with this filter, so it must come from a pull consumer. Those choose a
            // filter per request, so use it unchanged.
            return own;
        }
        parsedFilters.putIfAbsent(summary, own);
        if (!own.isSqlFilter()) {
            return own;
        }
        // An SQL92 filter is assumed to overlap every other filter. The caller therefore splits the queues with all
        // other subscribers of the topic in its consumer group.
        List<MessageFilter> others = pushConsumerFilters(
                        membership, topic, member -> !member.id().equals(id))
                .filter(other -> !other.equals(summary))
                .distinct()
                .limit(GroupMembership.SUBSCRIPTIONS_MAX)
                .flatMap(other -> parse(other).stream())
                .toList();
        return own.or(others);
    }

    private static Stream<FilterSummary> pushConsumerFilters(
            GroupMembership membership, String topic, Predicate<RemotingGroupMember> selected) {
        return membership.members().stream()
                .filter(selected)
                .filter(member ->
                        !member.mode().getBroadcasting() && !member.mode().getPulling())
                .flatMap(member ->
                        Stream.ofNullable(member.subscription().filters().get(topic)));
    }

    /** Empty if the filter is invalid, or truncated and no pull request has supplied its full text yet. */
    private Optional<MessageFilter> parse(FilterSummary summary) {
        if (FilterSummarizer.isTruncated(summary)) {
            return Optional.ofNullable(parsedFilters.get(summary));
        }
        try {
            return Optional.of(parsedFilters.computeIfAbsent(
                    summary,
                    first -> first.getSql()
                            ? MessageFilter.ofSql(first.getText())
                            : MessageFilter.ofTags(first.getText())));
        } catch (IllegalFilterException e) {
            return Optional.empty(); // The consumer with this invalid filter gets the error when it pulls.
        }
    }
}
