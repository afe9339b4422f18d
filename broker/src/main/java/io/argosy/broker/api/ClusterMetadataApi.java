package io.argosy.broker.api;

import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Describes the cluster to clients that connect to the leader themselves, and that identify a partition only by its topic and
 * number. Every replica serves it, on any thread, without blocking.
 */
public interface ClusterMetadataApi {
    /** Describes the replicas. Waits briefly for a leader, and completes without one if there is none. Never fails. */
    CompletableFuture<Cluster> describeCluster();

    /**
     * Like {@link #describeCluster}, and also describes topics. A topic is reported as {@code TOPIC_NOT_FOUND} only if this
     * replica has applied all topic changes that were committed before the call and all other broker groups have
     * responded, and otherwise as {@code HA_NOT_AVAILABLE}.
     *
     * @param executor runs the steps whose cost grows with the number of topics, and completes the future
     */
    CompletableFuture<Description> describeTopics(Caller caller, TopicQuery query, Executor executor);

    /**
     * Completes when this replica has applied all topic changes that were committed before the call, or after a brief wait
     * for a leader. Never fails.
     */
    CompletableFuture<?> synchronizeTopics();

    /** Returns the leader as this replica knows it; empty during an election. */
    Optional<Leader> leader();

    /** Returns the unique ID of a topic without a partition map: the broker group's UUID, with the topic's ID as its last four bytes. */
    static UUID topicUuid(UUID group, int topicId) {
        return new UUID(
                group.getMostSignificantBits(), (group.getLeastSignificantBits() & (-1L << Integer.SIZE)) | topicId);
    }

    /** Returns the name of the topic with this unique ID; empty if it is unknown or deleted. Checks no permission. */
    Optional<String> topicName(UUID uuid);

    /** Returns the topic's partitions in this broker group. Checks no permission. */
    LocalPartitions localPartitions(String topic);

    /** Like {@link #localPartitions}, for a request that does not pin. Has none while a topic's numbering is unknown. */
    default LocalPartitions partitionsForLookups(String topic) {
        return localPartitions(topic);
    }

    /**
     * Pins the topic to this broker group, so that a queue number keeps identifying the same queue. Call it before each
     * write, read and offset commit. In a cluster of one broker group, the request need not wait: the pin is proposed
     * before this method returns, and a later call retries a pin that failed. Otherwise only {@link #prepareTopics} pins.
     *
     * <p>It does nothing on a follower, or for a caller without a permission on the topic, because
     * the request itself reports those.
     *
     * @return the error for the request: {@code ILLEGAL_TOPIC} if the topic's copies cannot become partitions,
     *     {@code UNSUPPORTED} if the feature level is too low, and otherwise a retriable error
     */
    Optional<BrokerError> ensurePinned(Caller caller, String topic);

    /**
     * In a cluster of several broker groups, finds the hosts of the topics, pins the topics that only this broker group
     * has, and gives spread topics their map. The future never fails, and is already complete if there is nothing to do.
     */
    default CompletableFuture<?> prepareTopics(Caller caller, Supplier<Stream<String>> topics, Executor executor) {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Like {@link #prepareTopics}, for the offset lookup of a consumer, whose offsets must refer to the same queues when it
     * fetches. It also pins topics of other broker groups, and needs the permission to read.
     */
    default CompletableFuture<?> pinForConsumer(Caller caller, Supplier<Stream<String>> topics, Executor executor) {
        return CompletableFuture.completedFuture(null);
    }

    /** Returns whether {@link #pinForConsumer} has not pinned the topic yet, so that the consumer must retry its lookup. */
    default boolean awaitsPinForConsumer(Caller caller, String topic) {
        return false;
    }

    /** Brings {@link #partitionsForLookups} up to date for these topics. Changes nothing; otherwise like {@link #prepareTopics}. */
    default CompletableFuture<?> prepareLookups(Caller caller, Supplier<Stream<String>> topics, Executor executor) {
        return CompletableFuture.completedFuture(null);
    }

    /** Like {@link #prepareLookups}, but also in the other broker groups that host the topics. */
    default CompletableFuture<?> prepareLookupsInAllHosts(
            Caller caller, Supplier<Stream<String>> topics, Executor executor) {
        return CompletableFuture.completedFuture(null);
    }

    /** A replica. Its ID is unique in the cluster and never negative. Its zone is empty if it has none. */
    record Node(int id, String host, int port, String zone) {}

    /** @param epoch the Raft term */
    record Leader(Node node, int epoch) {}

    /**
     * The replicas of one broker group.
     *
     * @param liveNodes all replicas if it is unknown which of them are live; none if another broker group is unresponsive
     */
    record Replicas(String brokerGroup, Optional<Leader> leader, List<Node> liveNodes, List<Node> offlineNodes) {
        public List<Integer> nodeIds() {
            var nodes = Stream.concat(liveNodes.stream(), offlineNodes.stream());
            return nodes.map(Node::id).sorted().toList();
        }

        /** Lists the leader first, because Kafka's tools call the first replica the preferred leader. */
        public List<Integer> nodeIdsFromLeader() {
            int leaderId = leader.map(known -> known.node().id()).orElse(-1);
            return nodeIds().stream()
                    .sorted(Comparator.comparing(id -> id != leaderId))
                    .toList();
        }
    }

    /**
     * @param id empty for a cluster that was created below feature level 22
     * @param coordinator the replica that coordinates all consumer groups
     * @param routes the same broker groups as they describe themselves, which can be newer than the routes of the name servers
     */
    record Cluster(
            Optional<UUID> id,
            Replicas own,
            List<Replicas> others,
            Optional<Node> coordinator,
            List<BrokerGroup> routes) {

        /** Returns the leader of this broker group. */
        public Optional<Leader> leader() {
            return own.leader;
        }

        /** Returns the live replicas of this broker group; never empty. */
        public List<Node> liveNodes() {
            return own.liveNodes;
        }

        public List<Node> offlineNodes() {
            return own.offlineNodes;
        }

        public List<Node> liveNodesOfAllBrokerGroups() {
            return Stream.concat(Stream.of(own), others.stream())
                    .flatMap(group -> group.liveNodes.stream())
                    .toList();
        }
    }

    /**
     * @param all whether to list all topics that the caller can use, instead of the named ones
     * @param autoCreate whether to create each named topic that the caller's first message would create
     */
    record TopicQuery(boolean all, List<String> names, List<UUID> uuids, boolean autoCreate) {}

    /**
     * With an error, a topic has no partitions, and only the name or ID that the query gave.
     *
     * @param hosts the broker group of each partition. It has no replicas if it is unknown, or lacks the partition
     * @param map can be provisional, or have further partitions, which clients must not see yet
     */
    record Topic(
            Optional<String> name,
            Optional<UUID> uuid,
            List<Replicas> hosts,
            Optional<PartitionMap> map,
            Optional<BrokerError> error) {

        public int queueCount() {
            return hosts.size();
        }

        public boolean hasPartition(int partition) {
            return partition >= 0 && partition < hosts.size();
        }

        /** Returns the queue that an existing partition has in its broker group. */
        public int queueIdOf(int partition) {
            return map.map(known ->
                            known.queueOf(known.groupOf(partition), partition).orElseThrow())
                    .orElse(partition);
        }
    }

    /** @param topics one for each distinct name of the query, then one for each distinct ID */
    record Description(Cluster cluster, List<Topic> topics) {}
}
