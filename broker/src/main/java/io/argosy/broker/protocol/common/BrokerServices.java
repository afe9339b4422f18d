package io.argosy.broker.protocol.common;

import io.argosy.broker.api.BatchReader;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.FollowerPullApi;
import io.argosy.broker.api.MessagingApi;
import io.argosy.broker.api.ReadReplicaApi;
import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.raft.ReplicaId;
import io.argosy.server.listener.ClientLimits;
import io.argosy.server.session.ClientSettingsPolicy;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.route.RouteSource;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The parts of the broker that a client protocol may use, on any replica and any thread.
 *
 * @param group the name of the broker group
 * @param groupSettings returns the retry policy of a consumer group, given its full name
 * @param limits the limits on connections and memory, which all protocols share
 * @param peerAddressLookup resolves the peer port addresses of the other replicas
 * @param prover authenticates to the other replicas with the cluster secret
 */
public record BrokerServices(
        String group,
        ReplicaId self,
        MessagingApi api,
        BatchReader batchReader,
        ClusterMetadataApi metadata,
        ReadReplicaApi readReplicas,
        FollowerPullApi followerPulls,
        TopicCatalog topics,
        FeatureLevel features,
        ProtocolMetrics metrics,
        LeadershipView leadership,
        RouteSource routes,
        ClientRegistry clients,
        ClientAuthorizer authorizer,
        Supplier<Namespaces> namespaces,
        UserQuotaRegistry quotas,
        Function<String, ClientSettingsPolicy> groupSettings,
        Function<ReplicaId, Optional<InetSocketAddress>> peerAddressLookup,
        PeerProver prover,
        ClientLimits limits,
        MonotonicScheduler timers,
        InstantSource clock) {

    /**
     * Returns how many bytes of one user's requests may wait for a rate quota: an eighth of the request memory, up to
     * 16 MiB. The limit keeps a throttled user from taking the request memory of other users.
     */
    public long throttledBytesMax() {
        return Math.min(16L << 20, limits.requestBudget().capacityBytes() / 8);
    }
}
