package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.ClusterMetadataApi.Leader;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Names the leader in a response with {@link KafkaError#NOT_LEADER_OR_FOLLOWER}. */
record CurrentLeader(int leaderId, int leaderEpoch) {
    static final CurrentLeader UNKNOWN = new CurrentLeader(-1, -1);

    static @Nullable CurrentLeader of(Optional<Leader> leader) {
        return leader.map(known -> new CurrentLeader(known.node().id(), known.epoch()))
                .orElse(null);
    }
}
