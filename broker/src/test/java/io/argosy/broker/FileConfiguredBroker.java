package io.argosy.broker;

import static org.awaitility.Awaitility.await;

import io.argosy.broker.machine.ReplicaResources;
import io.argosy.namesrv.Namesrv;
import io.argosy.namesrv.NamesrvConfig;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.ForwardingDisk;
import io.argosy.server.config.HostPort;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.config.ServerArguments;
import io.argosy.wire.auth.ClusterSecret;
import io.argosy.wire.auth.PeerProver;
import io.argosy.wire.grpc.PeerEndpoints;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A name server and a group of one replica in this JVM, which reads a file as a process does. It has the topic of
 * {@link ClientRequests}.
 */
final class FileConfiguredBroker implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(60);

    final Namesrv namesrv;
    final ClusterSecret secret;
    Broker broker;

    private final Path directory;
    private final boolean ownsNamesrv;
    private final ReplicaAddresses addresses = LocalCluster.freeAddresses();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final PeerProver prover;
    private final ManagedChannel adminChannel;
    private volatile long freeBytesMax = Long.MAX_VALUE;

    /** @param keys {@code dotted.name: value}, each */
    FileConfiguredBroker(Path directory, String... keys) throws Exception {
        this(directory, Optional.empty(), keys);
    }

    /** @param first another broker group, whose name server this one uses */
    FileConfiguredBroker(Path directory, Optional<FileConfiguredBroker> first, String... keys) throws Exception {
        this.ownsNamesrv = first.isEmpty();
        this.directory = directory;
        Path secretFile = Files.writeString(directory.resolve("secret"), "0123456789abcdef0123456789abcdef\n");
        secret = ClusterSecret.load(secretFile);
        namesrv = first.isPresent() ? first.get().namesrv : Namesrv.start(NamesrvConfig.forEmbeddedServer(secretFile));
        writeConfig(keys);
        broker = startBroker();
        broker.node().bootstrap().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        await().atMost(TIMEOUT)
                .until(() -> broker.isAtLatestFeatureLevel()
                        && broker.node().status().isLeader());
        prover = new PeerProver(secret, "admin", new SecureRandom(), TIMEOUT);
        adminChannel = prover.connect(addresses.admin().resolve(), 1 << 20);
        channels.add(adminChannel);
        authenticate();
        var _ = adminChannel()
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName(ClientRequests.TOPIC.getName())
                        .build());
    }

    /** Authenticates the admin channel, which can first have to reconnect after a restart. */
    void authenticate() {
        await().pollDelay(Duration.ZERO)
                .atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> prover.authenticate(adminChannel).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    }

    private Broker startBroker() {
        ResolvedConfig config = readConfig();
        return Broker.start(
                BrokerConfigKeys.configOf(config),
                new ConfigReloader.ConfigSource(config, this::readConfig),
                new ForwardingDisk(new FileSystemDisk()) {
                    @Override
                    public long usableBytes(Path path) throws IOException {
                        return Math.min(freeBytesMax, super.usableBytes(path));
                    }
                },
                InstantSource.system(),
                ReplicaResources.ofOwnProcess(),
                (exitCode, cause) -> {
                    throw new AssertionError("the replica halted", cause);
                });
    }

    /** Makes the disk report at most this much free space. */
    void limitFreeSpace(long bytes) {
        freeBytesMax = bytes;
    }

    /** Restarts the broker with the current file. The admin channel is not authenticated again. */
    void restart() {
        broker.close();
        broker = startBroker();
    }

    /** The file has these from now on, beside its addresses. */
    void writeConfig(String... keys) throws IOException {
        List<String> lines = new ArrayList<>(List.of(
                "replica: 1",
                "dataDir: " + directory.resolve("data"),
                "secretFile: " + directory.resolve("secret"),
                "namesrv: " + namesrv.registrationAddress(),
                "replicas: 1.client=" + addresses.client() + ",1.peer=" + addresses.peer() + ",1.admin="
                        + addresses.admin(),
                "client.port: " + addresses.client().port(),
                "peer.port: " + addresses.peer().port(),
                "admin.port: " + addresses.admin().port(),
                "ops.port: 0",
                "raft.segmentSize: 2MiB"));
        lines.addAll(List.of(keys));
        Files.write(directory.resolve("broker.yaml"), lines);
    }

    private ResolvedConfig readConfig() {
        return ServerArguments.parse(
                        List.of("--config", directory.resolve("broker.yaml").toString()))
                .load(BrokerConfigKeys.ALL, Map.of());
    }

    AdminGrpc.AdminBlockingStub adminChannel() {
        return AdminGrpc.newBlockingStub(adminChannel).withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    ManagedChannel channel(HostPort address) {
        ManagedChannel channel =
                PeerEndpoints.channelBuilder(address.resolve(), 1 << 20).build();
        channels.add(channel);
        return channel;
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        broker.close();
        if (ownsNamesrv) {
            namesrv.close();
        }
    }
}
