package io.argosy.chaos;

import static io.argosy.chaos.HostListCluster.NAME_SERVER_PROCESS_KEY;
import static io.argosy.chaos.HostListCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Automatic bootstrap and replacement with real processes that share the files of {@code argosy cluster init}. */
@LongRun
class HostListIT {

    private static final String TOPIC = "orders";

    /** The log messages of a joining replica, one for each step of a replacement. */
    private static final List<String> JOIN_LOG_MESSAGES =
            List.of("restarting as replica", "agreed to add", "agreed to remove", "agreed to make");

    /** How long a test watches for a broker group that must not appear. Brokers look at least every two seconds. */
    private static final Duration OBSERVATION_PERIOD = Duration.ofSeconds(5);

    private Path directory;
    private HostListCluster cluster;

    @BeforeEach
    void writeConfigFiles(@TempDir Path temporary) {
        directory = temporary;
        cluster = new HostListCluster(directory);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** Each broker is up and waiting before the next process starts. 0 is the name server. */
    @ParameterizedTest
    @CsvSource({"0,1,2,3", "1,3,2,0", "2,0,1,3", "2,3,0,1", "3,1,0,2", "3,2,1,0"})
    void identicalConfigFilesFormOneGroupInAnyStartOrder(int first, int second, int third, int last) {
        for (int slot : List.of(first, second, third)) {
            cluster.start(slot);
            if (slot != NAME_SERVER_PROCESS_KEY) {
                cluster.awaitReadiness("waiting for", slot);
            }
        }

        cluster.start(last);

        cluster.awaitReady(1, 2, 3);
        awaitVoters(1, 2, 3);
    }

    @Test
    void diskReplacementUnderLoadSurvivesAReplicaKillAtEachStep() throws Exception {
        startAll();
        List<String> acknowledged;
        try (SteadyLoad load = new SteadyLoad(cluster.endpoints(), TOPIC)) {
            for (int slot = 1; slot <= 3; slot++) {
                cluster.wipe(slot);
                for (String step : JOIN_LOG_MESSAGES) {
                    runUntil(slot, step);
                    cluster.kill(slot);
                    load.awaitProgress();
                }
                cluster.start(slot);
                cluster.awaitReady(slot);
            }
            awaitVoters(11, 12, 13);

            // The disk of a replacement is lost too, just after the old voter has been removed.
            cluster.wipe(1);
            runUntil(1, "agreed to remove");
            cluster.wipe(1);
            load.awaitProgress();
            cluster.start(1);
            cluster.awaitReady(1);
            acknowledged = load.finish();
        }

        awaitVoters(12, 13, 31);
        assertThat(storedMessages()).containsExactlyInAnyOrderElementsOf(acknowledged);
        System.out.println("acknowledged and read back: " + acknowledged.size());
    }

    @Test
    void replacementReplicaIsReadyOnlyOnceItHasAllRetainedMessages() throws Exception {
        try (ArgosyClient client = TestCluster.client(cluster.endpoints()).build()) {
            Files.writeString(
                    cluster.brokerConfigFile(),
                    "raft.maxBytes: 32MiB\nraft.catchupBytesPerSecond: 2MiB\n",
                    StandardOpenOption.APPEND);
            startAll();
            try (Producer producer = client.producer().deliveryTimeout(TIMEOUT).build()) {
                byte[] body = new byte[256 << 10];
                new Random(1).nextBytes(body);
                // 36 MiB, which fit only after a trim.
                for (int i = 0; i < 144; i++) {
                    producer.send(Message.of(TOPIC, body));
                }
            }

            for (int slot = 1; slot <= 2; slot++) {
                cluster.wipe(slot);
                cluster.start(slot);
                cluster.awaitReady(slot);

                assertThat(cluster.readLog(slot)).contains("fetching a snapshot");
                assertThat(cluster.runCli("raft", "status")).doesNotContain("lacks messages");
            }
            awaitVoters(3, 11, 12);
        }
    }

    @Test
    void lossOfTwoOrAllDisksCreatesNoNewGroup() throws Exception {
        startAll();
        cluster.runCli("produce", TOPIC, "--queue", "0", "-m", "kept");
        // The survivor must have the message, which a majority without it may have acknowledged.
        cluster.kill(3);
        cluster.start(3);
        cluster.awaitReady(3);

        cluster.wipe(1, 2);
        cluster.start(1, 2);
        assertStaysUnready("the broker group has no leader", 1, 2);
        assertThat(cluster.readinessText(3)).contains("no leader is known");

        cluster.kill(1, 2, 3);
        cluster.runCli(
                "raft",
                "recover",
                "--data=" + cluster.dataDirectory(3),
                "--dead=1=" + cluster.peerAddress(1),
                "--dead=2=" + cluster.peerAddress(2),
                "--execute",
                "--group=g1");
        cluster.start(1, 2, 3);
        cluster.awaitReady(1, 2, 3);
        awaitVoters(3, 11, 12);
        assertThat(storedMessages()).containsExactly("kept");

        // Within the hour, the name server remembers the group.
        cluster.wipe(1, 2, 3);
        cluster.start(1, 2, 3);
        assertStaysUnready("broker group g1 has existed before", 1, 2, 3);

        // After the hour, nothing but the time tells this from a first start.
        cluster.wipe(1, 2, 3);
        cluster.kill(NAME_SERVER_PROCESS_KEY);
        Instant earlier = Instant.now().minus(Duration.ofMinutes(61));
        Files.writeString(
                cluster.brokerConfigFile(),
                Files.readString(cluster.brokerConfigFile())
                        .replaceFirst("bootstrap.at: .*", "bootstrap.at: " + earlier));
        cluster.start(NAME_SERVER_PROCESS_KEY, 1, 2, 3);
        assertStaysUnready("has passed", 1, 2, 3);

        var command = Pattern.compile("argosy (raft bootstrap --admin \\S+)").matcher(cluster.readinessText(2));
        assertThat(command.find()).isTrue();
        cluster.runCli(command.group(1).split(" ", -1));
        cluster.awaitReady(1, 2, 3);
    }

    @Test
    void emptyHostsRestoreABackupAndThenReplaceALostDisk() throws Exception {
        String backup = "file:" + Files.createDirectory(directory.resolve("backup"));
        Files.writeString(cluster.brokerConfigFile(), "backup.url: " + backup + "\n", StandardOpenOption.APPEND);
        startAll();
        cluster.runCli("backup", "enable");
        cluster.runCli("produce", TOPIC, "--queue", "0", "-m", "kept");
        await().atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IllegalStateException.class)
                .until(() -> cluster.runCli("backup", "status").contains("archiving"));
        cluster.runCli("backup", "hand-over", "--yes");

        cluster.wipe(1, 2, 3);
        Files.writeString(cluster.brokerConfigFile(), "restore.from: " + backup + "\n", StandardOpenOption.APPEND);
        cluster.start(1, 2, 3);
        cluster.awaitReadiness("argosy backup promote", 1, 2, 3);
        cluster.runCli("backup", "promote", "--take-over", "--yes", "--admin", cluster.adminAddress(1));
        cluster.awaitReady(1, 2, 3);
        awaitVoters(1, 2, 3);

        // The restore key is still in the file.
        cluster.wipe(1);
        cluster.start(1);
        cluster.awaitReady(1);
        awaitVoters(2, 3, 11);
        assertThat(storedMessages()).containsExactly("kept");
    }

    private void startAll() {
        cluster.start(NAME_SERVER_PROCESS_KEY, 1, 2, 3);
        cluster.awaitReady(1, 2, 3);
        awaitVoters(1, 2, 3);
    }

    /** Starts a broker and waits for a step. Being ready counts too, because a late kill can let a step slip by. */
    private void runUntil(int slot, String step) {
        cluster.start(slot);
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> cluster.readLog(slot).contains(step)
                        || cluster.readinessText(slot).startsWith("ready"));
    }

    private void assertStaysUnready(String reason, int... slots) {
        cluster.awaitReadiness(reason, slots);
        await().during(OBSERVATION_PERIOD).atMost(TIMEOUT).untilAsserted(() -> {
            for (int slot : slots) {
                assertThat(cluster.readinessText(slot)).contains(reason);
            }
        });
    }

    /** Waits until {@code argosy raft status} succeeds and lists exactly these members, all of them voters. */
    private void awaitVoters(Integer... ids) {
        await().atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IllegalStateException.class)
                .untilAsserted(() -> {
                    String status = cluster.runCli("raft", "status");
                    assertThat(Pattern.compile("(\\d+) +(VOTER|LEADER)")
                                    .matcher(status)
                                    .results()
                                    .map(row -> Integer.valueOf(row.group(1))))
                            .as(status)
                            .containsExactlyInAnyOrder(ids);
                    assertThat(status).doesNotContain("LEARNER");
                });
    }

    private List<String> storedMessages() throws Exception {
        try (RawGrpcClient client = new RawGrpcClient(cluster.address(1), "reader")) {
            return client.readBodies(TOPIC, 0);
        }
    }
}
