package io.argosy.broker.simulation.cluster;

import io.argosy.broker.leader.cluster.FakeNameServers;
import io.argosy.broker.protocol.registration.BrokerRoutes;
import io.argosy.broker.state.topic.TopicCatalog.AutoCreate;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.route.RouteSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One leader's copy of the routes. Without a {@link SimulatedNameServer}, it has only {@link SimulatedLeader#routes}. */
final class SimulatedRouteCache extends FakeNameServers implements RouteSource {

    /** The registration of a broker group at a name server. */
    record Registration(BrokerGroup group, Map<String, TopicQueues> topics, Set<String> immovableTopics) {}

    private final SimulatedCluster world;
    private final SimulatedLeader leader;
    private List<Registration> others = List.of();
    Consumer<Runnable> refresher = Runnable::run;

    SimulatedRouteCache(SimulatedCluster world, SimulatedLeader leader) {
        super(() -> leader.routes);
        this.world = world;
        this.leader = leader;
    }

    Registration ownRegistration() {
        Map<String, TopicQueues> topics = new TreeMap<>();
        leader.replica
                .topics
                .all()
                .forEach(topic ->
                        topics.put(topic.name(), ownQueues(topic.name()).get(0)));
        Set<String> immovable = leader.replica.topics.all().stream()
                .filter(topic -> topic.isFifo() || topic.isOrdered() || topic.pinned())
                .map(TopicView::name)
                .collect(Collectors.toSet());
        return new Registration(leader.route(), topics, immovable);
    }

    private List<TopicQueues> ownQueues(String topic) {
        var broker = leader.cluster.dependencies();
        return new BrokerRoutes(
                        leader.name,
                        broker.ownUuid(),
                        () -> leader.term,
                        broker.leadership(),
                        leader.route()::replicas,
                        leader.replica.topics,
                        AutoCreate.DEFAULT,
                        leader.replica.features)
                .queuesPerBrokerGroup(topic);
    }

    void update(List<Registration> registrations) {
        others = registrations.stream()
                .filter(other -> !other.group.name().equals(leader.name))
                .toList();
        leader.routes = others.stream().map(Registration::group).toList();
    }

    @Override
    public List<TopicQueues> placements(String topic) {
        return others.stream()
                .flatMap(other -> Stream.ofNullable(other.topics.get(topic))
                        .map(queues -> queues.with(other.group, queues.permission())))
                .toList();
    }

    @Override
    public Set<String> immovableTopicsOf(String group) {
        return others.stream()
                .filter(other -> other.group.name().equals(group))
                .flatMap(other -> other.immovableTopics.stream())
                .collect(Collectors.toSet());
    }

    /** An isolated broker group reaches no name server. */
    @Override
    public boolean confirmsOutageOf(String group) {
        return !world.isolated.contains(leader.name) && (world.isolated.contains(group) || !isRunning(group));
    }

    private boolean isRunning(String group) {
        SimulatedLeader other = world.leaders.get(group);
        return other != null && !world.paused.containsKey(other);
    }

    @Override
    public void refresh(Runnable task) {
        refresher.accept(task);
    }

    @Override
    public List<BrokerGroup> allBrokerGroups() {
        return Stream.concat(Stream.of(leader.route()), groups().stream()).toList();
    }

    @Override
    public List<BrokerGroup> remoteBrokerGroups() {
        return groups();
    }

    @Override
    public List<TopicQueues> queuesPerBrokerGroup(String topic) {
        return Stream.concat(ownQueues(topic).stream(), placements(topic).stream())
                .sorted(Comparator.comparing(place -> place.group().name()))
                .toList();
    }
}
