package io.argosy.namesrv.route;

import io.argosy.proto.v1.AutoCreate;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.ReplicaAddress;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * An immutable view of a broker group's route, for clients and tools.
 *
 * @param leader the leader's replica ID, or empty while no leader of the term is known
 * @param replicas the replicas sorted by ID, so that every name server lists them in the same order
 * @param draining whether the broker group is being drained before its removal
 * @param lacksClusterSettings whether this broker group has not stored the cluster-wide settings yet, according to its leader
 * @param consumerGroupsBeforeOutage the consumer groups that were reading from this broker group when it lost its leader, each with its
 *     topics. Lists only those that are configured to start at the latest offset. Empty while the broker group is up
 */
public record BrokerGroupRoute(
        String name,
        UUID groupUuid,
        long term,
        Optional<Integer> leader,
        List<ReplicaRoute> replicas,
        long topicsVersion,
        int topicCount,
        AutoCreate autoCreate,
        boolean draining,
        boolean lacksClusterSettings,
        List<GroupRetries> consumerGroupsBeforeOutage) {

    public BrokerGroupRoute {
        replicas = List.copyOf(replicas);
        consumerGroupsBeforeOutage = List.copyOf(consumerGroupsBeforeOutage);
    }

    /**
     * One replica of the broker group.
     *
     * @param connected whether the replica's registration stream is open and its heartbeats arrive
     */
    public record ReplicaRoute(ReplicaAddress address, boolean connected, long incarnation) {}
}
