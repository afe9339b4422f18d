package io.argosy.broker.protocol.registration;

import io.argosy.wire.route.RouteSource;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A broker's view of the topic routes of the whole cluster. It combines the routes of its own broker group with those
 * of the others, which come from a name server.
 *
 * @param own the routes of this broker group
 */
public record ClusterRoutes(RouteSource own, BrokerGroupRouteCache others) implements RouteSource {

    @Override
    public List<BrokerGroup> groups() {
        return Stream.concat(ownGroups().stream(), others.groups().stream())
                .sorted(Comparator.comparing(BrokerGroup::name))
                .toList();
    }

    @Override
    public List<BrokerGroup> ownGroups() {
        return own.groups().stream().map(this::judged).toList();
    }

    /**
     * Treats this broker group as available even while it has no leader, unless a name server says otherwise. A replica
     * alone cannot tell a brief election from the loss of its majority.
     */
    private BrokerGroup judged(BrokerGroup group) {
        return !group.available() && others.own().map(BrokerGroup::available).orElse(true)
                ? group.asAvailable()
                : group;
    }

    @Override
    public List<BrokerGroup> otherGroups() {
        return others.groups();
    }

    @Override
    public boolean isLeaving() {
        return own.isLeaving();
    }

    @Override
    public int batchVersion(String group) {
        return own.batchVersion(group);
    }

    @Override
    public void whenFresh(String topic, Runnable answer) {
        if (places(topic).isEmpty()) {
            others.refresh(answer);
        } else {
            answer.run();
        }
    }

    @Override
    public boolean isFifo(String topic) {
        return own.isFifo(topic) || others.places(topic).stream().anyMatch(TopicQueues::isFifo);
    }

    @Override
    public List<TopicQueues> places(String topic) {
        Stream<TopicQueues> here = own.places(topic).stream()
                .map(place -> new TopicQueues(
                        judged(place.group()), place.queueCount(), place.acceptTypes(), place.permission()));
        return Stream.concat(here, others.places(topic).stream())
                .sorted(Comparator.comparing(place -> place.group().name()))
                .toList();
    }
}
