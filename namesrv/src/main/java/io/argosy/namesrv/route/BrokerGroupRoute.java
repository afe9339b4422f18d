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
 * @param leader the leader's replica ID, or empty while no replica claims leadership in the term
 * @param replicas the replicas sorted by ID, so that every name server lists them in the same order
 * @param leaving whether the broker group is being drained before its removal
 * @param noSettings whether the leader has reported that its group has not stored the cluster-wide settings
 * @param formerReaders the consumer groups that are configured to start at the latest offset, each with the topics that
 *     it consumed in this broker group; empty until all replicas of this broker group have stopped sending heartbeats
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
        boolean leaving,
        boolean noSettings,
        List<GroupRetries> formerReaders) {

    public BrokerGroupRoute {
        replicas = List.copyOf(replicas);
        formerReaders = List.copyOf(formerReaders);
    }

    /**
     * One replica of the broker group.
     *
     * @param connected whether the replica's registration stream is open
     */
    public record ReplicaRoute(ReplicaAddress address, boolean connected, long incarnation) {}
}
