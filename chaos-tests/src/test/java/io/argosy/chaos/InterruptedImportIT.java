package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.PullConsumer;
import io.argosy.wire.testing.LongRun;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The ordinary run imports a file twice in {@code MessageCommandsTest}, and kills a leader in {@code ArgosyClusterTest}. */
@ExtendWith(SharedCluster.class)
@LongRun
class InterruptedImportIT {

    private static final int LINES = 100_000;
    private static final String TOPIC = "imported";
    private static final String FORMAT = "--format=%i,%v";
    private static final String NAME = "--producer-name=import";

    @Test
    void importThatIsKilledAndRunAgainAfterALeaderKillStoresEachLineOnce(TestCluster cluster, @TempDir Path directory)
            throws Exception {
        List<String> lines =
                IntStream.range(0, LINES).mapToObj(i -> "id-" + i + "," + i).toList();
        cluster.runCli("topic", "create", TOPIC, "--queues", "4");

        importAndKill(cluster, lines.subList(0, LINES * 6 / 10));
        cluster.killAndRestartLeader();
        Path file = Files.write(directory.resolve("lines"), lines);
        String report = cluster.runCli("produce", TOPIC, FORMAT, NAME, "--file=" + file);

        assertThat(report).contains("acknowledged 100,000, failed 0");
        int[] stored = cluster.runCli("consume", TOPIC, "--until-end")
                .lines()
                .mapToInt(line -> Integer.parseInt(line.substring(line.lastIndexOf(' ') + 1)))
                .sorted()
                .toArray();
        assertThat(stored).hasSize(LINES).isEqualTo(IntStream.range(0, LINES).toArray());
    }

    /** The input stays open, so that the import cannot end before it is killed. */
    private static void importAndKill(TestCluster cluster, List<String> lines) throws Exception {
        ProcessBuilder command = new ProcessBuilder(
                        TestCluster.homePath("scripts/argosy").toString(),
                        "produce",
                        TOPIC,
                        FORMAT,
                        NAME,
                        "--file=-",
                        "--timeout=60s",
                        "--endpoints=" + cluster.endpoints())
                .redirectErrorStream(true)
                .redirectOutput(cluster.directory().resolve("logs/import.log").toFile());
        command.environment().put("ARGOSY_PROFILE", "none");
        Process process = command.start();
        try (ArgosyClient client = cluster.newClient();
                PullConsumer reader = client.pullConsumer("import-reader").build()) {
            Writer input = process.outputWriter(UTF_8);
            input.write(String.join("\n", lines) + "\n");
            input.flush();
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> client.queues(TOPIC).stream()
                                    .mapToLong(reader::endOffset)
                                    .sum()
                            >= LINES / 2);
            assertThat(process.isAlive()).isTrue();
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
