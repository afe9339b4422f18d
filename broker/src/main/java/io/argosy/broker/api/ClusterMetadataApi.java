package io.argosy.broker.api;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Describes the cluster to clients that connect to the leader themselves, and that identify a queue only by its topic and
 * number. Every replica serves it, on any thread, without blocking.
 */
public interface ClusterMetadataApi {
    /** Describes the replicas. Waits briefly for a leader, and completes without one if there is none. Never fails. */
    CompletableFuture<Cluster> describeCluster();

    /**
     * Like {@link #describeCluster}, and also describes topics. A topic is reported as {@code TOPIC_NOT_FOUND} only if this
     * replica has applied all topic changes that were committed before the call, and otherwise as {@code HA_NOT_AVAILABLE}.
     *
     * @param executor runs the steps whose cost grows with the number of topics, and completes the future
     */
    CompletableFuture<Description> describeTopics(Caller caller, TopicQuery query, Executor executor);

    /** Returns the leader as this replica knows it; empty during an election. */
    Optional<Leader> leader();

    /** Returns the topic's unique ID, which changes if the topic is re-created. Checks no permission. */
    Optional<UUID> topicUuid(String topic);

    /** Returns the broker group's UUID, with the topic's ID as its last four bytes. */
    static UUID topicUuid(UUID group, int topicId) {
        return new UUID(
                group.getMostSignificantBits(), (group.getLeastSignificantBits() & (-1L << Integer.SIZE)) | topicId);
    }

    /** Returns the name of the topic with this unique ID; empty if it is unknown or deleted. Checks no permission. */
    Optional<String> topicName(UUID uuid);

    /**
     * Pins the topic to this broker group, so that a queue number keeps identifying the same queue. Call it before each
     * write, read and offset commit. The request need not wait: the pin is proposed before this method returns, and
     * a later call retries a pin that failed. For a pinned topic, this is one lookup.
     *
     * <p>It does nothing on a follower, for an unknown topic, or for a caller without a permission on the topic, because
     * the request itself reports those.
     *
     * @return the error for the request: {@code ILLEGAL_TOPIC} if other broker groups also host the topic, or
     *     {@code UNSUPPORTED} if the feature level is too low
     */
    Optional<BrokerError> ensurePinned(Caller caller, String topic);

    /** A replica. Its ID is unique in the cluster and never negative. */
    record Node(int id, String host, int port) {}

    /** @param epoch the Raft term */
    record Leader(Node node, int epoch) {}

    /** @param liveNodes never empty; all replicas if it is unknown which of them are live */
    record Cluster(Optional<Leader> leader, List<Node> liveNodes, List<Node> offlineNodes) {}

    /**
     * @param all whether to list all topics that the caller can use, instead of the named ones
     * @param autoCreate whether to create each named topic that the caller's first message would create
     */
    record TopicQuery(boolean all, List<String> names, List<UUID> uuids, boolean autoCreate) {}

    /** With an error, a topic has no queues, and only the name or ID that the query gave. */
    record Topic(Optional<String> name, Optional<UUID> uuid, int queueCount, Optional<BrokerError> error) {}

    /** @param topics one for each distinct name of the query, then one for each distinct ID */
    record Description(Cluster cluster, List<Topic> topics) {}
}
