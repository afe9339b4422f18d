package io.argosy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.raft.storage.ForwardingDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An operator's work with three machines, each of which runs its replicas in one process. */
@Timeout(600)
final class MachineProcessTest {

    @TempDir
    private Path directory;

    private final FailingDisk disk = new FailingDisk();

    @Test
    void replicasFailStopStartJoinAndLeaveAlone() throws Exception {
        try (var cluster = new InJvmMachines(directory, disk)) {
            cluster.writeFiles(List.of("g1", "g2"));
            InJvmMachines.MACHINES.forEach(cluster::start);
            cluster.bootstrap("g1");
            cluster.bootstrap("g2");
            cluster.awaitReady();
            cluster.run("topic create t1 --queues 1 --broker-group g1").assertSucceeded();
            cluster.run("topic create t2 --queues 1 --broker-group g2").assertSucceeded();

            oneTargetHasTheMetricsOfAllReplicas(cluster);
            diskFailureStopsOnlyItsReplica(cluster);
            stopOutlastsARestartOfTheProcess(cluster);
            planNamesTheCommandThatStartsAStoppedReplica(cluster);
            exchangedDirectoryIsRejected(cluster);
            invalidFileRestartsNothing(cluster);
            repeatedRestartKeepsTheMajority(cluster);
            newEntryIsAddedAndRetired(cluster);

            assertThat(cluster.run("consume t1 --until-end").assertSucceeded().lines())
                    .containsExactly("0/0  before", "0/1  during");
            assertThat(cluster.run("consume t2 --until-end").assertSucceeded().lines())
                    .containsExactly("0/0  during");
        }
    }

    private static void oneTargetHasTheMetricsOfAllReplicas(InJvmMachines cluster) throws Exception {
        List<String> lines = cluster.get(1, "/metrics").body().lines().toList();

        assertThat(lines)
                .contains("argosy_replica_state{broker_group=\"g2\",state=\"running\"} 1.0", "argosy_up 1.0")
                .contains("argosy_raft_leader_known{broker_group=\"g1\"} 1.0")
                .contains("argosy_raft_leader_known{broker_group=\"g2\"} 1.0")
                .noneMatch(line -> line.startsWith("jvm_") && line.contains("broker_group"))
                .doesNotHaveDuplicates();
    }

    private void diskFailureStopsOnlyItsReplica(InJvmMachines cluster) throws Exception {
        disk.failing = Optional.of(cluster.dataDir(1, "g1"));
        cluster.run("produce t1 -m before").assertSucceeded();
        TestClusters.awaitCommand()
                .untilAsserted(() -> assertThat(cluster.get(1, "/readyz").body())
                        .contains("g1: failed with code 74: its disk has failed", "argosy replica start g1"));

        assertThat(cluster.get(1, "/readyz").statusCode()).isEqualTo(503);
        assertThat(cluster.get(1, "/readyz?exclude=failed").statusCode()).isEqualTo(200);
        assertThat(cluster.get(1, "/metrics").body())
                .contains("argosy_replica_state{broker_group=\"g1\",state=\"failed\"} 1.0")
                .contains("argosy_raft_leader_known{broker_group=\"g2\"}")
                .doesNotContain("argosy_raft_leader_known{broker_group=\"g1\"}");
        cluster.replica("list", 1, 2).assertExitCode(CliExitCodes.PARTIAL).assertOutContains("failed");
        cluster.run("produce t2 -m during").assertSucceeded();

        disk.failing = Optional.empty();
        cluster.replica("start g1", 1).assertSucceeded();
        cluster.awaitReady();
    }

    private static void stopOutlastsARestartOfTheProcess(InJvmMachines cluster) throws Exception {
        cluster.replica("stop g1", 2).assertSucceeded().assertOutContains("stopped");
        Path moved = Files.move(cluster.dataDir(2, "g1"), cluster.directoryOf(2).resolve("moved"));
        cluster.stop(2);
        cluster.start(2);
        TestClusters.awaitCommand()
                .untilAsserted(() -> assertThat(cluster.get(2, "/readyz").body())
                        .startsWith("ready")
                        .contains("g1: stopped until"));
        cluster.run("produce t1 -m during").assertSucceeded();
        assertThat(cluster.dataDir(2, "g1")).doesNotExist();

        Files.move(moved, cluster.dataDir(2, "g1"));
        cluster.replica("start --all", 2).assertSucceeded();
        assertThat(cluster.directoryOf(2).resolve("g1.stopped")).doesNotExist();
        cluster.awaitReady();
    }

    private static void exchangedDirectoryIsRejected(InJvmMachines cluster) throws Exception {
        cluster.replica("stop --all", 3).assertSucceeded();
        exchangeDirectories(cluster);

        cluster.replica("start --all", 3);
        assertThat(cluster.get(3, "/readyz").body())
                .contains(
                        "g1: failed with code 6",
                        "belongs to broker group g2, not g1",
                        "belongs to broker group g1, not g2");

        exchangeDirectories(cluster);
        cluster.replica("start --all", 3).assertSucceeded();
        cluster.awaitReady();
    }

    private static void exchangeDirectories(InJvmMachines cluster) throws IOException {
        Path aside = Files.move(cluster.dataDir(3, "g1"), cluster.directoryOf(3).resolve("aside"));
        Files.move(cluster.dataDir(3, "g2"), cluster.dataDir(3, "g1"));
        Files.move(aside, cluster.dataDir(3, "g2"));
    }

    private void planNamesTheCommandThatStartsAStoppedReplica(InJvmMachines cluster) throws Exception {
        try (var target = PortBlockReservation.take(1)) {
            String move = "$1>127.0.0.1:" + target.ports().replicas().get(0);
            String text = Files.readString(cluster.directoryOf(1).resolve("brokers.yaml"));
            Path file = Files.writeString(
                    directory.resolve("moving.yaml"), text.replaceFirst("(hosts: \\[\"[^\"]+)", move));

            cluster.run("cluster plan --config " + file).assertSucceeded().assertOutContains("argosy replica start g1");
        }
    }

    private static void invalidFileRestartsNothing(InJvmMachines cluster) throws Exception {
        Path addition = Files.writeString(cluster.directoryOf(3).resolve("broker-g2.yaml"), "raft.tick: 1s");
        cluster.replica("restart --all", 1, 3)
                .assertFailed(CliExitCodes.REJECTED, "nothing was changed, because g2 cannot start", "raft.tick");
        Path ofFirstReplica =
                Files.writeString(cluster.directoryOf(1).resolve("broker-g1.yaml"), "ops.host: 127.0.0.2");
        cluster.replica("restart g1", 1).assertFailed(CliExitCodes.REJECTED, "ops.host", "the whole service");
        Files.delete(ofFirstReplica);
        cluster.replica("stop g9", 1).assertFailed(CliExitCodes.REJECTED, "no replica of g9");
        cluster.replica("stop", 1).assertFailed(CliExitCodes.USAGE, "--all");

        Files.writeString(addition, "topic.queues: 7");
        JsonNode restarted =
                cluster.replica("restart g2 -o json", 3).assertSucceeded().items();
        assertThat(restarted)
                .singleElement()
                .matches(replica -> replica.get("ready").asBoolean());
        cluster.awaitReady();
    }

    private static void repeatedRestartKeepsTheMajority(InJvmMachines cluster) throws Exception {
        Path unreachable = Files.writeString(cluster.directoryOf(1).resolve("broker-g2.yaml"), "peer.host: 127.0.0.2");
        for (int attempt = 0; attempt < 2; attempt++) {
            cluster.replica("restart g2 --timeout 5s", 1, 2).assertErrContains("no further machine was restarted");
        }

        Files.delete(unreachable);
        cluster.replica("restart g2", 1, 2).assertSucceeded();
        cluster.awaitReady();
    }

    private static void newEntryIsAddedAndRetired(InJvmMachines cluster) throws Exception {
        String limit = "argosy_working_memory_bytes_max{broker_group=\"g1\"} ";
        double half = sample(cluster, limit);
        cluster.writeFiles(List.of("g1", "g2", "g3"));

        cluster.replica("start g3", 1).assertSucceeded().assertOutContains("running");
        assertThat(sample(cluster, limit) / half).isBetween(0.66, 0.67);

        cluster.writeFiles(List.of("g1", "g2"));
        cluster.replica("restart --all", 1).assertFailed(CliExitCodes.REJECTED, "argosy replica stop g3");
        cluster.replica("stop g3", 1).assertSucceeded();
        assertThat(cluster.replica("list", 1).assertSucceeded().out()).doesNotContain("g3");
        assertThat(sample(cluster, limit)).isEqualTo(half);
    }

    private static double sample(InJvmMachines cluster, String series) throws Exception {
        return cluster.get(1, "/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(series))
                .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
                .findFirst()
                .orElseThrow();
    }

    /** Fails each fsync in one directory. */
    private static final class FailingDisk extends ForwardingDisk {

        volatile Optional<Path> failing = Optional.empty();

        FailingDisk() {
            super(new FileSystemDisk());
        }

        @Override
        public DiskFile open(Path file, boolean create) throws IOException {
            return new ForwardingFile(super.open(file, create)) {
                @Override
                public void force() throws IOException {
                    if (failing.filter(file::startsWith).isPresent()) {
                        throw new IOException("Input/output error");
                    }
                    super.force();
                }
            };
        }
    }
}
