package io.argosy.broker.protocol.registration;

import static io.argosy.broker.BrokerFixtures.topicView;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.argosy.broker.state.directory.BrokerGroupDirectory;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.namesrv.registration.RegistrationService;
import io.argosy.namesrv.route.BrokerGroupRoute;
import io.argosy.namesrv.route.RouteTable;
import io.argosy.proto.v1.EncryptionInfo;
import io.argosy.proto.v1.GroupRetries;
import io.argosy.proto.v1.RegistrationAck;
import io.argosy.proto.v1.RegistrationGrpc;
import io.argosy.proto.v1.RegistrationUpdate;
import io.argosy.proto.v1.ReplicaAddress;
import io.argosy.proto.v1.SeparateNamespaces;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerAuthenticator;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NameServerRegistrarTest {

    private static final ClusterSecret SECRET =
            ClusterSecret.of("a secret of the cluster".getBytes(StandardCharsets.UTF_8));
    private static final int BYTES_MAX = 64 << 20;
    private static final UUID GROUP = new UUID(1, 2);

    @TempDir
    Path directory;

    private final List<AutoCloseable> resourcesToClose = new ArrayList<>();
    private final FakeTopics topics = new FakeTopics();
    private final AtomicReference<List<GroupRetries>> groupRetryPolicies = new AtomicReference<>(List.of());
    private final AtomicReference<Optional<ReportedRaftState>> raftState = new AtomicReference<>(
            Optional.of(new ReportedRaftState("g1", GROUP, 0, 3, 1, ByteString.EMPTY, BrokerGroupDirectory.EMPTY)));
    private Duration heartbeatInterval = Duration.ofMillis(50);

    @AfterEach
    void stop() throws Exception {
        for (int i = resourcesToClose.size() - 1; i >= 0; i--) {
            resourcesToClose.get(i).close();
        }
    }

    @Test
    void everyNameServerLearnsTheTopicsAndTheLeader() throws Exception {
        topics.create("orders");
        NameServer first = nameServer(0);
        NameServer second = nameServer(0);

        registrar(first.address(), second.address());

        for (NameServer server : List.of(first, second)) {
            await().untilAsserted(() ->
                    assertThat(server.table().queuesPerBrokerGroup("orders")).hasSize(1));
            assertThat(registeredBrokerGroup(server).leader()).contains(1);
            assertThat(registeredBrokerGroup(server).autoCreate().getQueueCount())
                    .isEqualTo(8);
        }
    }

    @Test
    void topicAndLeaderChangesAreReportedImmediately() throws Exception {
        NameServer server = nameServer(0);
        NameServerRegistrar registrar = registrar(server.address());
        await().until(() -> server.table().groups().size() == 1);

        topics.create("orders");
        topics.create("bills");
        topics.delete("orders");
        await().untilAsserted(() -> {
            assertThat(server.table().queuesPerBrokerGroup("bills")).hasSize(1);
            assertThat(server.table().queuesPerBrokerGroup("orders")).isEmpty();
        });
        raftState.set(
                Optional.of(new ReportedRaftState("g1", GROUP, 0, 4, 0, ByteString.EMPTY, BrokerGroupDirectory.EMPTY)));
        registrar.onRaftStateChanged();

        await().untilAsserted(
                        () -> assertThat(registeredBrokerGroup(server).term()).isEqualTo(4));
        assertThat(registeredBrokerGroup(server).leader()).isEmpty();
    }

    @Test
    void taskThatWaitsForANewTopicRunsOnlyAfterEveryNameServerKnowsIt() throws Exception {
        List<NameServer> servers = List.of(nameServer(0), nameServer(0));
        NameServerRegistrar registrar =
                registrar(servers.get(0).address(), servers.get(1).address());
        await().until(() -> servers.stream()
                .allMatch(server -> registrar.isAcceptedBy(server.address().toString())));

        for (int i = 0; i < 20; i++) {
            String topic = "orders-" + i;
            CompletableFuture<Boolean> known = new CompletableFuture<>();
            Runnable check = () -> known.complete(servers.stream()
                    .noneMatch(
                            server -> server.table().queuesPerBrokerGroup(topic).isEmpty()));
            if (i % 2 == 0) {
                // A follower can be asked to wait before it has applied the creation.
                registrar.whenRegistered(topic, 8, check);
                topics.create(topic);
            } else {
                topics.create(topic);
                registrar.whenTopicsRegistered(check);
            }

            assertThat(known.get(60, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void unresponsiveNameServerDelaysOnlyTheFirstTopicChange() throws Exception {
        heartbeatInterval = Duration.ofHours(1);
        NameServer server = nameServer(0);
        NameServerRegistrar registrar = registrar(server.address());
        await().until(() -> registrar.isAcceptedBy(server.address().toString()));
        BlockingQueue<String> completed = new LinkedBlockingQueue<>();

        // The name server needs this lock to respond.
        synchronized (server.table()) {
            topics.create("first");
            registrar.whenTopicsRegistered(() -> completed.add("first"));
            assertThat(completed.take()).isEqualTo("first");

            topics.create("second");
            registrar.whenRegistered("never-created", 1, () -> completed.add("timeout"));
            registrar.whenTopicsRegistered(() -> completed.add("second"));
            assertThat(completed.take()).isEqualTo("second");
        }
    }

    @Test
    void consumerGroupSettingsAreReportedOnChange() throws Exception {
        NameServer server = nameServer(0);
        registrar(server.address());
        await().until(() -> server.table().groups().size() == 1);

        GroupRetries own = GroupRetries.newBuilder()
                .setGroup("billing")
                .setAttempts(3)
                .addDelaysMillis(100)
                .build();
        groupRetryPolicies.set(List.of(own));

        await().untilAsserted(
                        () -> assertThat(server.table().retryPolicy("billing")).contains(own));
        assertThat(server.table().retryPolicy("stock")).isEmpty();
    }

    @Test
    void restartedNameServerGetsTheFullState() throws Exception {
        topics.create("orders");
        NameServer before = nameServer(0);
        registrar(before.address());
        await().until(() -> !before.table().queuesPerBrokerGroup("orders").isEmpty());

        before.close();
        topics.create("bills");
        NameServer after = nameServer(before.address().port());

        await().untilAsserted(() ->
                assertThat(after.table().queuesPerBrokerGroup("orders")).hasSize(1));
        assertThat(after.table().queuesPerBrokerGroup("bills")).hasSize(1);
    }

    @Test
    void nothingIsRegisteredBeforeBootstrap() throws Exception {
        raftState.set(Optional.empty());
        NameServer server = nameServer(0);
        NameServerRegistrar registrar = registrar(server.address());

        raftState.set(
                Optional.of(new ReportedRaftState("g1", GROUP, 0, 1, 0, ByteString.EMPTY, BrokerGroupDirectory.EMPTY)));
        registrar.onRaftStateChanged();

        await().until(() -> server.table().groups().size() == 1);
        assertThat(server.updates().get(0).hasFull()).isTrue();
    }

    @Test
    void replicaThatIsRemovedFromItsGroupIsUnregistered() throws Exception {
        NameServer server = nameServer(0);
        registrar(server.address());
        await().until(() -> server.table().groups().size() == 1);

        raftState.set(Optional.empty());

        await().until(() ->
                registeredBrokerGroup(server).replicas().stream().noneMatch(replica -> replica.connected()));
    }

    @Test
    void heartbeatsStaySmallWithFiftyThousandTopics() throws Exception {
        for (int i = 0; i < 50_000; i++) {
            topics.create("topic-with-a-rather-long-name-" + i);
        }
        NameServer server = nameServer(0);
        registrar(server.address());
        await().until(() -> server.updates().stream()
                        .filter(RegistrationUpdate::hasHeartbeat)
                        .count()
                >= 3);

        List<RegistrationUpdate> updates = List.copyOf(server.updates());
        assertThat(updates.get(0).getFull().getTopicsCount()).isEqualTo(50_000);
        assertThat(updates.subList(1, updates.size()))
                .allSatisfy(update -> assertThat(update.getSerializedSize()).isLessThan(100));
    }

    @Test
    void topicsThatChangeDuringRegistrationAreNotLost() throws Exception {
        NameServer server = nameServer(0);
        registrar(server.address());

        for (int i = 0; i < 10_000; i++) {
            topics.create("t" + i);
        }

        await().untilAsserted(() -> {
            assertThat(registeredBrokerGroup(server).topicCount()).isEqualTo(10_000);
            assertThat(registeredBrokerGroup(server).topicsVersion()).isEqualTo(10_000);
        });
    }

    @Test
    void burstOfTopicChangesIsRegisteredWithoutWaitingForAHeartbeat() throws Exception {
        heartbeatInterval = Duration.ofHours(1);
        NameServer server = nameServer(0);
        NameServerRegistrar registrar = registrar(server.address());
        await().until(() -> registrar.isAcceptedBy(server.address().toString()));

        for (int i = 0; i < 1000; i++) {
            topics.create("t" + i);
        }

        await().until(() -> registeredBrokerGroup(server).topicCount() == 1000);
    }

    /** The other claimant connects first, and registers immediately. */
    @Test
    void restartedNameServerAssignsAGroupNameToItsPreviousOwner() throws Exception {
        NameServer before = nameServer(0);
        NameServerRegistrar owner = registrar(before.address());
        await().until(() -> owner.isAcceptedBy(before.address().toString()));
        ReportedRaftState other =
                new ReportedRaftState("g1", new UUID(9, 9), 0, 1, 1, ByteString.EMPTY, BrokerGroupDirectory.EMPTY);
        NameServerRegistrar stranger = registrar(() -> Optional.of(other), 10_999, "stranger", before.address());
        await().until(() -> stranger.startupRejectionReason().isPresent());
        owner.close();
        before.close();

        NameServer after = nameServer(before.address().port(), OptionalLong.of(0));
        await().until(() -> stranger.nameServers().get(0).detail().contains("has just started"));
        NameServerRegistrar again = registrar(after.address());

        await().until(() -> again.isAcceptedBy(after.address().toString()));
        assertThat(registeredBrokerGroup(after).groupUuid()).isEqualTo(GROUP);
    }

    private static BrokerGroupRoute registeredBrokerGroup(NameServer server) {
        assertThat(server.table().groups()).hasSize(1);
        return server.table().groups().get(0);
    }

    private NameServerRegistrar registrar(HostPort... nameServers) {
        return registrar(raftState::get, 10911, "broker-1", nameServers);
    }

    private NameServerRegistrar registrar(
            Supplier<Optional<ReportedRaftState>> who, int clientPort, String dataDir, HostPort... nameServers) {
        NameServerRegistrar registrar = new NameServerRegistrar(
                new RegistrarConfig(1, 4711, TopicCatalog.AutoCreate.DEFAULT, List.of(nameServers), heartbeatInterval),
                () -> List.of(ReplicaAddress.newBuilder()
                        .setReplicaId(1)
                        .setClientHost("127.0.0.1")
                        .setClientPort(clientPort)
                        .build()),
                topics,
                SeparateNamespaces::getDefaultInstance,
                groupRetryPolicies::get,
                who,
                new GroupNameTenureTracker(dataDir(dataDir), System::nanoTime, InstantSource.system()),
                new PeerProver(SECRET, "g1/1", new SecureRandom(), Duration.ofSeconds(60)));
        resourcesToClose.add(registrar);
        registrar.start();
        return registrar;
    }

    private Path dataDir(String name) {
        try {
            return Files.createDirectories(directory.resolve(name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private NameServer nameServer(int port) throws Exception {
        return nameServer(port, OptionalLong.empty());
    }

    private NameServer nameServer(int port, OptionalLong startNanos) throws Exception {
        RouteTable table = new RouteTable(Duration.ofMinutes(2), startNanos);
        List<RegistrationUpdate> updates = new CopyOnWriteArrayList<>();
        NettyServerBuilder builder =
                PeerEndpoints.serverBuilder(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), BYTES_MAX);
        new PeerAuthenticator(SECRET, new SecureRandom(), System::nanoTime).enableTlsAndAuthentication(builder);
        Server server = builder.addService(new RecordingNameServer(
                        new RegistrationService(table, () -> 0, EncryptionInfo::getDefaultInstance), updates))
                .build()
                .start();
        NameServer nameServer = new NameServer(server, new HostPort("127.0.0.1", server.getPort()), table, updates);
        resourcesToClose.add(nameServer);
        return nameServer;
    }

    private record NameServer(Server server, HostPort address, RouteTable table, List<RegistrationUpdate> updates)
            implements AutoCloseable {
        @Override
        public void close() {
            server.shutdownNow();
            await().until(server::isTerminated);
        }
    }

    /** A name server that remembers what it was told. */
    private static final class RecordingNameServer extends RegistrationGrpc.RegistrationImplBase {
        private final RegistrationService service;
        private final List<RegistrationUpdate> updates;

        RecordingNameServer(RegistrationService service, List<RegistrationUpdate> updates) {
            this.service = service;
            this.updates = updates;
        }

        @Override
        public StreamObserver<RegistrationUpdate> register(StreamObserver<RegistrationAck> responses) {
            StreamObserver<RegistrationUpdate> inner = service.register(responses);
            return new StreamObserver<>() {
                @Override
                public void onNext(RegistrationUpdate update) {
                    updates.add(update);
                    inner.onNext(update);
                }

                @Override
                public void onError(Throwable failure) {
                    inner.onError(failure);
                }

                @Override
                public void onCompleted() {
                    inner.onCompleted();
                }
            };
        }
    }

    private static final class FakeTopics implements TopicCatalog {
        private final TreeMap<String, TopicView> topicsByName = new TreeMap<>();
        private final List<Consumer<Change>> listeners = new CopyOnWriteArrayList<>();
        private long version;

        void create(String name) {
            Change change;
            synchronized (this) {
                TopicView topic = topicView(name, topicsByName.size() + 1, 8, Duration.ofDays(3));
                topicsByName.put(name, topic);
                change = new Change.Created(topic, ++version);
            }
            listeners.forEach(listener -> listener.accept(change));
        }

        void delete(String name) {
            Change change;
            synchronized (this) {
                topicsByName.remove(name);
                change = new Change.Deleted(name, ++version);
            }
            listeners.forEach(listener -> listener.accept(change));
        }

        @Override
        public synchronized Optional<TopicView> topic(String name) {
            return Optional.ofNullable(topicsByName.get(name));
        }

        @Override
        public synchronized Optional<TopicView> topic(int topicId) {
            return topicsByName.values().stream()
                    .filter(topic -> topic.topicId() == topicId)
                    .findFirst();
        }

        @Override
        public synchronized List<TopicView> all() {
            return List.copyOf(topicsByName.values());
        }

        @Override
        public synchronized long version() {
            return version;
        }

        @Override
        public void onChange(Consumer<Change> listener) {
            listeners.add(listener);
        }
    }
}
