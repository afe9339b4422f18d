package io.argosy.server.remoting;

import io.argosy.proto.v2.Permission;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.RouteSource;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.TopicQueues;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Builds the route of a retry topic. Consumers read it in all broker groups, but send to only one. An orderly consumer sends its
 * dead-letter messages through this route, and only one dead-letter queue can keep their order (ADR 97).
 */
final class RetryTopicRouting {

    private RetryTopicRouting() {}

    static List<TopicQueues> placements(String retryTopic, RouteSource source) {
        List<BrokerGroup> groups = source.availableGroups();
        String deadLetters =
                ResourceNames.DEAD_LETTER_PREFIX + retryTopic.substring(ResourceNames.RETRY_PREFIX.length());
        // Preferring an existing dead-letter queue keeps the choice when a broker group is added.
        Set<String> holders = source.queuesPerBrokerGroup(deadLetters).stream()
                .map(place -> place.group().name())
                .collect(Collectors.toSet());
        Optional<BrokerGroup> writable = TopicPlacementPolicy.rankGroups(retryTopic, groups, BrokerGroup::name).stream()
                .sorted(Comparator.comparing(BrokerGroup::draining)
                        .thenComparing(group -> !holders.contains(group.name())))
                .findFirst();
        return groups.stream()
                .map(group -> new TopicQueues(
                        group,
                        1,
                        List.of(),
                        writable.equals(Optional.of(group)) ? Permission.READ_WRITE : Permission.READ))
                .toList();
    }
}
