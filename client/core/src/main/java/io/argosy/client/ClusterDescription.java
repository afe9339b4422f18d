package io.argosy.client;

import io.argosy.proto.v1.DescribeClusterResponse;
import io.argosy.proto.v1.GroupOutage;
import io.argosy.proto.v1.GroupView;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * The broker groups and replicas of a cluster.
 *
 * @param groups the broker groups
 * @param refused the processes whose registration the name server rejects because another process has the same name
 * @param absentGroups the broker groups that belong to the cluster, but are down and no longer listed by the name server. They have
 *     no UUID and no replicas, and stay until they return or an operator runs {@code argosy broker-group forget}
 */
public record ClusterDescription(List<Group> groups, List<Refused> refused, List<Group> absentGroups) {

    public ClusterDescription {
        groups = List.copyOf(groups);
        refused = List.copyOf(refused);
        absentGroups = List.copyOf(absentGroups);
    }

    /** Creates the description of a cluster without absent broker groups. */
    public ClusterDescription(List<Group> groups, List<Refused> refused) {
        this(groups, refused, List.of());
    }

    /** Creates the description of a cluster in which the name server has rejected no broker's registration. */
    public ClusterDescription(List<Group> groups) {
        this(groups, List.of());
    }

    /**
     * A broker process whose registration the name server rejects, because another process has registered under the
     * same name.
     *
     * @param reason the cause of the rejection and how to fix it
     */
    public record Refused(String groupName, int replicaId, String clientAddress, String reason) {}

    /**
     * A broker group: a set of replicas that share one Raft log.
     *
     * @param uuid the unique ID assigned when the broker group was created, in hexadecimal
     * @param term the Raft term
     * @param leaderId the replica ID of the leader, or empty while no leader is known
     * @param leaving whether the broker group is being drained, so that new messages and topics go to other groups
     * @param outage the outage that a name server has observed
     */
    public record Group(
            String name,
            String uuid,
            long term,
            Optional<Integer> leaderId,
            List<Replica> replicas,
            boolean leaving,
            Outage outage) {
        public Group {
            replicas = List.copyOf(replicas);
        }

        /** Creates the description of a broker group without a known outage. */
        public Group(
                String name,
                String uuid,
                long term,
                Optional<Integer> leaderId,
                List<Replica> replicas,
                boolean leaving) {
            this(name, uuid, term, leaderId, replicas, leaving, Outage.NONE);
        }

        /**
         * Creates the description of a broker group in normal operation, meaning one that is not being drained for
         * removal.
         */
        public Group(String name, String uuid, long term, Optional<Integer> leaderId, List<Replica> replicas) {
            this(name, uuid, term, leaderId, replicas, false);
        }

        /** Returns the leader, or empty while no leader is known. */
        public Optional<Replica> leader() {
            return leaderId.flatMap(id -> replicas.stream()
                    .filter(replica -> replica.replicaId() == id)
                    .findFirst());
        }
    }

    /** An outage of a broker group that has lasted longer than a failover, about five seconds. */
    public enum Outage {
        /** No outage is known. Older servers report none, and neither does a broker that reaches no name server. */
        NONE,
        /** Some replica is running, but the broker group has no leader. */
        NO_LEADER,
        /** No replica sends heartbeats to the name server. */
        UNRESPONSIVE
    }

    /**
     * One replica of a broker group.
     *
     * @param clientAddress the {@code host:port} that clients connect to
     * @param adminAddress the {@code host:port} for operators, or empty if the replica did not report one
     * @param connected whether the replica is connected to the server that responded
     */
    public record Replica(int replicaId, String clientAddress, String adminAddress, boolean connected) {}

    private static Outage outageOf(GroupOutage outage) {
        return switch (outage) {
            case GROUP_OUTAGE_NO_LEADER -> Outage.NO_LEADER;
            case GROUP_OUTAGE_UNRESPONSIVE -> Outage.UNRESPONSIVE;
            case GROUP_OUTAGE_NONE, UNRECOGNIZED -> Outage.NONE;
        };
    }

    static ClusterDescription of(DescribeClusterResponse response) {
        return new ClusterDescription(
                response.getGroupsList().stream()
                        .map(ClusterDescription::groupOf)
                        .toList(),
                response.getRefusedList().stream()
                        .map(rejected -> new Refused(
                                rejected.getGroupName(),
                                rejected.getReplicaId(),
                                rejected.getClientAddress(),
                                rejected.getReason()))
                        .toList(),
                response.getAbsentGroupsList().stream()
                        .map(ClusterDescription::groupOf)
                        .toList());
    }

    private static Group groupOf(GroupView group) {
        return new Group(
                group.getName(),
                HexFormat.of().formatHex(group.getGroupUuid().toByteArray()),
                group.getTerm(),
                group.getLeaderId() == 0 ? Optional.empty() : Optional.of(group.getLeaderId()),
                group.getReplicasList().stream()
                        .map(replica -> new Replica(
                                replica.getReplicaId(),
                                replica.getClientAddress(),
                                replica.getAdminAddress(),
                                replica.getConnected()))
                        .toList(),
                group.getLeaving(),
                outageOf(group.getOutage()));
    }
}
