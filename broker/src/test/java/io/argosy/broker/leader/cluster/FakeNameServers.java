package io.argosy.broker.leader.cluster;

import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.RouteSource.TopicQueues;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Name servers that list broker groups, but none of their topics. */
public class FakeNameServers implements NameServerView {
    private final Supplier<List<BrokerGroup>> groups;

    public FakeNameServers(Supplier<List<BrokerGroup>> groups) {
        this.groups = groups;
    }

    @Override
    public List<BrokerGroup> groups() {
        return groups.get();
    }

    @Override
    public List<TopicQueues> placements(String topic) {
        return List.of();
    }

    @Override
    public Optional<List<BrokerGroup>> possibleClusterSettingsSources() {
        return Optional.of(groups());
    }

    @Override
    public Set<String> immovableTopicsOf(String group) {
        return Set.of();
    }

    @Override
    public boolean confirms(String group, MetadataLeader.Confirmation confirmation) {
        return false;
    }

    @Override
    public boolean confirmsOutageOf(String group) {
        return groups().stream().noneMatch(route -> route.name().equals(group) && route.available());
    }

    @Override
    public Optional<BrokerGroup> ownRoute() {
        return Optional.empty();
    }

    @Override
    public List<String> formerConsumerGroups(String topic) {
        return List.of();
    }

    @Override
    public void refresh(Runnable task) {
        task.run();
    }
}
