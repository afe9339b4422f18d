package io.argosy.broker.leader.cluster;

import io.argosy.broker.api.BrokerError;
import io.argosy.raft.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The leader's part in describing the cluster. The leader is this replica, or another one behind its admin port. */
public interface MetadataLeader {
    /** Confirms the leadership with a quorum. The future fails if the replica is unreachable or does not lead. */
    CompletableFuture<Confirmation> confirm();

    /**
     * Creates the topics that the user's first message would create.
     *
     * @return a future of the rejections by topic. A topic without a rejection can still be missing, after a failover
     */
    CompletableFuture<Map<String, BrokerError>> autoCreate(String user, List<String> topics);

    /** @param topicsVersion includes every topic change that was committed before the request */
    record Confirmation(ReplicaId leader, long term, long topicsVersion, List<Integer> offlineReplicaIds) {}
}
