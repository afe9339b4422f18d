package io.argosy.client.sim;

import io.argosy.client.internal.HostPort;
import io.argosy.client.internal.RouteQueue;
import io.argosy.proto.v2.Address;
import io.argosy.proto.v2.AddressScheme;
import io.argosy.proto.v2.Broker;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Endpoints;
import io.argosy.proto.v2.MessageQueue;
import io.argosy.proto.v2.Permission;
import io.argosy.proto.v2.QueryRouteRequest;
import io.argosy.proto.v2.QueryRouteResponse;
import io.argosy.wire.protocol.Statuses;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Broker groups that share their topics. Every replica answers for the whole cluster. */
public final class SimulatedCluster {

    final SimulatedNetwork network;
    private final List<SimulatedGroup> groups = new ArrayList<>();
    /** Number of queues in each group, by topic. */
    private final Map<String, Integer> queueCountsByTopic = new LinkedHashMap<>();

    private List<SimulatedGroup> drainingGroups = List.of();

    public SimulatedCluster(SimulatedNetwork network) {
        this.network = network;
    }

    public SimulatedGroup createBrokerGroup(String name, int replicas) {
        return createBrokerGroup(
                name,
                IntStream.rangeClosed(1, replicas)
                        .mapToObj(id -> new HostPort(name + "-" + id, 8081))
                        .toList());
    }

    SimulatedGroup createBrokerGroup(String name, List<HostPort> addresses) {
        List<SimulatedHost> hosts = addresses.stream().map(network::host).toList();
        SimulatedGroup group = new SimulatedGroup(name, hosts, this);
        groups.add(group);
        return group;
    }

    public void createTopic(String name, int queuesPerGroup) {
        queueCountsByTopic.put(name, queuesPerGroup);
    }

    public void deleteTopic(String name) {
        queueCountsByTopic.remove(name);
    }

    /** Routes no longer have it. */
    public void remove(SimulatedGroup group) {
        groups.remove(group);
    }

    /** Routes have it again. */
    public void add(SimulatedGroup group) {
        groups.add(group);
    }

    /** Routes call the queues of these groups read-only. */
    public void setDraining(SimulatedGroup... some) {
        drainingGroups = List.of(some);
    }

    List<SimulatedGroup> groups() {
        return groups;
    }

    QueryRouteResponse queryRoute(QueryRouteRequest request) {
        Integer queues = queueCountsByTopic.get(request.getTopic().getName());
        if (queues == null) {
            return QueryRouteResponse.newBuilder()
                    .setStatus(Statuses.of(Code.TOPIC_NOT_FOUND))
                    .build();
        }
        QueryRouteResponse.Builder route = QueryRouteResponse.newBuilder().setStatus(Statuses.OK);
        for (SimulatedGroup group : groups) {
            Endpoints.Builder endpoints = Endpoints.newBuilder().setScheme(AddressScheme.DOMAIN_NAME);
            group.hosts()
                    .forEach(host -> endpoints.addAddresses(
                            Address.newBuilder().setHost(host.address.host()).setPort(host.address.port())));
            for (int queue = 0; queue < queues; queue++) {
                route.addMessageQueues(MessageQueue.newBuilder()
                        .setTopic(RouteQueue.resource("", request.getTopic().getName()))
                        .setId(queue)
                        .setPermission(drainingGroups.contains(group) ? Permission.READ : Permission.READ_WRITE)
                        .setBroker(Broker.newBuilder().setName(group.name()).setEndpoints(endpoints)));
            }
        }
        return route.build();
    }
}
