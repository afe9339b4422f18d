package io.argosy.broker;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.broker.state.ReplicatedState;
import io.argosy.namesrv.Namesrv;
import io.argosy.namesrv.NamesrvConfig;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.server.config.ServerArguments;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerProver;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Runs a name server and the broker groups of {@link GoldenClusterWriter}, which have one replica each. */
final class GoldenBrokerGroups implements AutoCloseable {

    static final List<String> NAMES = List.of("g1", "g2");
    static final RaftConfig.StorageConfig STORAGE = GoldenWriter.storage(RaftConfig.FlushMode.FSYNC);
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final FatalErrorHandler FAIL = (exitCode, cause) -> {
        throw new AssertionError("the replica halted", cause);
    };

    private final Path secretFile;
    private final InstantSource clock;
    private final Namesrv namesrv;
    private final Map<String, Broker> brokers = new TreeMap<>();
    private final Map<String, ReplicaAddresses> addresses = new TreeMap<>();
    private final List<ManagedChannel> channels = new ArrayList<>();

    /** @param now the time that the replicas' clocks start from */
    GoldenBrokerGroups(Path secretFile, Instant now) {
        this.secretFile = secretFile;
        this.clock = InstantSource.offset(
                InstantSource.system(), Duration.ofMillis(now.toEpochMilli() - GoldenWriter.now()));
        this.namesrv = Namesrv.start(NamesrvConfig.forEmbeddedServer(secretFile));
    }

    /** Starts a replica on new addresses, with traces enabled. Its data directory is in {@code directory}. */
    Broker start(String group, Path directory, BackupConfig backup) {
        ReplicaAddresses own = LocalCluster.freeAddresses();
        List<String> arguments = List.of(
                "--group=" + group,
                "--replica=1",
                "--dataDir=" + LocalCluster.dataDir(directory, 1),
                "--secretFile=" + secretFile,
                "--namesrv=" + namesrv.registrationAddress(),
                "--replicas=1.client=" + own.client() + ",1.peer=" + own.peer() + ",1.admin=" + own.admin(),
                "--client.port=" + own.client().port(),
                "--peer.port=" + own.peer().port(),
                "--admin.port=" + own.admin().port(),
                "--ops.port=0",
                "--trace.enabled=true");
        var raft = new BrokerConfig.Raft(
                RaftConfig.ElectionTiming.withLongTestTimeouts(1), RaftConfig.ReplicationLimits.DEFAULT, STORAGE);
        BrokerConfig config = BrokerConfigKeys.configOf(
                        ServerArguments.parse(arguments).load(BrokerConfigKeys.ALL, Map.of()))
                .withRaft(raft)
                .withBackup(backup);
        Broker broker = Broker.start(new BrokerContext(config, clock, FAIL), GoldenWriter.disk());
        brokers.put(group, broker);
        addresses.put(group, own);
        return broker;
    }

    /** Waits until both broker groups lead, reach each other and know their coordinator. */
    void awaitConnected() {
        for (Broker broker : brokers.values()) {
            await().atMost(TIMEOUT).until(() -> isConnected(broker));
        }
    }

    private static boolean isConnected(Broker broker) {
        var cluster = broker.leader().brokerGroups().orElseThrow();
        return broker.node().status().isLeader()
                && cluster.stored().coordinator().isPresent()
                && cluster.maps().groupsFor("any", NAMES.size()).containsAll(NAMES);
    }

    Broker broker(String group) {
        return requireNonNull(brokers.get(group));
    }

    ReplicatedState state(String group) {
        return broker(group).leader().state();
    }

    String nameServerAddress() {
        return namesrv.clientAddress().toString();
    }

    AdminGrpc.AdminBlockingStub admin(String group) throws Exception {
        PeerProver prover = new PeerProver(ClusterSecret.load(secretFile), "admin", new SecureRandom(), TIMEOUT);
        ManagedChannel channel =
                prover.connect(requireNonNull(addresses.get(group)).admin().resolve(), 1 << 20);
        channels.add(channel);
        prover.authenticate(channel).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        return AdminGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    void kill(String group) {
        requireNonNull(brokers.remove(group)).kill();
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        brokers.values().forEach(Broker::close);
        namesrv.close();
    }
}
