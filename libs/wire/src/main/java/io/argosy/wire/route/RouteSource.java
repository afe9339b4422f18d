package io.argosy.wire.route;

import io.argosy.proto.v1.GroupOutage;
import io.argosy.proto.v1.PartitionMapInfo;
import io.argosy.proto.v1.QueueList;
import io.argosy.proto.v1.TopicRoute;
import io.argosy.proto.v2.MessageType;
import io.argosy.proto.v2.Permission;
import io.argosy.wire.name.HostPortFormat;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Provides the data from which topic routes are built: the broker groups, and the queues that each topic has in each
 * group. Any thread can call its methods.
 */
public interface RouteSource {

    /** Returns all known broker groups, sorted by name. */
    List<BrokerGroup> allBrokerGroups();

    /** Returns the broker groups that a directory lists as members of the cluster, whether or not they have a route. */
    default List<String> memberNames() {
        return List.of();
    }

    /**
     * Returns the broker groups that are available, or all known groups if none is available. Filtering is needed
     * because a group that is down stays known for up to a day.
     */
    default List<BrokerGroup> availableGroups() {
        List<BrokerGroup> all = allBrokerGroups();
        List<BrokerGroup> answering =
                all.stream().filter(BrokerGroup::available).toList();
        return answering.isEmpty() ? all : answering;
    }

    /** On a broker, returns only the broker's own broker group. On a name server, returns all broker groups. */
    default List<BrokerGroup> localBrokerGroups() {
        return allBrokerGroups();
    }

    /** On a broker, returns all broker groups except the broker's own. On a name server, returns an empty list. */
    default List<BrokerGroup> remoteBrokerGroups() {
        return List.of();
    }

    /**
     * Returns whether this server's broker group is being drained, which means that new messages should go to other
     * groups. Always false on a name server. Called for each send request.
     */
    default boolean isDraining() {
        return false;
    }

    /**
     * Returns the newest version of Argosy's own message batch format that the given broker group accepts, or 0 if this
     * server is not a replica of that group.
     */
    default int newestAcceptedBatchVersion(String group) {
        return 0;
    }

    /** Returns the outage of the broker group that a name server has observed. */
    default GroupOutage outageOf(String group) {
        return GroupOutage.GROUP_OUTAGE_NONE;
    }

    /** Returns the preferred broker group, unless it has an outage and another one is available. */
    default BrokerGroup avoidOutage(BrokerGroup preferred) {
        if (outageOf(preferred.name()) == GroupOutage.GROUP_OUTAGE_NONE) {
            return preferred;
        }
        return allBrokerGroups().stream()
                .filter(group -> group.available() && outageOf(group.name()) == GroupOutage.GROUP_OUTAGE_NONE)
                .findFirst()
                .orElse(preferred);
    }

    /** Returns the topic's queues in each broker group, sorted by group name. Empty for an unknown topic. */
    List<TopicQueues> queuesPerBrokerGroup(String topic);

    /** On a broker, returns at least the highest number of broker names that a topic has stored. */
    default int highestBrokerNameCount() {
        return 0;
    }

    /** Returns whether the topic is a FIFO topic in any broker group. Called for each remoting send request. */
    default boolean isFifo(String topic) {
        for (TopicQueues place : queuesPerBrokerGroup(topic)) {
            if (place.isFifo()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Runs the callback once the topic's route ({@link #queuesPerBrokerGroup}) is up to date, which is normally immediately. If this
     * server has just started, or does not know the topic but other servers may, the callback runs later on another thread.
     */
    default void runWhenRouteIsFresh(String topic, Runnable callback) {
        callback.run();
    }

    /**
     * Returns the replicas whose registration the name server rejected, because another broker group already uses their
     * group name or another process their replica ID.
     */
    default List<RejectedReplica> rejectedReplicas() {
        return List.of();
    }

    /**
     * A replica whose registration the name server rejected.
     *
     * @param reason the cause of the rejection and its remedy
     */
    record RejectedReplica(String groupName, UUID groupUuid, Replica replica, String reason) {}

    /**
     * The routing state of a broker group.
     *
     * @param groupUuid the group's UUID, or empty before the group is created
     * @param leader the leader's replica ID, or empty if no leader is known
     * @param replicas the replicas in ascending ID order, which is part of the route and must be the same on all
     *     servers
     * @param autoCreatedTopicQueueCount the queue count of auto-created topics, or empty if auto-creation is off
     * @param draining whether the group is being drained, so that new messages and topics go to other groups
     * @param available whether the group is available: it accepts messages now, or will after an election
     */
    record BrokerGroup(
            String name,
            Optional<UUID> groupUuid,
            long term,
            Optional<Integer> leader,
            List<Replica> replicas,
            Optional<Integer> autoCreatedTopicQueueCount,
            boolean draining,
            boolean available) {
        /**
         * The order of preference for new topics: available groups first, and among them the groups that are not being
         * drained.
         */
        public static final Comparator<BrokerGroup> PREFERRED_FIRST =
                Comparator.comparing((BrokerGroup group) -> !group.available()).thenComparing(BrokerGroup::draining);

        public BrokerGroup {
            replicas = List.copyOf(replicas);
        }

        /**
         * Creates a group that is available if it has a leader and a connected replica, or if a majority of its
         * replicas is connected.
         */
        public BrokerGroup(
                String name,
                Optional<UUID> groupUuid,
                long term,
                Optional<Integer> leader,
                List<Replica> replicas,
                Optional<Integer> autoCreateQueues,
                boolean draining) {
            this(
                    name,
                    groupUuid,
                    term,
                    leader,
                    replicas,
                    autoCreateQueues,
                    draining,
                    replicas.stream().filter(Replica::connected).count()
                            > (leader.isPresent() ? 0 : replicas.size() / 2));
        }

        /** Creates a group that is not being drained, and derives its availability from its replicas. */
        public BrokerGroup(
                String name,
                Optional<UUID> groupUuid,
                long term,
                Optional<Integer> leader,
                List<Replica> replicas,
                Optional<Integer> autoCreateQueues) {
            this(name, groupUuid, term, leader, replicas, autoCreateQueues, false);
        }

        /** Returns whether the group has several replicas and they all advertise one address, that of a load balancer. */
        public boolean replicasShareOneAddress() {
            return replicas.size() > 1
                    && replicas.stream().map(Replica::clientAddress).distinct().count() == 1;
        }

        public BrokerGroup asAvailable() {
            return new BrokerGroup(name, groupUuid, term, leader, replicas, autoCreatedTopicQueueCount, draining, true);
        }

        /** Returns the admin addresses of the connected replicas, the leader's first. */
        public List<String> connectedAdminAddresses() {
            return replicas.stream()
                    .filter(Replica::connected)
                    .sorted(Comparator.comparing(replica -> !leader.equals(Optional.of(replica.id()))))
                    .map(Replica::adminAddress)
                    .toList();
        }
    }

    /**
     * The addresses and state of one replica.
     *
     * @param clientHost the host at which clients reach the replica; an IPv4 literal works with every client
     * @param adminAddress the admin address as {@code host:port}
     * @param connected whether the responding server knows the replica to be running and responsive
     * @param incarnation a value that changes when the replica restarts, after which its host name may resolve to another
     *     address; 0 if unknown
     * @param supportsRemoting whether the replica is known to accept remoting clients
     * @param usesLegacyAutoCreatePlacement whether the replica is registered and runs an older version, which auto-creates topics only
     *     in the first broker group by name
     * @param placement unknown in the routes of name servers
     */
    record Replica(
            int id,
            String clientHost,
            int clientPort,
            String adminAddress,
            boolean connected,
            long incarnation,
            boolean supportsRemoting,
            boolean usesLegacyAutoCreatePlacement,
            Placement placement) {
        public Replica(
                int id,
                String host,
                int port,
                String admin,
                boolean connected,
                long process,
                boolean remoting,
                boolean legacy) {
            this(id, host, port, admin, connected, process, remoting, legacy, Placement.UNKNOWN);
        }

        public Replica(
                int id, String clientHost, int clientPort, String adminAddress, boolean connected, long process) {
            this(id, clientHost, clientPort, adminAddress, connected, process, false, false);
        }

        public Replica(int id, String clientHost, int clientPort, String adminAddress, boolean connected) {
            this(id, clientHost, clientPort, adminAddress, connected, 0);
        }

        /** Returns the address for clients as {@code host:port}. */
        public String clientAddress() {
            return HostPortFormat.format(clientHost, clientPort);
        }
    }

    record TopicQueues(
            BrokerGroup group,
            int queueCount,
            List<MessageType> acceptTypes,
            Permission permission,
            boolean compacted,
            boolean ordered,
            QueueList queueList,
            PartitionMapInfo partitionMap) {
        public TopicQueues {
            acceptTypes = List.copyOf(acceptTypes);
        }

        public TopicQueues(BrokerGroup group, int queueCount, List<MessageType> acceptTypes, Permission permission) {
            this(
                    group,
                    queueCount,
                    acceptTypes,
                    permission,
                    false,
                    false,
                    QueueList.getDefaultInstance(),
                    PartitionMapInfo.getDefaultInstance());
        }

        public TopicQueues(BrokerGroup group, int queueCount, List<MessageType> acceptTypes) {
            this(group, queueCount, acceptTypes, Permission.READ_WRITE);
        }

        public TopicQueues with(BrokerGroup otherGroup, Permission otherPermission) {
            return new TopicQueues(
                    otherGroup, queueCount, acceptTypes, otherPermission, compacted, ordered, queueList, partitionMap);
        }

        /** Returns whether the topic has a partition map with several broker groups. */
        public boolean isPart() {
            return PartitionedRoute.hasSeveralParts(partitionMap);
        }

        public boolean isPriority() {
            return acceptTypes.equals(List.of(MessageType.PRIORITY));
        }

        public boolean isReadable() {
            return permission == Permission.READ_WRITE || permission == Permission.READ;
        }

        public boolean isWritable() {
            return permission == Permission.READ_WRITE || permission == Permission.WRITE;
        }

        /** Returns under how many broker names remoting producers get these queues. */
        public int brokerNameCount() {
            return queueList.getBrokerNames() > 0
                    ? queueList.getBrokerNames()
                    : group.replicas().size();
        }

        /** Returns whether the topic accepts only FIFO messages, which are ordered by their message group key. */
        public boolean isFifo() {
            return acceptTypes.equals(List.of(MessageType.FIFO));
        }

        /** Returns whether each message group or key must always reach the same queue. */
        public boolean hasFixedQueues() {
            return compacted || acceptTypes.contains(MessageType.FIFO);
        }

        /** Returns whether these queues can accept new messages in place of a broker group being drained. */
        public boolean canReplaceDrainingGroupForSends() {
            return !group.draining && canRedirectSends() && group.available();
        }

        /**
         * Returns whether these queues are writable, and new messages for them could be sent to another broker group
         * instead. That is never true for a FIFO, compacted or ordered topic, nor for a part.
         */
        public boolean canRedirectSends() {
            return isWritable() && !hasFixedQueues() && !ordered && !isPart();
        }

        /** Converts the topic metadata that a broker of the group registered with a name server. */
        public static TopicQueues of(BrokerGroup group, TopicRoute route) {
            return new TopicQueues(
                    group,
                    route.getQueueCount(),
                    route.getAcceptMessageTypesList().stream()
                            .map(MessageType::forNumber)
                            // A newer broker may report message types that this version does not know.
                            .filter(Objects::nonNull)
                            .toList(),
                    permission(!route.getWriteOnly(), !route.getReadOnly()),
                    route.getCompacted(),
                    route.getOrdered(),
                    route.getQueueList(),
                    route.getPartitionMap());
        }

        public static Permission permission(boolean mayRead, boolean mayWrite) {
            if (mayRead) {
                return mayWrite ? Permission.READ_WRITE : Permission.READ;
            }
            return mayWrite ? Permission.WRITE : Permission.NONE;
        }
    }
}
