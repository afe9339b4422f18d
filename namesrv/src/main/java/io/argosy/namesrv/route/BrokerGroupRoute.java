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
 * @param leader empty while no replica claims leadership in the term
 * @param replicas sorted by ID, so that every name server responds in the same order
 * @param leaving whether the broker group is being drained
 * @param noSettings whether the leader has reported that it has no cluster settings
 * @param formerReaders set once the broker group has expired: the consumer groups that start at the latest offset, with
 *     the topics that they consumed there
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
