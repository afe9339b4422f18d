package io.argosy.broker.protocol.registration;

import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.directory.BrokerGroupDirectory.Listing;
import io.argosy.proto.v1.GroupOutage;
import io.argosy.wire.route.RouteSource;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A broker's view of the topic routes of the whole cluster. It combines the routes of its own broker group with those
 * of the others, which come from a name server.
 *
 * @param localRoutes the routes of this broker group
 */
public record ClusterRoutes(
        RouteSource localRoutes, BrokerGroupRouteCache remoteRoutes, Supplier<BrokerGroupDirectory> directory)
        implements RouteSource {

    @Override
    public List<String> memberNames() {
        return directory.get().members().stream().map(Listing::name).toList();
    }

    @Override
    public List<BrokerGroup> allBrokerGroups() {
        return Stream.concat(localBrokerGroups().stream(), remoteRoutes.groups().stream())
                .sorted(Comparator.comparing(BrokerGroup::name))
                .toList();
    }

    @Override
    public List<BrokerGroup> localBrokerGroups() {
        return localRoutes.allBrokerGroups().stream()
                .map(this::assumeAvailableDuringElection)
                .toList();
    }

    /**
     * Treats this broker group as available even while it has no leader, unless a name server says otherwise. A replica
     * alone cannot tell a brief election from the loss of its majority.
     */
    private BrokerGroup assumeAvailableDuringElection(BrokerGroup group) {
        return !group.available()
                        && remoteRoutes.ownRoute().map(BrokerGroup::available).orElse(true)
                ? group.asAvailable()
                : group;
    }

    @Override
    public List<BrokerGroup> remoteBrokerGroups() {
        return remoteRoutes.groups();
    }

    @Override
    public int highestBrokerNameCount() {
        return Math.max(localRoutes.highestBrokerNameCount(), remoteRoutes.highestBrokerNameCount());
    }

    @Override
    public boolean isDraining() {
        return localRoutes.isDraining();
    }

    @Override
    public int newestAcceptedBatchVersion(String group) {
        return localRoutes.newestAcceptedBatchVersion(group);
    }

    @Override
    public GroupOutage outageOf(String group) {
        return remoteRoutes.outageOf(group);
    }

    @Override
    public void runWhenRouteIsFresh(String topic, Runnable callback) {
        if (remoteRoutes.isStarting() || queuesPerBrokerGroup(topic).isEmpty()) {
            remoteRoutes.refresh(callback);
        } else {
            callback.run();
        }
    }

    @Override
    public boolean isFifo(String topic) {
        return localRoutes.isFifo(topic)
                || remoteRoutes.placements(topic).stream().anyMatch(TopicQueues::isFifo);
    }

    @Override
    public List<TopicQueues> queuesPerBrokerGroup(String topic) {
        Stream<TopicQueues> here = localRoutes.queuesPerBrokerGroup(topic).stream()
                .map(place -> place.with(assumeAvailableDuringElection(place.group()), place.permission()));
        return Stream.concat(here, remoteRoutes.placements(topic).stream())
                .sorted(Comparator.comparing(place -> place.group().name()))
                .toList();
    }
}
