package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.chaos.ProcessCluster.ScriptResult;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.wire.testing.LongRun;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Adds and removes replicas under load. No send fails. */
@LongRun
class MembershipIT {

    private static final String TOPIC = "moving";

    /** A log that is soon trimmed, so that a new replica gets a snapshot and then backfills older segments. */
    private static final Map<String, String> SETTINGS = Map.of(
            "ARGOSY_RAFT_SEGMENT_SIZE", "1MiB",
            "ARGOSY_RAFT_MAX_BYTES", "32MiB");

    @AutoClose
    private TestCluster cluster;

    @BeforeEach
    void startCluster() {
        cluster = TestCluster.start("membership", SETTINGS);
    }

    @Test
    void everyReplicaIsReplacedWhileSendsContinue() throws Exception {
        fillUntilTrimmed();
        int wiped = cluster.awaitLeader() % 3 + 1;
        int founder = wiped % 3 + 1;
        int lastFounder = founder % 3 + 1;
        String old = newestMessageId("filling");
        List<String> acknowledged;
        try (SteadyLoad load = new SteadyLoad(cluster, TOPIC)) {
            cluster.kill(wiped);
            cluster.wipeData(wiped);
            cluster.restartWithoutWaiting(wiped);
            load.awaitProgress();
            assertThat(cluster.readLog(wiped)).contains("store is empty and belongs to no group");
            assertRejected(
                    "if its disk is new or was wiped it needs a new id",
                    "add",
                    wiped,
                    "--peer",
                    cluster.peerAddress(wiped));

            // The new replica finishes backfilling before it becomes a voter, so it can lead at once.
            cluster.replaceReplica(wiped, 4);
            assertThat(cluster.readLog(4)).contains("a snapshot is installed");
            cluster.runCli("raft", "transfer", "--timeout", "60s", "--to", "4");
            assertThat(cluster.awaitLeader()).isEqualTo(4);
            load.awaitProgress();
            // The message is in a backfilled segment.
            assertThat(cluster.runCli("message", "get", old)).contains(old);

            cluster.addReplica(5);
            cluster.addReplica(6);
            load.awaitProgress();

            Leadership.transfer(cluster, founder);
            removeTheLeader(founder);
            load.awaitProgress();

            // The last founder goes: the group has moved to three new replicas.
            cluster.removeReplica(lastFounder);
            load.awaitProgress();
            acknowledged = load.finish();
            awaitHealthy();
        }

        List<String> stored = cluster.storedBodies(cluster.awaitLeader(), TOPIC);
        assertThat(stored).doesNotHaveDuplicates();
        assertThat(missingMessages(acknowledged, stored)).isEmpty();
        ScriptResult founderAgain = cluster.scriptResult("restart", Integer.toString(lastFounder));
        assertThat(founderAgain.exitCode()).isNotZero();
        assertThat(founderAgain.output()).contains("takes the number of a replica");
        restartWithManuallyRemovedReplica(founder);
        cluster.stop();
        assertThat(ReplicaLogComparer.compare(cluster, List.of(4, 5, 6), 0))
                .startsWith(ReplicaLogComparer.EQUAL_LOGS_MESSAGE);
    }

    private String newestMessageId(String topic) {
        return cluster.runCli("message", "list", topic, "--limit", "1", "-o", "jsonl")
                .replaceFirst("(?s).*\"messageId\":\"([0-9A-F]+)\".*", "$1");
    }

    /** Uses the CLI, so that the process keeps running. Clients must no longer be routed to it. */
    private void removeTheLeader(int leader) {
        cluster.runCli("raft", "remove", "--timeout", "60s", "--replica", Integer.toString(leader));
        assertRejected("ids cannot be reused", "add", leader, "--peer", cluster.peerAddress(leader));
        await().until(() -> cluster.readLog(leader).contains("no longer registered with name server"));
        await().until(() ->
                !cluster.cliOutput("cluster", "status", "--timeout", "60s").contains("g1/" + leader));
    }

    /** The script was not told of the removal: it starts that replica too, which is never ready. */
    private void restartWithManuallyRemovedReplica(int removed) {
        cluster.stop();
        String number = Integer.toString(removed);
        ScriptResult unknown = cluster.scriptResult("remove", number);
        assertThat(unknown.exitCode()).isEqualTo(1);
        assertThat(unknown.output())
                .contains("the broker group's members cannot be read")
                .contains("cluster.sh start");

        ScriptResult started = cluster.scriptResult("start");
        assertThat(started.exitCode()).as(started.output()).isEqualTo(5);
        assertThat(started.output())
                .contains("broker-" + removed + " was removed from the group")
                .contains("scripts/cluster.sh remove " + removed);
        assertThat(cluster.leader()).isPresent();
        assertThat(cluster.metrics(removed)).isEmpty();

        cluster.removeReplica(removed);
        cluster.stop();
        cluster.runScript("start");
    }

    private void assertRejected(String reason, String command, int replica, String... more) {
        List<String> arguments = new ArrayList<>();
        arguments.addAll(List.of("raft", command, "--timeout", "60s", "--replica", Integer.toString(replica)));
        arguments.addAll(List.of(more));
        ScriptResult result = cluster.cliResult(arguments.toArray(String[]::new));
        assertThat(result.exitCode()).isNotZero();
        assertThat(result.output()).contains(reason);
    }

    private void awaitHealthy() {
        await().untilAsserted(() -> assertThat(cluster.cliOutput("cluster", "status", "--timeout", "60s"))
                .doesNotContain("!!"));
    }

    /** Fills the log until every replica has trimmed it. The later load is too small to be trimmed. */
    private void fillUntilTrimmed() {
        byte[] body = "x".repeat(8000).getBytes(StandardCharsets.UTF_8);
        try (ArgosyClient client = cluster.newClient();
                Producer producer = client.producer().build()) {
            // Only the leader logs the trim, and the leader may change.
            while (IntStream.rangeClosed(1, 3)
                    .noneMatch(replica -> cluster.readLog(replica).contains("trimmed the log"))) {
                List<CompletableFuture<?>> sends = new ArrayList<>();
                for (int i = 0; i < 200; i++) {
                    sends.add(producer.sendAsync(Message.of("filling", body)));
                }
                CompletableFuture.allOf(sends.toArray(CompletableFuture[]::new)).join();
            }
        }
        await().until(() -> cluster.cliOutput("cluster", "status", "--timeout", "60s", "-o", "json")
                .lines()
                .filter(line -> line.contains("\"firstIndex\""))
                .noneMatch(line -> line.matches(".*\"firstIndex\" *: *1,.*")));
    }

    private static Set<String> missingMessages(List<String> acknowledged, List<String> stored) {
        Set<String> missing = new TreeSet<>(acknowledged);
        missing.removeAll(Set.copyOf(stored));
        return missing;
    }
}
