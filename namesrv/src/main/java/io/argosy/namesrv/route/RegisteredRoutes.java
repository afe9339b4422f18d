package io.argosy.namesrv.route;

import io.argosy.namesrv.route.GroupRoute.ReplicaRoute;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.wire.name.Addresses;
import io.argosy.wire.route.RouteSource;
import java.util.List;
import java.util.Optional;

/** Adapts the route table to {@link RouteSource}, from which route responses for clients are built. */
public final class RegisteredRoutes implements RouteSource {

    private final RouteTable table;

    public RegisteredRoutes(RouteTable table) {
        this.table = table;
    }

    @Override
    public List<Group> groups() {
        return table.groups().stream().map(RegisteredRoutes::group).toList();
    }

    @Override
    public List<Place> places(String topic) {
        return table.places(topic).stream()
                .map(place -> Place.of(group(place.group()), place.topic()))
                .toList();
    }

    @Override
    public List<Refused> refused() {
        return table.refused().stream()
                .map(refused -> new Refused(
                        refused.groupName(),
                        refused.groupUuid(),
                        replica(new ReplicaRoute(refused.address(), true, 0)),
                        refused.reason()))
                .toList();
    }

    private static Group group(GroupRoute route) {
        return new Group(
                route.name(),
                Optional.of(route.groupUuid()),
                route.term(),
                route.leader(),
                route.replicas().stream().map(RegisteredRoutes::replica).toList(),
                route.autoCreate().getEnabled() ? Optional.of(route.autoCreate().getQueueCount()) : Optional.empty(),
                route.leaving());
    }

    private static Replica replica(ReplicaRoute route) {
        ReplicaAddress address = route.address();
        return new Replica(
                address.getReplicaId(),
                address.getClientHost(),
                address.getClientPort(),
                Addresses.text(address.getAdminHost(), address.getAdminPort()),
                route.connected(),
                route.incarnation(),
                address.getClassicClients(),
                route.connected() && !address.getCreatesByHash());
    }
}
