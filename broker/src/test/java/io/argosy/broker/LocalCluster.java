package io.argosy.broker;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.ClusterReadiness.ReplicaState;
import io.argosy.broker.machine.ReplicaResources;
import io.argosy.broker.protocol.common.ClientProtocol;
import io.argosy.broker.protocol.stream.ProduceFetchService;
import io.argosy.broker.protocol.stream.ProduceLimits;
import io.argosy.client.ArgosyClient;
import io.argosy.namesrv.Namesrv;
import io.argosy.namesrv.NamesrvConfig;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.TransferLeadershipRequest;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.raft.storage.Disk;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.HostPort;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.testing.FreePort;
import io.argosy.wire.testing.LongRun;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A name server and the brokers of one group in this JVM, on free ports. */
final class LocalCluster implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(LocalCluster.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String SECRET = "0123456789abcdef0123456789abcdef";
    private static final PeerProver ADMIN = new PeerProver(
            ClusterSecret.of(SECRET.getBytes(StandardCharsets.UTF_8)), "admin", new SecureRandom(), TIMEOUT);

    final Path secretFile;
    private final Path directory;
    private final RaftConfig.ReplicationLimits limits;
    private final RaftConfig.StorageConfig storage;
    private final SortedMap<Integer, ReplicaAddresses> addresses = new TreeMap<>();
    private final SortedMap<Integer, Broker> brokers = new TreeMap<>();
    private final Map<Integer, InstantSource> wallClocks = new TreeMap<>();
    private final Map<Integer, AdminGrpc.AdminBlockingStub> admins = new ConcurrentHashMap<>();
    private final Namesrv namesrv;
    private final List<ManagedChannel> adminChannels = new ArrayList<>();
    private final List<Broker> otherGroupBrokers = new ArrayList<>();

    /** Small segments: a fresh one is written with zeros ahead, and a test has several replicas on one disk. */
    static final RaftConfig.StorageConfig SMALL_SEGMENTS =
            new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 4 << 20, 1L << 30);

    private UnaryOperator<BrokerConfig> configChange = UnaryOperator.identity();
    private InstantSource clock = InstantSource.system();
    private final AtomicLong skippedNanos = new AtomicLong();
    private LongSupplier nanoClock = () -> System.nanoTime() + skippedNanos.get();
    private List<ClientProtocol.Factory> protocols = new ArrayList<>(BrokerListenerWiring.PROTOCOLS);

    private LocalCluster(
            Path directory, int replicas, RaftConfig.ReplicationLimits limits, RaftConfig.StorageConfig storage)
            throws IOException {
        this.directory = directory;
        this.limits = limits;
        this.storage = storage;
        this.secretFile = Files.writeString(directory.resolve("cluster.secret"), SECRET + "\n");
        for (int id = 1; id <= replicas; id++) {
            addresses.put(id, freeAddresses());
        }
        this.namesrv = Namesrv.start(NamesrvConfig.forEmbeddedServer(secretFile));
    }

    /** Starts everything, creates the broker group and waits until it is ready. */
    static LocalCluster start(Path directory, int replicas) throws Exception {
        return start(directory, replicas, RaftConfig.ReplicationLimits.DEFAULT);
    }

    static LocalCluster start(Path directory, int replicas, RaftConfig.ReplicationLimits limits) throws Exception {
        return new LocalCluster(directory, replicas, limits, SMALL_SEGMENTS).bootstrap(new FileSystemDisk());
    }

    /** As {@link #start(Path, int)}, with one replica that uses the given monotonic clock and limits. */
    static LocalCluster start(Path directory, LongSupplier nanoClock, ProduceLimits produceLimits) throws Exception {
        LocalCluster cluster = new LocalCluster(directory, 1, RaftConfig.ReplicationLimits.DEFAULT, SMALL_SEGMENTS);
        cluster.nanoClock = nanoClock;
        cluster.protocols = List.of(ProduceFetchService.factory(produceLimits));
        return cluster.bootstrap(new FileSystemDisk());
    }

    /** As {@link #start(Path, int)}, with one replica that also serves the given protocol. */
    static LocalCluster startWithProtocols(Path directory, ClientProtocol.Factory protocol) throws Exception {
        LocalCluster cluster = new LocalCluster(directory, 1, RaftConfig.ReplicationLimits.DEFAULT, SMALL_SEGMENTS);
        cluster.protocols.add(protocol);
        return cluster.bootstrap(new FileSystemDisk());
    }

    /** As {@link #start(Path, int)}, with one replica whose feature level rises no further than to this one. */
    static LocalCluster startAtFeatureLevel(Path directory, int level) throws Exception {
        Files.writeString(Files.createDirectories(dataDir(directory, 1)).resolve("feature-hold"), level + "\n");
        return new LocalCluster(directory, 1, RaftConfig.ReplicationLimits.DEFAULT, SMALL_SEGMENTS)
                .bootstrap(new FileSystemDisk());
    }

    /** As {@link #start(Path, int)}, with other settings and on another disk. */
    static LocalCluster create(
            Path directory,
            int replicas,
            RaftConfig.ReplicationLimits limits,
            RaftConfig.StorageConfig storage,
            Disk disk)
            throws Exception {
        return new LocalCluster(directory, replicas, limits, storage).bootstrap(disk);
    }

    static LocalCluster create(
            Path directory,
            int replicas,
            RaftConfig.ReplicationLimits limits,
            RaftConfig.StorageConfig storage,
            UnaryOperator<BrokerConfig> change)
            throws Exception {
        LocalCluster cluster = new LocalCluster(directory, replicas, limits, storage);
        cluster.configChange = change;
        return cluster.bootstrap(new FileSystemDisk());
    }

    /** As {@link #start(Path, int)}, with changed settings. */
    static LocalCluster startConfigured(Path directory, int replicas, UnaryOperator<BrokerConfig> change)
            throws Exception {
        return create(directory, replicas, RaftConfig.ReplicationLimits.DEFAULT, SMALL_SEGMENTS, change);
    }

    private LocalCluster bootstrap(Disk disk) {
        try {
            addresses.keySet().forEach(id -> startBroker(id, disk));
            // The first request between replicas may take longer than the bootstrap waits for it.
            await().atMost(TIMEOUT)
                    .ignoreExceptionsInstanceOf(CompletionException.class)
                    .until(() -> broker(1).node().bootstrap().join() != null);
            skipToFirstElection();
            awaitApplied();
            return this;
        } catch (RuntimeException | AssertionError e) {
            close();
            throw e;
        }
    }

    /**
     * Restarts a broker group from its data directories, on new addresses.
     *
     * @param now the time that the replicas' clocks start from
     */
    static LocalCluster reopen(Path directory, int replicas, RaftConfig.StorageConfig storage, Disk disk, Instant now)
            throws Exception {
        return reopen(directory, replicas, storage, disk, now, UnaryOperator.identity());
    }

    static LocalCluster reopen(
            Path directory,
            int replicas,
            RaftConfig.StorageConfig storage,
            Disk disk,
            Instant now,
            UnaryOperator<BrokerConfig> change)
            throws Exception {
        LocalCluster cluster = new LocalCluster(directory, replicas, RaftConfig.ReplicationLimits.DEFAULT, storage);
        cluster.configChange = change;
        cluster.clock = InstantSource.offset(InstantSource.system(), Duration.between(Instant.now(), now));
        try {
            cluster.addresses.keySet().forEach(id -> cluster.startBroker(id, disk));
            cluster.skipToFirstElection();
            cluster.awaitLeader();
            return cluster;
        } catch (Exception | AssertionError e) {
            cluster.close();
            throw e;
        }
    }

    private void skipToFirstElection() {
        if (!LongRun.PRODUCTION_HEARTBEATS) {
            skipMostOfAnElectionTimeout();
        }
    }

    /**
     * Advances the monotonic clock over most of an election timeout. Each replica reads its clocks after every
     * step, because a longer step would count as a pause of the process (R48) or as a jump of the wall clock.
     */
    void skipMostOfAnElectionTimeout() {
        for (int step = 0; step < 6; step++) {
            skippedNanos.addAndGet(timing().electionMin().toNanos() / 7);
            for (InstantSource wallClock : wallClocks.values()) {
                var _ = wallClock.millis();
            }
            for (Broker broker : brokers.values()) {
                broker.node().readIndex().exceptionally(notLeader -> 0L).join();
            }
        }
    }

    /** Restarts a replica. If a majority runs then, waits as {@link #awaitApplied} does. */
    void startBroker(int id) {
        startBroker(id, new FileSystemDisk());
        if (brokers.size() > addresses.size() / 2) {
            awaitApplied();
        }
    }

    void startBroker(int id, Disk disk) {
        BrokerContext context = new BrokerContext(
                configChange.apply(config(id)),
                clock,
                nanoClock,
                protocols,
                ReplicaResources.ofOwnProcess(),
                FAIL_LOUDLY);
        Broker broker = Broker.start(context, disk);
        wallClocks.put(id, context.clock);
        admins.remove(id);
        brokers.put(id, broker);
        Long delaySeed = Long.getLong("argosy.delaySeed");
        if (delaySeed != null) {
            delayApplyWhileFollower(broker, new SplittableRandom(delaySeed + id));
        }
    }

    /**
     * Pauses a follower's applier for 0 to 300 ms after each batch of entries. This exposes tests that read from a
     * follower without waiting for it.
     */
    private static void delayApplyWhileFollower(Broker broker, SplittableRandom random) {
        broker.leader().state().machine().onApplied(entries -> {
            RaftStatus status = broker.node().status();
            if (!status.leader().equals(Optional.of(status.self()))) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(301)));
            }
        });
    }

    static ReplicaAddresses freeAddresses() {
        return new ReplicaAddresses(freeAddress(), freeAddress(), freeAddress());
    }

    /** Another broker group, of one replica. */
    Broker startGroup(String name, ReplicaAddresses addresses) throws Exception {
        BrokerConfig config = BrokerConfig.forEmbeddedBroker(
                1,
                new TreeMap<>(Map.of(1, addresses)),
                new HostPort("127.0.0.1", 0),
                directory.resolve(name),
                secretFile,
                List.of(namesrv.registrationAddress()));
        Broker broker = Broker.start(config.withGroup(name).withKafkaLocalAdmin(true), FAIL_LOUDLY);
        otherGroupBrokers.add(broker);
        broker.node().bootstrap().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        awaitReady(List.of(broker));
        return broker;
    }

    void stopBroker(int id) {
        Broker broker = broker(id);
        brokers.remove(id);
        broker.close();
    }

    Broker broker(int id) {
        return Optional.ofNullable(brokers.get(id)).orElseThrow();
    }

    BrokerConfig config(int id) {
        return BrokerConfig.forEmbeddedBroker(
                        id,
                        addresses,
                        new HostPort("127.0.0.1", 0),
                        dataDir(directory, id),
                        secretFile,
                        List.of(namesrv.registrationAddress()))
                .withKafkaLocalAdmin(true)
                .withRaft(new BrokerConfig.Raft(timing(), limits, storage));
    }

    /** The ordinary run sends fewer heartbeats, which cause most of an idle cluster's CPU load. */
    private RaftConfig.ElectionTiming timing() {
        var timing = RaftConfig.ElectionTiming.withLongTestTimeouts(addresses.size());
        return LongRun.PRODUCTION_HEARTBEATS || addresses.size() == 1
                ? timing
                : new RaftConfig.ElectionTiming(
                        timing.tick(), Duration.ofMillis(150), timing.electionMin(), timing.electionMax());
    }

    /** Advances the clock of connections and timers. */
    void advanceMonotonicClock(Duration time) {
        skippedNanos.addAndGet(time.toNanos());
    }

    /** Advances the clock of messages, leases and transactions. */
    void advanceTime(Duration time) {
        brokers.values().forEach(broker -> broker.advanceTime(time));
    }

    static Path dataDir(Path directory, int id) {
        return directory.resolve("broker-" + id);
    }

    /** The access point for clients. */
    String endpoints() {
        return namesrv.clientAddress().toString();
    }

    ArgosyClient client() {
        return clientBuilder().build();
    }

    /** The only source of Argosy clients for this cluster. Their request timeout suffices on a busy machine. */
    ArgosyClient.Builder clientBuilder() {
        return clientBuilder(endpoints());
    }

    static ArgosyClient.Builder clientBuilder(String endpoints) {
        return ArgosyClient.builder().endpoints(endpoints).requestTimeout(TIMEOUT);
    }

    Namesrv namesrv() {
        return namesrv;
    }

    /** Returns a stub for a broker's admin port. Its shared connection is authenticated with the cluster secret. */
    AdminGrpc.AdminBlockingStub admin(int id) throws Exception {
        AdminGrpc.AdminBlockingStub admin = admins.get(id);
        if (admin == null) {
            admin = admin(config(id).listen().admin());
            admins.put(id, admin);
        }
        return admin.withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    AdminGrpc.AdminBlockingStub admin(HostPort address) throws Exception {

        ManagedChannel channel =
                ADMIN.connect(InetSocketAddress.createUnresolved(address.host(), address.port()), 1 << 20);
        adminChannels.add(channel);
        ADMIN.authenticate(channel).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        return AdminGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /** Connects to an internal port with the secret of another cluster. */
    static ManagedChannel wrongSecretChannel(HostPort address) {
        ClusterSecret another = ClusterSecret.of("the secret of another cluster".getBytes(StandardCharsets.UTF_8));
        return new PeerProver(another, "stranger", new SecureRandom(), TIMEOUT)
                .connect(InetSocketAddress.createUnresolved(address.host(), address.port()), 1 << 20);
    }

    /** Waits until the running replicas pass {@link ClusterReadiness}, and returns the id of their leader. */
    int awaitLeader() {
        return awaitReady(brokers.values());
    }

    /** Waits until the cluster is ready and all running replicas have applied the entries committed so far. */
    void awaitApplied() {
        // Unlike a read index, the commit index in the status can be one tick old.
        long committed = await().atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(CompletionException.class)
                .until(() -> broker(awaitLeader()).node().readIndex().join(), index -> true);
        await().atMost(TIMEOUT)
                .until(() -> brokers.values().stream()
                        .allMatch(broker -> broker.node().status().appliedIndex() >= committed));
    }

    /** Transfers the leadership, and waits as {@link #awaitApplied} does. */
    void transferLeadership(int to) throws Exception {
        AdminGrpc.AdminBlockingStub admin = admin(to);
        TransferLeadershipRequest request =
                TransferLeadershipRequest.newBuilder().setToId(to).build();
        // Raft abandons a transfer that takes longer than an election timeout.
        await().atMost(TIMEOUT).untilAsserted(() -> {
            if (awaitLeader() != to) {
                var status = admin.transferLeadership(request).getStatus();
                assertThat(status.getCode()).as("%s", status).isEqualTo(AdminCode.ADMIN_CODE_OK);
                assertThat(awaitLeader()).isEqualTo(to);
            }
        });
        awaitApplied();
    }

    private int awaitReady(Collection<Broker> group) {
        AtomicReference<List<ReplicaState>> states = new AtomicReference<>(List.of());
        await().atMost(TIMEOUT).untilAsserted(() -> {
            List<ReplicaState> now = group.stream().map(Broker::replicaState).toList();
            assertThat(ClusterReadiness.notReadyReason(now, namesrv.clientAddress()))
                    .isEmpty();
            states.set(now);
        });
        return requireNonNull(states.get()).stream()
                .filter(ReplicaState::isLeader)
                .findFirst()
                .orElseThrow()
                .id();
    }

    @Override
    public void close() {
        adminChannels.forEach(ManagedChannel::shutdownNow);
        brokers.values().forEach(Broker::close);
        otherGroupBrokers.forEach(Broker::close);
        namesrv.close();
    }

    static final FatalErrorHandler FAIL_LOUDLY =
            (exitCode, cause) -> log.error("a replica halted exitCode={}", exitCode, cause);

    private static HostPort freeAddress() {
        return new HostPort("127.0.0.1", FreePort.address().getPort());
    }
}
