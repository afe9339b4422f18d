package io.argosy.namesrv.route;

import io.argosy.namesrv.route.BrokerGroupRoute.ReplicaRoute;
import io.argosy.proto.v1.GroupOutage;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.wire.name.HostPortFormat;
import io.argosy.wire.route.RouteSource;
import java.util.List;
import java.util.Optional;

/** Adapts the route table to {@link RouteSource}, from which route responses for clients are built. */
public final class RouteTableSource implements RouteSource {

    private final RouteTable table;

    public RouteTableSource(RouteTable table) {
        this.table = table;
    }

    @Override
    public List<BrokerGroup> allBrokerGroups() {
        return table.groups().stream().map(RouteTableSource::toBrokerGroup).toList();
    }

    @Override
    public List<String> memberNames() {
        return table.memberNames();
    }

    @Override
    public List<TopicQueues> queuesPerBrokerGroup(String topic) {
        return table.queuesPerBrokerGroup(topic).stream()
                .map(place -> TopicQueues.of(toBrokerGroup(place.group()), place.topic()))
                .toList();
    }

    @Override
    public GroupOutage outageOf(String group) {
        return table.outageOf(group);
    }

    @Override
    public void runWhenRouteIsFresh(String topic, Runnable callback) {
        table.whenComplete(callback);
    }

    @Override
    public List<RejectedReplica> rejectedReplicas() {
        return table.rejectedReplicas().stream()
                .map(rejected -> new RejectedReplica(
                        rejected.groupName(),
                        rejected.groupUuid(),
                        toReplica(new ReplicaRoute(rejected.address(), true, 0)),
                        rejected.reason()))
                .toList();
    }

    private static BrokerGroup toBrokerGroup(BrokerGroupRoute route) {
        return new BrokerGroup(
                route.name(),
                Optional.of(route.groupUuid()),
                route.term(),
                route.leader(),
                route.replicas().stream().map(RouteTableSource::toReplica).toList(),
                route.autoCreate().getEnabled() ? Optional.of(route.autoCreate().getQueueCount()) : Optional.empty(),
                route.draining());
    }

    private static Replica toReplica(ReplicaRoute route) {
        ReplicaAddress address = route.address();
        return new Replica(
                address.getReplicaId(),
                address.getClientHost(),
                address.getClientPort(),
                HostPortFormat.format(address.getAdminHost(), address.getAdminPort()),
                route.connected(),
                route.incarnation(),
                address.getClassicClients(),
                route.connected() && !address.getCreatesByHash());
    }
}
