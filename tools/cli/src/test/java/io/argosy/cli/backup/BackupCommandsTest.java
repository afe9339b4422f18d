package io.argosy.cli.backup;

import static io.argosy.cli.TestClusters.awaitCommand;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.DirectoryStore;
import io.argosy.archive.JournalHead;
import io.argosy.archive.Seal;
import io.argosy.archive.TimelineOwner;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.embedded.DevCluster;
import io.argosy.server.config.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The backup of a cluster with two broker groups, from enabling it to a take-over. */
final class BackupCommandsTest extends ClusterPerClass {

    @Override
    protected DevCluster newCluster() {
        return TestClusters.start(directory, ports -> ports.withGroups(2));
    }

    private JsonNode status() throws IOException {
        return run("backup status -o json").json().path("items");
    }

    private void awaitStates(String... states) {
        awaitCommand().untilAsserted(() -> {
            JsonNode status = status();
            assertThat(status.findValuesAsText("state")).as("%s", status).containsExactly(states);
        });
    }

    private Archive archive() {
        return new Archive(new DirectoryStore(directory.resolve("backup")), ArchiveKeys.NONE, "g1");
    }

    private void expectResetRejected(String reason) {
        awaitCommand()
                .untilAsserted(() -> run("backup reset --broker-group g1 --yes").assertErrContains(reason));
    }

    private String leaderMetrics() throws IOException {
        HostPort ops = cluster.replicas().broker(cluster.replicas().leader()).opsAddress();
        try (InputStream in = URI.create("http://" + ops + "/metrics").toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private int leaderReadiness(String query) throws IOException {
        HostPort ops = cluster.replicas().broker(cluster.replicas().leader()).opsAddress();
        var connection = (HttpURLConnection)
                URI.create("http://" + ops + "/readyz" + query).toURL().openConnection();
        try {
            return connection.getResponseCode();
        } finally {
            connection.disconnect();
        }
    }

    private void expectFenced(String reason) throws IOException {
        assertThat(leaderReadiness("")).isEqualTo(503);
        assertThat(leaderReadiness("?exclude=backup"))
                .as("the Helm chart's probe")
                .isEqualTo(200);
        assertThat(leaderMetrics()).containsPattern("argosy_backup_fenced\\S* 1");
        for (Run rejected : List.of(
                run("produce orders -m late"),
                run("consume orders --group billing --count 1"),
                run("consume orders --from beginning --count 1"))) {
            assertThat(rejected.exitCode()).as(rejected.out()).isNotZero();
            assertThat(rejected.err()).contains(reason).doesNotContain("permission");
        }
    }

    @Test
    void backupSupportsEnableHandOverTakeOverAndReset() throws IOException {
        runOk("topic create orders --queues 1 --broker-group g1");
        run("backup alter --window 1d").assertErrContains("run 'argosy backup enable' first");
        run("backup enable --window 5s").assertErrContains("from 1m to 3650d");
        run("backup hand-over --yes").assertErrContains("is off instead of archiving");

        runOk("backup enable --window 3d").assertOutContains("g1, g2", "window of 3d");
        awaitStates("archiving", "archiving");
        assertThat(runOk("backup status").out()).containsPattern("g1 +archiving +\\d+s +\\d{4}-.*Z +0 ");
        assertThat(leaderMetrics())
                .containsPattern("argosy_backup_state\\S* 2")
                .containsPattern("argosy_backup_size_bytes\\S* [1-9]")
                .containsPattern("argosy_backup_broken\\S* 0")
                .containsPattern("argosy_backup_fenced\\S* 0");

        runOk("backup alter --window 1m")
                .assertOutContains("g2: history older than 1m is deleted after a grace period of one hour");

        cluster.replicas().killLeader();
        runOk("produce orders -m first");
        var leader = cluster.replicas().broker(cluster.replicas().leader());
        long acknowledgedIndex = leader.node().status().appliedIndex();
        awaitStates("archiving", "archiving");
        run("backup hand-over").assertExitCode(CliExitCodes.USAGE);
        Run handedOver = runOk("backup hand-over --yes");
        handedOver.assertErrContains("with restore.to, omit --expect-mark");
        JournalHead head = archive().currentTimeline().orElseThrow().head();
        assertThat(head.isRestorable(acknowledgedIndex)).isTrue();
        handedOver.assertOutContains("--take-over --expect-mark g1:" + head.timeline() + ":"
                + head.handOverIndex().orElseThrow() + " --expect-mark g2:");
        expectFenced("handed over to another cluster");

        runOk("backup hand-over --cancel");
        assertThat(leaderReadiness("")).isEqualTo(200);
        runOk("produce orders -m second");
        archive().seal(head.timeline(), new Seal(Seal.Reason.TAKE_OVER, new UUID(7, 7), head.writtenMillis()));
        awaitStates("taken-over", "archiving");
        expectFenced("has taken over its backup");
        run("cluster status").assertOutContains("broker group g1 rejects all sends and receives");
        expectResetRejected("has taken over this broker group's timeline");

        UUID successor = new UUID(8, 8);
        archive()
                .openWriter(successor, new TimelineOwner(new UUID(7, 7), 0), head.lastPosition(), head.writtenMillis());
        expectResetRejected("holds the backup of another cluster");
        Path successorDirectory = directory.resolve("backup/g1/" + successor);
        Files.writeString(successorDirectory.resolve("journal/0000000000000000001"), "damaged");
        expectResetRejected("move the directory of that timeline out of the store");
        Files.move(successorDirectory, directory.resolve("moved"));
        Files.move(directory.resolve("backup/g1/" + head.timeline()), directory.resolve("sealed"));
        expectResetRejected("every replica must check the store");
        cluster.replicas().start(cluster.replicas().dead().get(0));
        expectResetRejected("add --accept-two-primaries");
        awaitCommand().untilAsserted(() -> runOk("backup reset --broker-group g1 --yes --accept-two-primaries"));
        awaitStates("archiving", "archiving");
        runOk("consume orders --group billing --count 2").assertOutContains("first", "second");

        runOk("backup disable --yes");
        awaitStates("off", "off");
    }
}
