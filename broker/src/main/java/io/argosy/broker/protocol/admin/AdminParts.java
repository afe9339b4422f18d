package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.Leading;
import io.argosy.broker.leader.access.ClientRights;
import io.argosy.broker.leader.core.Timers;
import io.argosy.broker.leader.timer.AskedTransactions;
import io.argosy.broker.log.search.Life;
import io.argosy.broker.log.search.MessageSearch;
import io.argosy.broker.log.search.Query;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.ReloadRequest;
import io.argosy.proto.v1.ReloadResponse;
import io.argosy.raft.RaftNode;
import io.argosy.wire.auth.ClusterSecret;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * What admin commands look at and change.
 *
 * @param more adds what other parts of the broker know to the description of the replica
 * @param stops of other replicas
 * @param askedTransactions how often producers were asked about them
 * @param messages that are stored here
 * @param cluster opens the secrets of users
 */
public record AdminParts(
        String groupName,
        RaftNode node,
        ReplicatedState state,
        Leading leading,
        Consumer<DescribeReplicaResponse.Builder> more,
        StopReports stops,
        AskedTransactions askedTransactions,
        Messages messages,
        ClientRights rights,
        ClusterSecret cluster,
        Controls controls) {

    /** Parts of {@link io.argosy.raft.Member#services()}, separated by commas. */
    public static final String SERVICE_CLIENT = "client=";

    public static final String SERVICE_ADMIN = "admin=";

    /**
     * Of this process.
     *
     * @param drain for so long another replica should lead
     * @param reload waits for the disk
     */
    public record Controls(Consumer<Duration> drain, Function<ReloadRequest, ReloadResponse> reload, Timers timers) {}

    /** Waits for the disk. */
    public interface Messages {

        /** @throws IllegalArgumentException if the query goes on from a place that is none */
        MessageSearch.Page find(Query query);

        /** @param group tells of this one alone; empty for all */
        Life life(String id, String group);
    }
}
