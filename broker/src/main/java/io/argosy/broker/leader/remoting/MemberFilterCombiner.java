package io.argosy.broker.leader.remoting;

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
 * Extends the SQL92 filter of a push consumer by the filters of the members with which it shares queues (ADR 36). No
 * other member reads the consumer's queues, so a message that only another member's filter matches would be lost. A tag
 * filter cannot be extended, because clients apply it again. One instance per consumer group. Any thread.
 */
final class MemberFilterCombiner {

    /**
     * The parsed filters of current members, by summary. They are also recorded from pull requests, because the summary
     * of a long filter is truncated and cannot be parsed.
     */
    private final Map<FilterSummary, MessageFilter> parsed = new ConcurrentHashMap<>();

    /** Forgets the filters that no member has any more. */
    void retain(GroupMembership membership) {
        if (!parsed.isEmpty()) {
            Set<FilterSummary> current = membership.members().stream()
                    .flatMap(member -> member.subscription().filters().values().stream())
                    .collect(Collectors.toSet());
            parsed.keySet().retainAll(current);
        }
    }

    /** @param client the key of the caller */
    MessageFilter filterOfPull(GroupMembership membership, String client, String topic, MessageFilter own) {
        String id = membership.idOf(client).orElse("");
        boolean differ = membership
                .setOf(id)
                .filter(set -> set.subscriptions().size() > 1)
                .isPresent();
        if (!differ) {
            return own;
        }
        FilterSummary summary = FilterSummarizer.of(new RawFilterExpression(own.isOfSql(), own.expression()));
        if (pushFilters(membership, topic, member -> member.id().equals(id)).noneMatch(summary::equals)) {
            // This is not a push consumer's subscribed filter. A pull consumer chooses a filter for each pull, which is
            // not extended.
            return own;
        }
        parsed.putIfAbsent(summary, own);
        if (!own.isOfSql()) {
            return own;
        }
        // The caller shares queues with every other subscriber of the topic, because a SQL92 filter may overlap any
        // subscription.
        List<MessageFilter> others = pushFilters(
                        membership, topic, member -> !member.id().equals(id))
                .filter(other -> !other.equals(summary))
                .distinct()
                .limit(GroupMembership.SUBSCRIPTIONS_MAX)
                .flatMap(other -> parse(other).stream())
                .toList();
        return own.or(others);
    }

    private static Stream<FilterSummary> pushFilters(
            GroupMembership membership, String topic, Predicate<RemotingGroupMember> selected) {
        return membership.members().stream()
                .filter(selected)
                .filter(member ->
                        !member.mode().getBroadcasting() && !member.mode().getPulling())
                .flatMap(member ->
                        Stream.ofNullable(member.subscription().filters().get(topic)));
    }

    /**
     * Returns the filter with this summary. Empty if the filter is invalid, or if its summary is truncated and no pull
     * request has supplied the full text yet.
     */
    private Optional<MessageFilter> parse(FilterSummary summary) {
        if (FilterSummarizer.isShortened(summary)) {
            return Optional.ofNullable(parsed.get(summary));
        }
        try {
            return Optional.of(parsed.computeIfAbsent(
                    summary,
                    first -> first.getSql()
                            ? MessageFilter.ofSql(first.getText())
                            : MessageFilter.ofTags(first.getText())));
        } catch (IllegalFilterException e) {
            return Optional.empty(); // The error is not lost: that member's own pulls are rejected with it.
        }
    }
}
