package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.broker.ClusterReadiness;
import io.argosy.broker.ClusterReadiness.ReplicaState;
import io.argosy.client.ArgosyClient;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.raft.RaftConfig;
import io.argosy.server.config.HostPort;
import io.argosy.wire.testing.Host;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A cluster of real processes for tests: claimed ports, relaxed timing and its own directory, which is deleted at the end.
 * Every start and restart returns when the cluster is ready.
 */
final class TestCluster extends ProcessCluster {

    /** The default of both Java clients, which a busy machine can exceed. */
    static final Duration DEFAULT_REQUEST_TIMEOUT = Duration.ofSeconds(3);

    /** For processes that run for seconds. The optimizing compiler and bytecode verification would only slow them down. */
    static final List<String> JVM_FLAGS = List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-XX:-UsePerfData",
            "-XX:MetaspaceSize=128m",
            "-Dio.grpc.netty.shaded.io.netty.jfr.enabled=false",
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:-BytecodeVerificationRemote");

    /** A claim for so many broker groups has the ports of nine replicas. */
    private static final int BROKER_GROUPS_PER_PORT_BLOCK = 7;

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** Each poll scrapes the metrics of every replica. */
    private static final Duration READINESS_POLL_INTERVAL = Duration.ofMillis(400);

    private final PortBlockReservation reservation;
    private final Map<String, RemotingClientProcess> remotingClientsByVersion = new HashMap<>();

    private TestCluster(
            Path directory, PortBlockReservation reservation, int replicas, Map<String, String> environment) {
        super(homePath(), directory, reservation.ports().namesrv(), replicas, withTestDefaults(environment));
        this.reservation = reservation;
    }

    static Map<String, String> withTestDefaults(Map<String, String> environment) {
        Map<String, String> settings = new HashMap<>(environment);

        String options = String.join(" ", JVM_FLAGS);
        settings.putIfAbsent("ARGOSY_JAVA_OPTS", options);
        settings.putIfAbsent("JAVA_OPTS", options);
        if (!LongRun.PRODUCTION_HEARTBEATS) {
            // The default intervals double the CPU use of an idle replica.
            settings.putIfAbsent("ARGOSY_RAFT_HEARTBEAT", "200ms");
            settings.putIfAbsent("ARGOSY_RAFT_TICK", "40ms");
        }
        RaftConfig.ElectionTiming timing = RaftConfig.ElectionTiming.withLongTestTimeouts(3);
        settings.putIfAbsent("ARGOSY_RAFT_ELECTION_MIN", timing.electionMin().toMillis() + "ms");
        settings.putIfAbsent("ARGOSY_RAFT_ELECTION_MAX", timing.electionMax().toMillis() + "ms");
        return settings;
    }

    /** Claims the ports for a cluster of processes. The name server's port is the cluster's base port. */
    static PortBlockReservation claimPorts() {
        assumeSupported();
        return PortBlockReservation.take(BROKER_GROUPS_PER_PORT_BLOCK);
    }

    static TestCluster start(String name, Map<String, String> environment) {
        return start(name, 3, environment);
    }

    static TestCluster start(String name, int replicas, Map<String, String> environment) {
        return start(name, replicas, environment, unstarted -> {});
    }

    /** @param configure runs before the first start, and may write the replicas' configuration files */
    static TestCluster start(
            String name, int replicas, Map<String, String> environment, Consumer<TestCluster> configure) {
        Path directory = workPath(name);
        RunDirectoryCleaner.delete(directory);
        TestCluster cluster = new TestCluster(directory, claimPorts(), replicas, environment);
        try {
            configure.accept(cluster);
            cluster.start();
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
        return cluster;
    }

    static TestCluster start(String name) {
        return start(name, Map.of());
    }

    @Override
    public TestCluster withEnvironment(Map<String, String> otherEnvironment) {
        return new TestCluster(directory(), reservation, replicaCount(), otherEnvironment);
    }

    @Override
    public void start() {
        super.start();
        awaitReady();
    }

    @Override
    public void restart(int replica) {
        super.restart(replica);
        awaitReady();
    }

    /** Like {@link #start()}, but runs no script if all servers are running. */
    void startStoppedServers() {
        if (!isListening(reservation.ports().namesrv())
                || !IntStream.rangeClosed(1, replicaCount())
                        .map(this::replicaPort)
                        .allMatch(TestCluster::isListening)) {
            super.start();
        }
        awaitReady();
    }

    /** Restarts a replica that is not expected to become ready, or not yet. */
    void restartWithoutWaiting(int replica) {
        super.restart(replica);
    }

    @Override
    public void restartNameServers() {
        super.restartNameServers();
        awaitReady();
    }

    /** Waits until the running replicas pass {@link ClusterReadiness}. */
    void awaitReady() {
        HostPort nameServer = reservation.ports().namesrvAt(0);
        await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(READINESS_POLL_INTERVAL)
                .untilAsserted(() -> {
                    List<ReplicaState> running = IntStream.rangeClosed(1, replicaCount())
                            .filter(replica -> isListening(replicaPort(replica)))
                            .mapToObj(this::state)
                            .toList();
                    assertThat(ClusterReadiness.notReadyReason(running, nameServer))
                            .isEmpty();
                });
    }

    /** Unlike a health request, a connection succeeds however busy the replica is. */
    static boolean isListening(int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException stopped) {
            return false;
        }
    }

    private ReplicaState state(int replica) {
        String metrics = metrics(replica);
        boolean isLeader = firstSample(metrics, "argosy_raft_leader").orElse(0) == 1;
        return new ReplicaState("g1", replica, isReady(replica), isLeader);
    }

    /** On a busy machine an election may be in progress at any time. */
    int awaitLeader() {
        return await().atMost(TIMEOUT)
                .until(this::leader, OptionalInt::isPresent)
                .orElseThrow();
    }

    void killAndRestartLeader() {
        int leader = awaitLeader();
        kill(leader);
        restart(leader);
    }

    /** A failed command is a failed assertion, so {@code untilAsserted} continues to wait after it. */
    @Override
    public String runCli(String... arguments) {
        try {
            return super.runCli(arguments);
        } catch (IllegalStateException failed) {
            throw new AssertionError(failed.getMessage(), failed);
        }
    }

    void retryCli(Duration timeout, String... arguments) {
        await().atMost(timeout).until(() -> cliSucceeds(arguments));
    }

    /** Returns the output of a CLI command, whether or not it succeeds. */
    String cliOutput(String... arguments) {
        return cliResult(arguments).output();
    }

    /** Returns the new user's secret. */
    String createUser(String... nameAndOptions) throws IOException {
        Stream<String> command = Stream.concat(Stream.of("user", "create"), Stream.of(nameAndOptions));
        return cliJson(command.toArray(String[]::new)).get("secret").asText();
    }

    List<String> deadLetterBodies(String group) throws IOException {
        JsonNode items = cliJson("dlq", "show", group, "-n", "1000").get("items");
        return items.valueStream().map(item -> item.path("body").asText()).toList();
    }

    /** Reads the first queue of a topic through a replica. */
    List<String> storedBodies(int replica, String topic) {
        try (RawGrpcClient client = new RawGrpcClient(replicaAddress(replica), "reader")) {
            return client.readBodies(topic, 0);
        }
    }

    /** Stops the servers and deletes their data. Their logs stay in {@code chaos-tests/target/cluster-logs}. */
    @Override
    public void close() {
        try (reservation) {
            remotingClientsByVersion.values().forEach(RemotingClientProcess::kill);
            super.close();
            keepLogs();
            RunDirectoryCleaner.delete(directory());
        }
    }

    private void keepLogs() {
        Path logs = directory().resolve("logs");
        if (!Files.isDirectory(logs)) {
            return;
        }
        Path kept =
                homePath("chaos-tests/target/cluster-logs").resolve(directory().getFileName());
        RunDirectoryCleaner.delete(kept);
        try {
            Files.createDirectories(kept.getParent());
            Files.move(logs, kept);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    ArgosyClient newClient() {
        return client(endpoints()).build();
    }

    RemotingClientProcess remotingClient(String version, String... properties) {
        return RemotingClientProcess.start(version, endpoints(), properties);
    }

    /**
     * Returns a process that test classes use one after another, because a new JVM needs seconds to warm up. Close it
     * after use, but do not kill it. A group keeps its settings, so configure only groups that no other test uses.
     */
    RemotingClientProcess reusedRemotingClient(String version) {
        remotingClientsByVersion.values().removeIf(client -> !client.isAlive());
        return remotingClientsByVersion.computeIfAbsent(
                version, key -> RemotingClientProcess.startReusable(version, endpoints()));
    }

    RocketMqClientFactory grpcClient() {
        return grpcClient(endpoints(), true);
    }

    /** Returns a factory of RocketMQ gRPC clients whose requests do not time out on a busy machine. */
    static RocketMqClientFactory grpcClient(String endpoints, boolean tls) {
        return new RocketMqClientFactory(endpoints, tls, REQUEST_TIMEOUT);
    }

    static RocketMqClientFactory grpcClient(String endpoints, boolean tls, String accessKey, String secretKey) {
        return RocketMqClientFactory.of(endpoints, tls, REQUEST_TIMEOUT, accessKey, secretKey);
    }

    /** Only for long tests of how a failover affects a client with default settings. */
    static RocketMqClientFactory grpcClientWithDefaultTimeout(String endpoints) {
        return new RocketMqClientFactory(endpoints, true, DEFAULT_REQUEST_TIMEOUT);
    }

    static void assumeSupported() {
        Host.assumeLinux("scripts/cluster.sh, which uses setsid and /proc");
    }

    /** Returns a path in the source checkout. */
    static Path homePath(String... names) {
        return Path.of(requiredProperty("argosy.home"), names);
    }

    /** Returns a path in the directory for test data. */
    static Path workPath(String... names) {
        return Path.of(requiredProperty("argosy.work"), names);
    }

    /** A property that Maven sets. */
    static String requiredProperty(String property) {
        String value = System.getProperty(property);
        if (value == null) {
            throw new IllegalStateException("run through Maven, which sets -D" + property);
        }
        return value;
    }
}
