package io.argosy.broker;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.machine.ReplicaResources;
import io.argosy.raft.RaftConfig.ElectionTiming;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.node.FatalErrorHandler;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.config.ConfigSources;
import io.argosy.server.config.ResolvedConfig;
import io.argosy.server.process.ExitCode;
import io.argosy.server.process.ServerStartException;
import io.argosy.wire.testing.FreePort;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers in this JVM that use {@code hosts}. Each block of four ports stands for one machine. */
final class HostListClusterTest {

    private final List<Integer> ports =
            Stream.generate(HostListClusterTest::firstOfFourFreePorts).limit(4).toList();
    private final Instant bootstrapAt = Instant.now();
    private final Map<Integer, BrokerSupervisor> runningBrokers = new TreeMap<>();
    private final List<Throwable> fatalErrors = new CopyOnWriteArrayList<>();
    private final HttpClient http = HttpClient.newHttpClient();

    @TempDir
    Path dir;

    @BeforeEach
    void writeSecret() throws IOException {
        Files.writeString(dir.resolve("secret"), "0123456789abcdef0123456789abcdef");
    }

    @AfterEach
    void stopAll() {
        runningBrokers.values().forEach(BrokerSupervisor::close);
        assertThat(fatalErrors).isEmpty();
    }

    @Test
    void bootstrapScaleOutAndDiskReplacementAreAutomatic() throws Exception {
        start(2, "two", 2);
        awaitReadiness(2, "waiting for 127.0.0.1:" + (ports.get(0) + 2) + " (cannot connect)");
        start(1, "one", 2);
        awaitVoters(1, 2);
        Optional<UUID> group = status(1).groupUuid();

        start(3, "three", 3);
        awaitVoters(1, 2, 3);

        int lost = status(1).isLeader() ? 2 : 1;
        String oldDisk = lost == 1 ? "one" : "two";
        stop(lost);
        start(lost, "new", 3);
        awaitVoters(3 - lost, 3, lost + 10);
        assertThat(status(lost).groupUuid()).isEqualTo(group);
        assertThat(dir.resolve("new/replica-id")).hasContent(Integer.toString(lost + 10));

        stop(lost);
        start(lost, oldDisk, 3);
        awaitReadiness(lost, "replica " + lost + " was removed");
        stop(lost);

        assertRejected(3 - lost, "new", "belongs to replica " + (lost + 10) + ", but this broker is at position");
        Files.writeString(dir.resolve("new/replica-id"), "twelve");
        assertRejected(lost, "new", "does not contain a replica ID");
        Files.delete(dir.resolve("new/replica-id"));
        assertRejected(lost, "new", "belongs to replica " + (lost + 10) + ": write that number into");
    }

    @Test
    void leaderMovesAwayAndBackWithoutReadingTheNewList() {
        start(1, "one", 1);
        awaitVoters(1);
        Optional<UUID> group = status(1).groupUuid();
        var _ = requireNonNull(runningBrokers.get(1))
                .broker()
                .node()
                .operations()
                .setPriority(new ReplicaId(1), 7)
                .join();

        startWithMove(2, "two", 1, 2);
        awaitReadiness(1, "replica 1 was removed");
        stop(1);
        awaitVoters(11);

        startWithMove(1, "wiped", 1, 2);
        awaitReadiness(1, "no longer a member: stop this broker");
        stop(1);
        startWithMove(1, "one", 2, 1);
        awaitReadiness(1, "empty its data directory");
        stop(1);

        startWithMove(1, "back", 2, 1);
        await().until(() -> status(2).nonMember());
        stop(2);
        awaitVoters(21);
        assertThat(status(1).groupUuid()).isEqualTo(group);
    }

    private void startWithMove(int machine, String directory, int from, int to) {
        String hosts = "hosts=127.0.0.1:" + ports.get(from - 1) + ">127.0.0.1:" + ports.get(to - 1);
        start(machine, config(directory, List.of(hosts), "self=127.0.0.1:" + ports.get(machine - 1)));
    }

    @Test
    void hostThatIsBeingRestoredPreventsTheBootstrap() throws IOException {
        String from = "restore.from=file:" + Files.createDirectory(dir.resolve("backup"));
        ResolvedConfig config = config("two", hosts(1, 2), "self=2", from);
        ReplicaRestore restore = ReplicaRestore.start(
                BrokerConfigKeys.configOf(config),
                RestoreConfigKeys.configOf(config).orElseThrow());
        try (restore) {
            start(1, "one", 2);

            awaitReadiness(1, "waiting for 127.0.0.1:" + (ports.get(1) + 2) + " (it is being restored from a backup)");
        }
    }

    @Test
    @LongRun
    void newMachineReplacesAHostOnlyAfterTheOldReplicaHasStopped() {
        IntStream.rangeClosed(1, 3).forEach(slot -> start(slot, "disk" + slot, 3));
        awaitVoters(1, 2, 3);
        int slot = status(1).isLeader() ? 2 : 1;

        start(4, config("disk4", slot == 1 ? hosts(4, 2, 3) : hosts(1, 4, 3), "self=" + slot));
        awaitReadiness(4, "replica " + slot + " is still running");

        stop(slot);
        awaitVoters(3 - slot, 3, slot + 10);
    }

    @Test
    @LongRun
    void individuallyConfiguredReplicasSwitchToAHostListInARollingRestart() {
        for (int id = 1; id <= 3; id++) {
            start(id, configWithExplicitReplicas(id));
        }
        var _ = requireNonNull(runningBrokers.get(1))
                .broker()
                .node()
                .bootstrap()
                .join();
        awaitVoters(1, 2, 3);
        Optional<UUID> group = status(1).groupUuid();

        stop(1);
        start(1, "disk1", 3);
        awaitVoters(1, 2, 3);

        // A disk is lost while replica 3 still has its individual configuration.
        stop(2);
        start(2, "new", 3);
        awaitVoters(1, 3, 12);

        stop(3);
        start(3, "disk3", 3);
        awaitVoters(1, 3, 12);
        assertThat(status(3).groupUuid()).isEqualTo(group);
    }

    private void assertRejected(int slot, String directory, String message) {
        assertThatThrownBy(() -> start(slot, directory, 3))
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        ServerStartException.class,
                        e -> assertThat(e.exitCode()).isEqualTo(ExitCode.DATA_FOLDER_REFUSED));
    }

    /** Starts the broker of a slot with the first {@code hostCount} hosts as its list. */
    private void start(int slot, String directory, int hostCount) {
        start(slot, config(directory, hosts(IntStream.rangeClosed(1, hostCount).toArray()), "self=" + slot));
    }

    /** Returns the flags for a list of the given machines, which are numbered from 1. */
    private List<String> hosts(int... machines) {
        return List.of(
                IntStream.of(machines)
                        .mapToObj(machine -> "127.0.0.1:" + ports.get(machine - 1))
                        .collect(Collectors.joining(",", "hosts=", "")),
                "bootstrap.at=" + bootstrapAt);
    }

    private ResolvedConfig configWithExplicitReplicas(int id) {
        int port = ports.get(id - 1);
        List<String> replicas = new ArrayList<>();
        for (int each = 1; each <= 3; each++) {
            int first = ports.get(each - 1);
            replicas.add(each + ".client=127.0.0.1:" + first);
            replicas.add(each + ".peer=127.0.0.1:" + (first + 1));
            replicas.add(each + ".admin=127.0.0.1:" + (first + 2));
        }
        return config(
                "disk" + id,
                List.of("replicas=" + String.join(",", replicas)),
                "replica=" + id,
                "client.port=" + port,
                "peer.port=" + (port + 1),
                "admin.port=" + (port + 2),
                "ops.port=" + (port + 3));
    }

    private ResolvedConfig config(String directory, List<String> members, String... others) {
        ElectionTiming timing = ElectionTiming.withLongTestTimeouts(3);
        List<String> flags = new ArrayList<>(List.of(
                "dataDir=" + dir.resolve(directory),
                "secretFile=" + dir.resolve("secret"),
                "raft.segmentSize=2MiB",
                "raft.electionMin=" + timing.electionMin().toMillis() + "ms",
                "raft.electionMax=" + timing.electionMax().toMillis() + "ms"));
        flags.addAll(members);
        flags.addAll(List.of(others));
        return new ConfigSources(Optional.empty(), Map.of(), flags).load(BrokerConfigKeys.ALL);
    }

    private void start(int machine, ResolvedConfig config) {
        FatalErrorHandler failure = (exitCode, cause) -> fatalErrors.add(cause);
        runningBrokers.put(
                machine,
                BrokerSupervisor.start(
                        () -> Broker.start(
                                BrokerConfigKeys.configOf(config),
                                new ConfigReloader.ConfigSource(config, () -> config),
                                new FileSystemDisk(),
                                InstantSource.system(),
                                ReplicaResources.ofOwnProcess(),
                                failure),
                        failure));
    }

    private void stop(int slot) {
        requireNonNull(runningBrokers.remove(slot)).close();
    }

    private RaftStatus status(int slot) {
        return requireNonNull(runningBrokers.get(slot)).broker().node().status();
    }

    private void awaitVoters(Integer... ids) {
        for (int slot : runningBrokers.keySet()) {
            awaitReadiness(slot, "ready\n");
            assertThat(requireNonNull(runningBrokers.get(slot)).broker().isAtLatestFeatureLevel())
                    .as("a ready replica has the current feature level")
                    .isTrue();
            await().untilAsserted(() -> {
                var membership = status(slot).membership().orElseThrow();
                assertThat(membership.voters())
                        .extracting(voter -> voter.id().value())
                        .containsExactly(ids);
                assertThat(membership.learners()).isEmpty();
            });
        }
    }

    /** Tolerates failed connections, because the port closes briefly when a broker takes a new replica ID. */
    private void awaitReadiness(int slot, String text) {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + (ports.get(slot - 1) + 3) + "/readyz"))
                .build();
        await().ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> assertThat(
                                http.send(request, BodyHandlers.ofString()).body())
                        .contains(text));
    }

    private static int firstOfFourFreePorts() {
        int first = FreePort.address().getPort();
        int count = 1;
        while (count < 4) {
            int port = FreePort.address().getPort();
            if (port == first + count) {
                count++;
            } else {
                first = port;
                count = 1;
            }
        }
        return first;
    }
}
