package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A replica that was down while the others trimmed their logs is brought up by a snapshot, under load. */
@LongRun
class SnapshotIT {

    private static final String TOPIC = "snapshots";
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final String BODY_PADDING = "x".repeat(8000);

    /** Small files, and a log that is soon too large. */
    private static final Map<String, String> SETTINGS = Map.of(
            "ARGOSY_RAFT_SEGMENT_SIZE", "1MiB",
            "ARGOSY_RAFT_MAX_BYTES", "12MiB",
            "ARGOSY_TOPIC_QUEUES", "1");

    @Test
    void replicaBehindTheTrimmedLogCatchesUpUnderLoadAndHasAllMessages() throws Exception {
        try (TestCluster cluster = TestCluster.start("snapshot", SETTINGS)) {
            send(cluster, 0, 300);
            int behind = cluster.awaitLeader() % 3 + 1;
            cluster.kill(behind);
            long had = ReplicaLogComparer.lastIndex(cluster, behind);
            int sent = 300;
            // Until what it needs next is gone: only a snapshot can help then.
            while (firstSegment(cluster, cluster.awaitLeader()) <= had + 1) {
                send(cluster, sent, sent + 300);
                sent += 300;
                assertThat(sent).as("messages until the leader trims").isLessThan(20_000);
            }

            AtomicBoolean enough = new AtomicBoolean();
            int from = sent;
            CompletableFuture<Void> load = CompletableFuture.runAsync(
                    () -> {
                        for (int i = from; !enough.get(); i += 20) {
                            send(cluster, i, i + 20);
                        }
                    },
                    Background.THREADS);
            cluster.restart(behind);
            await().atMost(TIMEOUT).until(() -> cluster.readLog(behind).contains("a snapshot is installed"));
            enough.set(true);
            load.join(); // fails here if a send did

            await().atMost(TIMEOUT).untilAsserted(() -> {
                String status = cluster.cliOutput("cluster", "status", "--timeout", "60s");
                assertThat(status).doesNotContain("is fetching").doesNotContain("is missing the log");
            });
            List<String> expected = cluster.storedBodies(cluster.awaitLeader(), TOPIC);
            assertThat(expected).isNotEmpty();
            Leadership.transfer(cluster, behind);
            assertHasAllRetainedMessages(cluster, expected);

            cluster.kill(behind);
            RunDirectoryCleaner.delete(cluster.replicaDirectory(behind).resolve("state"));
            cluster.restart(behind);
            await().atMost(TIMEOUT)
                    .until(() -> cluster.readLog(behind).matches("(?s).*the state is lost.*a snapshot is installed.*"));
            await().atMost(TIMEOUT).until(() -> cluster.isReady(behind));
            Leadership.transfer(cluster, behind);
            assertHasAllRetainedMessages(cluster, expected);
            cluster.runScript("kill", "all");
            assertThat(ReplicaLogComparer.compare(cluster)).startsWith(ReplicaLogComparer.EQUAL_LOGS_MESSAGE);
        }
    }

    /** The log stays near its limit, so the oldest messages may be deleted between two reads. */
    private static void assertHasAllRetainedMessages(TestCluster cluster, List<String> expected) {
        List<String> stored = cluster.storedBodies(cluster.awaitLeader(), TOPIC);
        assertThat(stored).hasSizeGreaterThan(expected.size() / 4);
        assertThat(expected).containsSubsequence(stored);
        assertThat(stored.get(stored.size() - 1)).isEqualTo(expected.get(expected.size() - 1));
    }

    private static void send(TestCluster cluster, int from, int to) {
        try (RawGrpcClient client =
                new RawGrpcClient(cluster.replicaAddress(cluster.leader().orElse(1)), "snapshot-client")) {
            for (int i = from; i < to; i++) {
                Message message = RawGrpcClient.message(TOPIC, "ID" + i, i + "-" + BODY_PADDING)
                        .build();
                // A log that fills faster than it is trimmed rejects messages until the next retention check.
                await("message " + i + " is taken")
                        .atMost(TIMEOUT)
                        .pollInterval(Duration.ofMillis(100))
                        .pollDelay(Duration.ZERO)
                        .until(() -> client.send(message).getStatus().getCode() == Code.OK);
            }
        }
    }

    private static long firstSegment(TestCluster cluster, int replica) throws Exception {
        try (Stream<Path> files = Files.list(cluster.replicaDirectory(replica))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.matches("\\d{20}\\.log"))
                    .mapToLong(name -> Long.parseLong(name.substring(0, 20)))
                    .min()
                    .orElseThrow();
        }
    }
}
