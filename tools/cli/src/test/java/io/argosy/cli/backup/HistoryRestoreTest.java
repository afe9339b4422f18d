package io.argosy.cli.backup;

import static io.argosy.cli.backup.Site.firstGroupReplica;
import static io.argosy.cli.backup.StoredMessages.send;
import static io.argosy.cli.backup.StoredMessages.timeBetweenRequests;
import static io.argosy.cli.backup.StoredMessages.uncompressedProducer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.admin.CliExitCodes;
import io.argosy.broker.log.HistoryDirectory;
import io.argosy.broker.log.HistoryFileName;
import io.argosy.cli.Run;
import io.argosy.cli.backup.StoredMessages.Position;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores messages that the primary has moved from its log to history files. */
@LongRun
class HistoryRestoreTest {

    @TempDir
    private Path root;

    private static Site withTopics(Site site) {
        site.createGroupsWithBackup().runOk("topic create orders --queues 1 --retention 3000d");
        site.runOk("topic create flood --queues 1");
        return site;
    }

    private static void floodUntil(Site site, Callable<Boolean> done) {
        try (ArgosyClient client = site.client();
                Producer producer = uncompressedProducer(client)) {
            await().until(() -> {
                send(producer, "flood", "", 5, 200_000);
                site.awaitArchived();
                return done.call();
            });
        }
    }

    private static void moveWholeLog(Site site) {
        long lastIndex = site.broker(site.leader()).node().status().appliedIndex();
        floodUntil(site, () -> site.broker(site.leader()).node().status().firstIndex() > lastIndex);
        assertThat(historyFiles(site)).isNotEmpty();
    }

    private static List<Path> historyFiles(Site site) {
        Path directory = site.config(site.leader()).dataDir().resolve(HistoryDirectory.NAME);
        return Stream.of(directory.toFile().list())
                .filter(name -> HistoryFileName.parse(name).isPresent())
                .map(directory::resolve)
                .toList();
    }

    @Test
    void restoresTheTimesBeforeAMoveAfterItAndAfterADrop() throws Exception {
        Map<Instant, Map<Position, String>> expected = new LinkedHashMap<>();
        try (Site primary = withTopics(Site.withOneReplica(root, "primary"))) {
            Map<Position, String> orders = primary.sendOrders("moved-", 20);
            expected.put(timeBetweenRequests(), orders);
            moveWholeLog(primary);
            expected.put(timeBetweenRequests(), orders);
            List<Path> files = historyFiles(primary);
            long historyBytes =
                    files.stream().mapToLong(file -> file.toFile().length()).sum();
            primary.runOk("topic truncate orders --yes");
            Map<Position, String> later = primary.sendOrders("later-", 5);
            moveWholeLog(primary);
            floodUntil(primary, () -> files.stream().noneMatch(Files::exists));
            expected.put(timeBetweenRequests(), later);
            primary.sendOrders("too-late-", 1);
            primary.awaitArchived();
            Run verified = Run.of("backup", "verify", "--read", "--from", "file:" + primary.backupDir(), "-o", "json");
            assertThat(verified.assertSucceeded()
                            .items()
                            .at("/0/timelines/0/historyBytes")
                            .asLong())
                    .isGreaterThanOrEqualTo(historyBytes);
        }

        for (var time : expected.entrySet()) {
            try (Site restored =
                    Site.withOneReplica(root, "restored" + time.getKey().toEpochMilli())) {
                restored.restoreAll(Optional.of(time.getKey())).awaitRestores("ready");
                restored.promote("--copy");
                assertThat(restored.read("orders")).isEqualTo(time.getValue());
            }
        }
    }

    @Test
    void restoresACompactedTopicWithItsGaps() throws Exception {
        List<String> survivors = List.of("0/1  b1", "0/4  a3", "0/5  c2");
        try (Site primary = withTopics(Site.withOneReplica(root, "primary"))) {
            primary.runOk("topic create table --queues 1 --cleanup-policy compact --max-compaction-lag 1ms");
            for (String value : List.of("a1", "b1", "a2", "c1", "a3", "c2")) {
                primary.runOk("produce table --key " + value.charAt(0) + " -m " + value);
            }
            await().untilAsserted(() -> assertThat(
                            primary.runOk("consume table --until-end").lines())
                    .isEqualTo(survivors));
            moveWholeLog(primary);
        }

        try (Site restored = Site.withOneReplica(root, "restored")) {
            restored.restoreAll(Optional.empty()).awaitRestores("following");
            restored.promote("--copy");

            assertThat(restored.runOk("consume table --until-end").lines()).isEqualTo(survivors);
        }
    }

    @Test
    void standbyFollowsAMoveAndIsPromotedWithoutTheStore() throws Exception {
        try (Site primary = withTopics(Site.withOneReplica(root, "primary"));
                Site standby = Site.withOneReplica(root, "standby")) {
            standby.restoreAll(Optional.empty()).awaitRestores("following");
            Map<Position, String> orders = primary.sendOrders("moved-", 20);
            moveWholeLog(primary);
            Instant moved = timeBetweenRequests();
            primary.runOk("topic create later");
            StandbyTest.awaitReplayedAfter(standby, moved);
            primary.stopAll();
            standby.stopAll();
            Files.move(primary.backupDir(), root.resolve("unmounted"));
            Files.createDirectory(primary.backupDir());

            standby.restoreAll(Optional.empty()).awaitRestores("failed");
            standby.promote("--copy");

            assertThat(standby.read("orders")).isEqualTo(orders);
        }
    }

    @Test
    void brokerDownloadsAFileThatNoReplicaHasFromTheBackup() throws Exception {
        try (Site site = withTopics(Site.withOneReplica(root, "site"))) {
            Map<Position, String> orders = site.sendOrders("moved-", 20);
            moveWholeLog(site);
            List<Path> files = historyFiles(site);
            site.stopAll();
            for (Path file : files) {
                Files.delete(file);
            }

            site.start(firstGroupReplica(1));
            site.awaitReady();

            await().until(() -> files.stream().allMatch(Files::exists));
            assertThat(site.read("orders")).isEqualTo(orders);
        }
    }

    @Test
    void consumeUntilEndFailsIfNeitherAReplicaNorTheBackupHasAFile() throws Exception {
        try (Site site = withTopics(Site.withOneReplica(root, "site"))) {
            site.sendOrders("lost-", 20);
            moveWholeLog(site);
            List<Path> files = historyFiles(site);
            site.stopAll();
            deleteHistoryObjects(site);
            for (Path file : files) {
                Files.delete(file);
            }
            site.start(firstGroupReplica(1));
            site.awaitReady();

            site.run("consume orders --until-end --timeout 3s")
                    .assertFailed(CliExitCodes.NOT_REACHABLE, "has more messages", "argosy cluster status");
        }
    }

    @Test
    void salvageSkipsTheMessagesOfAMissingFile() throws Exception {
        try (Site site = withTopics(new Site(root, "site", 1))) {
            site.sendOrders("lost-", 20);
            moveWholeLog(site);
            site.sendOrders("kept-", 1);
            site.awaitArchived();
            site.wipeAll();
            deleteHistoryObjects(site);

            site.enableSalvage().restoreAll(Optional.empty()).awaitRestores("following");
            RestoreTest.assertRejected(site.tryPromote("--take-over"), "topic orders queue 0: offsets 0 to 19");
            site.promote("--take-over", "--accept-loss", "damaged-messages");

            try (ArgosyClient client = site.client();
                    PullConsumer consumer = client.pullConsumer("reader").build()) {
                consumer.assign(client.queues("orders").get(0), 0);
                List<ReceivedMessage> read = new ArrayList<>();
                await().until(() -> read.addAll(consumer.poll(Duration.ofSeconds(1))));
                assertThat(read).map(StoredMessages::body).containsExactly("kept-0");
            }
            site.awaitBackupState("archiving");
        }
    }

    private static void deleteHistoryObjects(Site site) throws IOException {
        try (Stream<Path> objects = Files.list(site.backupDir().resolve("g1/history"))) {
            for (Path object : objects.toList()) {
                Files.delete(object);
            }
        }
    }
}
