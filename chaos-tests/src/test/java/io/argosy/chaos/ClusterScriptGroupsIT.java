package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.embedded.PortBlockReservation;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** {@code scripts/cluster.sh --groups}. */
@LongRun
final class ClusterScriptGroupsIT {

    private static final Path HOME = Path.of(Objects.requireNonNull(System.getProperty("argosy.home")));

    /** The script puts broker groups 100 ports apart, so two of them span as many ports as five of a test cluster. */
    private static final int GROUPS_TO_RESERVE = 5;

    @Test
    void machinesRunAllBrokerGroupsAndAWipedOneRejoins(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws IOException {
        var flags = Map.of("ARGOSY_JAVA_OPTS", String.join(" ", TestCluster.JVM_FLAGS));
        try (var ports = PortBlockReservation.take(GROUPS_TO_RESERVE);
                var cluster = new ProcessCluster(HOME, directory, ports.ports().namesrv(), 3, flags)) {
            assertThat(cluster.runScript("start", "--groups", "2")).contains("2 broker groups on 3 machines");
            assertThat(directory.toFile().list((_, name) -> name.endsWith(".pid")))
                    .containsExactlyInAnyOrder("namesrv.pid", "broker-1.pid", "broker-2.pid", "broker-3.pid");
            cluster.runCli("topic", "create", "orders", "--queues", "2", "--groups", "2");
            cluster.runCli("produce", "orders", "-m", "kept");
            assertThat(cluster.scriptResult("add", "4").output()).contains("not available with --groups");
            assertThat(cluster.scriptResult("start", "--groups", "3").output()).contains("with --groups 2");

            cluster.runCli("raft", "transfer", "--broker-group", "g1", "--to", "1");
            cluster.runCli("raft", "transfer", "--broker-group", "g2", "--to", "2");
            assertThat(cluster.runScript("leader")).isEqualTo("1\n");
            assertThat(cluster.runScript("leader", "--group", "g2")).isEqualTo("2\n");

            assertSupportBundleCoversAStoppedReplica(cluster);

            cluster.kill(3);
            cluster.wipeData(3);
            cluster.restart(3);

            for (String group : new String[] {"g1", "g2"}) {
                await().atMost(Duration.ofMinutes(2))
                        .untilAsserted(() -> assertThat(
                                        cluster.cliResult("raft", "status", "--broker-group", group, "-o", "jsonl")
                                                .output())
                                .contains("\"retiredIds\":[3]"));
            }
            assertThat(cluster.runScript("status")).contains("broker-3: running");
            assertThat(cluster.runCli("consume", "orders", "--until-end")).contains("kept");
        }
    }

    private static void assertSupportBundleCoversAStoppedReplica(ProcessCluster cluster) throws IOException {
        String machine = "--machines=127.0.0.1:" + (cluster.replicaPort(1) + 4);
        Path zip = cluster.directory().resolve("bundle.zip");
        cluster.runCli("replica", "stop", "g2", machine);
        var _ = cluster.cliResult(
                "support-bundle", "--config=" + cluster.directory().resolve("broker-1.yaml"), "--out=" + zip);
        cluster.runCli("replica", "start", "g2", machine);

        try (FileSystem bundle = FileSystems.newFileSystem(zip)) {
            assertThat(Files.readString(bundle.getPath("this.machine/replicas.txt")))
                    .startsWith("g1 running\ng2 stopped");
            assertThat(bundle.getPath("this.machine/g2/settings.txt")).exists();
            assertThat(bundle.getPath("this.machine/g1")).doesNotExist();
            assertThat(Files.readString(bundle.getPath("g1/replica-2/log.txt"))).contains("group=g1", "group=g2");
            assertThat(Files.readString(bundle.getPath("g2/replica-2/log.txt")))
                    .isEqualTo("same process: see g1/replica-2/log.txt\n");
        }
    }
}
