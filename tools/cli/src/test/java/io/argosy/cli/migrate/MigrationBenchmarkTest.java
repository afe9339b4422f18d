package io.argosy.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.broker.BrokerConfig;
import io.argosy.cli.backup.Site;
import io.argosy.cli.migrate.source.ClientProgram;
import io.argosy.cli.migrate.source.NetworkNamespace;
import io.argosy.cli.migrate.source.RealRocketMq;
import io.argosy.cli.migrate.source.RealRocketMq.Layout;
import io.argosy.cli.migrate.source.RealRocketMq.Mode;
import io.argosy.cli.migrate.source.RealRocketMq.Version;
import io.argosy.client.QueueRef;
import io.argosy.embedded.topology.Topology;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Measures a migration from one DLedger node to one replica, and prints the figures. They need an idle machine, and {@code -Dargosy.optimize=true}. */
@LongRun
@ExtendWith(NetworkNamespace.class)
final class MigrationBenchmarkTest {

    private static final int PENDING_COUNT = 100_000;
    private static final int RECALLED_COUNT = 100;
    private static final int BACKLOG_COUNT = 30_000;
    private static final int ROUNDS = 3;

    @Test
    void pendingMessagesDoNotDelayTheOpeningAndABacklogNeedsNoMemory(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        try (var rocketMq =
                        RealRocketMq.start(directory.resolve("rocketmq"), Layout.of(Version.V5, Mode.DLEDGER, 1, 1));
                var site = new Site(directory, "argosy", Topology.ofReplicas(1))
                        .configure(config -> config.withRaft(new BrokerConfig.Raft(
                                config.raft().timing(), config.raft().limits(), BrokerConfig.Raft.DEFAULT.storage())))
                        .createGroups()) {
            var tool = new MigrationTool(site, directory);
            measureCopies(rocketMq, site, tool);
            measureCutOver(rocketMq, site, tool);
        }
    }

    /** Both readers run in new JVMs with the same options, and read the whole backlog of 1 KiB messages from the page cache. */
    private static void measureCopies(RealRocketMq rocketMq, Site site, MigrationTool tool) throws Exception {
        rocketMq.createTopic("backlog", 8);
        send(rocketMq, BACKLOG_COUNT);
        copy(site, tool, BACKLOG_COUNT);
        send(rocketMq, 9 * BACKLOG_COUNT);
        for (int round = 0; round < ROUNDS; round++) {
            String rate = rocketMq.program("MigrationLoad.java", "pull backlog " + 10 * BACKLOG_COUNT)
                    .awaitExit()
                    .lines("rate")
                    .get(0)
                    .get(0);
            System.out.println("FIGURE RocketMQ's pull consumer: " + rate + " messages/s");
            copy(site, tool, 10 * BACKLOG_COUNT);
        }
    }

    private static void send(RealRocketMq rocketMq, int count) throws InterruptedException {
        ClientProgram producer =
                rocketMq.client(RealRocketMq.NAME_SERVER, "produce backlog size=1024 batch=200 count=" + count);
        assertThat(producer.awaitExit().lines("failed")).isEmpty();
    }

    /** The larger backlog is twice the size of the tool's heap. */
    private static void copy(Site site, MigrationTool tool, int count) throws Exception {
        ClientProgram follower = tool.start("follow backlog --once -o json --from " + RealRocketMq.NAME_SERVER);
        Path status = Path.of("/proc", Long.toString(follower.process().pid()), "status");
        List<String> peaks = new ArrayList<>();
        await().atMost(MigrationTool.WAIT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> {
                    if (follower.process().isAlive()) {
                        Files.readAllLines(status).stream()
                                .filter(line -> line.startsWith("VmHWM"))
                                .forEach(peaks::add);
                    }
                    return !follower.process().isAlive();
                });
        JsonNode result = resultOf(follower.awaitExit().output());
        assertThat(result.path("messages").asInt()).isEqualTo(count);
        System.out.println("FIGURE copy of " + count + ": "
                + 1000L * count / result.path("millis").asLong() + " messages/s, "
                + peaks.get(peaks.size() - 1).replaceAll("\\s+", " "));
        site.run("migrate rocketmq abandon --yes backlog").assertSucceeded();
    }

    private static JsonNode resultOf(String output) throws IOException {
        return JsonDocuments.MAPPER.readTree(output.substring(output.indexOf('{')));
    }

    /** Some messages become due during the cut-over, and the others in the hour after it. */
    private static void measureCutOver(RealRocketMq rocketMq, Site site, MigrationTool tool) throws Exception {
        rocketMq.createTopic("reminders", 8);
        rocketMq.program("MigrationLoad.java", "delay reminders " + PENDING_COUNT + " " + RECALLED_COUNT)
                .awaitExit();
        ClientProgram soon =
                rocketMq.client(RealRocketMq.NAME_SERVER, "produce reminders prefix=soon pause=10 TIMER_DELAY_SEC=3");
        tool.run("follow reminders --once --from " + RealRocketMq.NAME_SERVER);

        JsonNode result = resultOf(tool.run("cut-over reminders --yes -o json"));

        System.out.println("FIGURE sealing to opening: " + result.path("sealedMillis") + " ms");
        assertThat(result.path("sealedMillis").asLong()).isBetween(1L, 10_000L);
        assertThat(result.path("pendingMessages").asInt()).isGreaterThanOrEqualTo(PENDING_COUNT);
        assertThat(tool.run("verify reminders")).contains("found 0 problems");
        Set<String> expected = new HashSet<>();
        soon.stop().lines("sent").forEach(line -> expected.add(line.get(0)));
        IntStream.range(0, PENDING_COUNT).forEach(number -> expected.add("delayed-" + number));
        site.advanceTime(Duration.ofHours(3));
        await().atMost(MigrationTool.WAIT)
                .until(() -> site.run("timer list -o json reminders").items().isEmpty());
        List<String> delivered = new ArrayList<>();
        for (int queueId = 0; queueId < 8; queueId++) {
            MigrationFixture.read(site, new QueueRef("reminders", "g1", queueId))
                    .forEach(message -> delivered.add(new String(message.body(), UTF_8)));
        }
        assertThat(delivered.stream().filter(body -> !expected.remove(body)).limit(10))
                .as("repeated or recalled")
                .isEmpty();
        assertThat(expected.stream().limit(10)).as("missing").isEmpty();
    }
}
