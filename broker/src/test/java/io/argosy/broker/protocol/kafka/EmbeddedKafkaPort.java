package io.argosy.broker.protocol.kafka;

import io.argosy.broker.AccessSettings;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ClusterMetadataApi.Cluster;
import io.argosy.broker.api.ClusterMetadataApi.Description;
import io.argosy.broker.api.ClusterMetadataApi.Leader;
import io.argosy.broker.api.ClusterMetadataApi.TopicQuery;
import io.argosy.broker.api.LocalPartitions;
import io.argosy.broker.api.ReadReplicaApi;
import io.argosy.broker.leader.LeaderWiring;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.quota.QuotaMeter;
import io.argosy.broker.leader.quota.UserQuotaRegistry;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.metrics.BrokerMetrics;
import io.argosy.server.listener.ClientConnection;
import io.argosy.server.listener.ClientLimits;
import io.argosy.wire.auth.ClusterSecret;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** The production connection and request handlers without sockets or threads, for the simulator. */
public final class EmbeddedKafkaPort {
    static final FetchHandler.Routing LEADER_ONLY = new FetchHandler.Routing(
            new ReadReplicaApi() {
                @Override
                public boolean admitFollowerRead(long term) {
                    return false;
                }

                @Override
                public boolean isStaleFollower() {
                    return false;
                }

                @Override
                public Redirector newRedirector() {
                    return (queue, offset, zone, prefersFollowers) -> Optional.empty();
                }
            },
            false);

    private final ClientLimits limits = ClientLimits.of(64 << 20, 64 << 20, Integer.MAX_VALUE);
    private final KafkaProtocol protocol;

    public EmbeddedKafkaPort(LeaderWiring leader, Executor workers, MonotonicScheduler timers) {
        var handlers = KafkaHandlerWiring.handlers(
                leader.api(),
                new NoMetadata(),
                LEADER_ONLY,
                leader.leadership(),
                timers,
                workers,
                (call, resource, name) -> 0);
        protocol = new KafkaProtocol(
                handlers,
                Optional::empty,
                noUsers(),
                workers,
                timers,
                Duration.ofDays(1),
                new BrokerMetrics(new CompositeMeterRegistry(), timers::nanoTime));
    }

    static KafkaProtocol.Users noUsers() {
        return new KafkaProtocol.Users(
                AccessSettings.authorizer(ClusterSecret.of(new byte[32]), InstantSource.fixed(Instant.EPOCH), () -> 0),
                new UserQuotaRegistry((user, quota) -> new QuotaMeter.Counts(() -> {}, () -> {}), () -> 0),
                new ClientRegistry(
                        1,
                        () -> 0,
                        new LeaderMemoryBudget(1 << 20).accountFor(LeaderMemoryBudget.Category.SUBSCRIPTIONS),
                        Optional::empty));
    }

    /** Returns a new connection, which makes progress only while its caller runs its pending tasks. */
    public EmbeddedChannel connect() {
        ClientConnection client = ClientConnection.forForwardedClient(limits, "client:1");
        EmbeddedChannel channel = new EmbeddedChannel(protocol.handler(client, Optional.empty()));
        channel.config().setAllocator(new UnpooledByteBufAllocator(false, true));
        var _ = channel.closeFuture().addListener(closed -> client.close());
        return channel;
    }

    /** Simulated clients choose a replica themselves, and identify topics by name. */
    static class NoMetadata implements ClusterMetadataApi {
        @Override
        public CompletableFuture<Cluster> describeCluster() {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<Description> describeTopics(Caller caller, TopicQuery query, Executor executor) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<?> synchronizeTopics() {
            throw new UnsupportedOperationException();
        }

        @Override
        public Optional<Leader> leader() {
            return Optional.empty();
        }

        @Override
        public LocalPartitions localPartitions(String topic) {
            return LocalPartitions.ALL;
        }

        @Override
        public Optional<String> topicName(UUID uuid) {
            return Optional.empty();
        }

        @Override
        public Optional<BrokerError> ensurePinned(Caller caller, String topic) {
            return Optional.empty();
        }
    }
}
