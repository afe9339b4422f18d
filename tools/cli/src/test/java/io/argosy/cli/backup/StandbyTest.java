package io.argosy.cli.backup;

import static io.argosy.cli.backup.RestoreTest.assertRejected;
import static io.argosy.cli.backup.Site.firstGroupReplica;
import static io.argosy.cli.backup.StoredMessages.message;
import static io.argosy.cli.backup.StoredMessages.read;
import static io.argosy.cli.backup.StoredMessages.send;
import static io.argosy.cli.backup.StoredMessages.uncompressedProducer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.archive.Archive;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.DirectoryStore;
import io.argosy.archive.Gap;
import io.argosy.cli.backup.StoredMessages.Position;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Producer;
import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows a backup with a standby site, and promotes it. */
class StandbyTest {

    private static final Optional<Instant> LATEST_RESTORE_POINT = Optional.empty();

    @TempDir
    private Path root;

    @Test
    void handOverLosesNothingAndFencesThePrimary() throws Exception {
        try (Site primary = Site.withOneReplica(root, "primary");
                Site standby = Site.withOneReplica(root, "standby");
                ArgosyClient client = primary.createGroupsWithBackup().client();
                Producer producer = client.producer().build()) {
            standby.restoreAll(LATEST_RESTORE_POINT).awaitRestores("following");
            Map<Position, String> acknowledged = send(producer, "orders", "kept-", 100);

            String[] options = handOverAndGetPromoteOptions(primary);
            assertThatThrownBy(() -> send(producer, "orders", "late-", 1))
                    .isInstanceOf(ArgosyException.Refused.class)
                    .hasMessageContaining("handed over to another cluster");
            assertThat(standby.tryPromote("--take-over", "--dry-run").out())
                    .containsPattern("g1 +store-owner +passed +fences");
            standby.promote(options).assertErrContains("the backup reaches");

            assertContinuesAfter(standby, acknowledged);
            primary.awaitBackupState("taken-over");
            assertThatThrownBy(() -> send(producer, "orders", "late-", 1))
                    .isInstanceOf(ArgosyException.Refused.class)
                    .hasMessageContaining("has taken over its backup");
        }
    }

    @Test
    @LongRun
    void handOverOfTwoBrokerGroupsUnderLoadLosesNothing() throws Exception {
        try (Site primary = new Site(root, "primary", 2);
                Site standby = new Site(root, "standby", 2)) {
            primary.createGroupsWithBackup().runOk("topic create orders --queues 2 --broker-group g1,g2");
            standby.restoreAll(LATEST_RESTORE_POINT).awaitRestores("following");
            assertThat(httpGet(standby, "/metrics").body()).contains("argosy_standby_lag_seconds");
            assertThat(httpGet(standby, "/readyz")).satisfies(response -> {
                assertThat(response.statusCode()).isEqualTo(503);
                assertThat(response.body()).contains("a standby of file:");
            });
            Map<Position, String> acknowledged = new ConcurrentHashMap<>();
            try (ArgosyClient client = primary.client();
                    Producer producer = client.producer().build()) {

                var load = CompletableFuture.runAsync(
                        () -> {
                            for (int i = 0; ; i++) {
                                acknowledged.putAll(send(producer, "orders", i + "-", 1));
                            }
                        },
                        Background.THREADS);
                await().until(() -> StoredMessages.brokerGroupCount(acknowledged) == 2);

                standby.promote(handOverAndGetPromoteOptions(primary));

                assertThatThrownBy(load::join).hasCauseInstanceOf(ArgosyException.class);
            }
            assertContinuesAfter(standby, acknowledged);
        }
    }

    @Test
    @LongRun
    void takeOverFencesTheOldPrimaryAndASecondStandbyFollowsTheNewPrimary() throws Exception {
        try (Site primary = new Site(root, "primary", 1);
                Site first = new Site(root, "first", 1);
                Site second = new Site(root, "second", 1)) {
            Map<Position, String> expected;
            try (ArgosyClient client = primary.createGroupsWithBackup().client();
                    Producer producer = client.producer().build()) {

                expected = send(producer, "orders", "kept-", 10);
                Instant time = StoredMessages.timeBetweenRequests();
                send(producer, "orders", "undone-", 10);
                primary.awaitArchived();
                second.restoreAll(LATEST_RESTORE_POINT).awaitRestores("following");

                first.restoreAll(Optional.of(time)).promote("--take-over");

                await().untilAsserted(() -> assertThatThrownBy(
                                () -> producer.send(message("orders", "late").build()))
                        .isInstanceOf(ArgosyException.class));
                assertThat(primary.backupStatuses().get(0).get("state").asText())
                        .isEqualTo("taken-over");
            }
            primary.stopAll();
            Instant beforeLast = StoredMessages.timeBetweenRequests();
            expected.putAll(first.sendOrders("new-", 3));
            first.awaitArchived();
            first.stopAll();

            awaitReplayedAfter(second, beforeLast);
            second.promote("--take-over");

            assertThat(second.read("orders")).isEqualTo(expected);
        }
    }

    @Test
    @LongRun
    void unreadMessagesKeptPastATrimReachTheStandbyAndItsBackup() throws Exception {
        try (Site primary = new Site(root, "primary", 1);
                Site standby = new Site(root, "standby", 1)) {
            primary.createGroupsWithBackup().runOk("topic create invoices --queues 1");
            standby.restoreAll(LATEST_RESTORE_POINT).awaitRestores("following");
            Map<Position, String> unread;
            try (ArgosyClient client = primary.client();
                    Producer producer = uncompressedProducer(client)) {
                unread = send(producer, "invoices", "invoice-", 20, 10_000);
                var leaderLog = primary.broker(primary.leader()).node();
                long lastInvoiceIndex = leaderLog.status().appliedIndex();
                await().until(() ->
                        !send(producer, "clicks", "click-", 30, 100_000).isEmpty()
                                && leaderLog.status().firstIndex() > lastInvoiceIndex);
                primary.runOk("topic truncate invoices --queue 0 --before 5 --yes");
                unread.keySet().removeIf(place -> place.offset() < 5);
            }

            primary.runOk("backup hand-over --yes");
            standby.promote("--take-over");

            assertThat(standby.read("invoices")).isEqualTo(unread);
            standby.awaitArchived();
            standby.wipeAll();
            standby.restoreAll(LATEST_RESTORE_POINT).promote("--copy");
            assertThat(standby.read("invoices")).isEqualTo(unread);
        }
    }

    @Test
    @LongRun
    void replicasThatMissThePromotionOrLoseTheirDisksJoinLater() throws Exception {
        try (Site primary = new Site(root, "primary", 1);
                Site standby = new Site(root, "standby", 1);
                ArgosyClient client = primary.createGroupsWithBackup().client();
                Producer producer = client.producer().build()) {
            standby.restoreAll(LATEST_RESTORE_POINT).awaitRestores("following");
            standby.wipe(firstGroupReplica(1));
            standby.restore(firstGroupReplica(1), LATEST_RESTORE_POINT);
            Map<Position, String> expected = send(producer, "orders", "kept-", 10);
            primary.awaitArchived();
            standby.awaitRestores("following");
            standby.stop(firstGroupReplica(3));
            standby.promote("--copy");

            // Replica 3 returns while the others are down, and follows the primary past the end of the copy.
            standby.stopAll();
            Instant promoted = StoredMessages.timeBetweenRequests();
            send(producer, "orders", "only-in-primary-", 10);
            standby.restore(firstGroupReplica(3), LATEST_RESTORE_POINT);
            awaitReplayedAfter(standby, promoted);
            standby.restore(firstGroupReplica(1), LATEST_RESTORE_POINT);
            standby.restore(firstGroupReplica(2), LATEST_RESTORE_POINT);
            standby.awaitReady();
            standby.runOk("raft transfer --to 3");
            assertThat(standby.read("orders")).isEqualTo(expected);

            // With the restore keys still in place, a new disk waits to be added like any other.
            standby.wipe(firstGroupReplica(2));
            standby.restore(firstGroupReplica(2), LATEST_RESTORE_POINT);
            await().until(() -> standby.runningBroker(firstGroupReplica(2)).isPresent());
            assertThat(standby.broker(firstGroupReplica(2)).node().status().lastIndex())
                    .isZero();
        }
    }

    @Test
    @LongRun
    void leftoverDataDirectoryIsReportedAndBlocksTheRestoreUntilRemoved() throws Exception {
        try (Site site = new Site(root, "site", 1)) {
            Map<Position, String> expected = site.createGroupsWithBackup().sendOrders("kept-", 10);
            site.awaitArchived();
            site.stopAll();
            site.wipe(firstGroupReplica(1));
            site.wipe(firstGroupReplica(3));

            site.restoreAll(LATEST_RESTORE_POINT);
            await().untilAsserted(() -> assertThat(
                            site.restoreStatuses().at("/0/problem").asText())
                    .contains("replica 2", "move its data directory aside"));
            site.wipe(firstGroupReplica(2));
            site.restore(firstGroupReplica(2), LATEST_RESTORE_POINT);
            site.promote("--take-over");

            assertThat(site.read("orders")).isEqualTo(expected);
        }
    }

    @Test
    @LongRun
    void standbyPromotedAsACopyUsesTheLongestReplicaLogIfTheObjectStoreIsDown() throws Exception {
        try (Site primary = new Site(root, "primary", 1);
                Site standby = new Site(root, "standby", 1)) {
            Map<Position, String> expected;
            try (ArgosyClient client = primary.createGroupsWithBackup().client();
                    Producer producer = client.producer().build()) {
                standby.restoreAll(LATEST_RESTORE_POINT).awaitRestores("following");
                standby.stop(firstGroupReplica(1));
                standby.stop(firstGroupReplica(2));
                expected = send(producer, "orders", "kept-", 10);
                Instant sent = StoredMessages.timeBetweenRequests();
                send(producer, "other", "later-", 1);
                awaitReplayedAfter(standby, sent);
            }
            primary.stopAll();
            standby.stopAll();
            Files.move(primary.backupDir(), root.resolve("unmounted"));
            Files.createDirectory(primary.backupDir());
            standby.restoreAll(LATEST_RESTORE_POINT).awaitRestores("failed");

            assertRejected(standby.tryPromote("--take-over"), "--copy promotes what was replayed");
            standby.promote("--copy").assertErrContains("may lack newer entries");

            assertThat(standby.read("orders")).isEqualTo(expected);
        }
    }

    @Test
    @LongRun
    void standbyResumesAfterABackupGapButARestoreTimeInTheGapIsRejected() throws Exception {
        try (Site primary = new Site(root, "primary", 1);
                Site standby = new Site(root, "standby", 1);
                ArgosyClient client = primary.createGroupsWithBackup().client();
                Producer producer = uncompressedProducer(client)) {
            standby.restoreAll(LATEST_RESTORE_POINT).awaitRestores("following");
            Path unmounted = Files.move(primary.backupDir(), root.resolve("unmounted"));
            Files.createFile(primary.backupDir());
            Map<Position, String> invoices = send(producer, "invoices", "invoice-", 20, 10_000);
            // More than the log of 24 MiB and the four chunks of 8 MiB that the leader can still upload from memory.
            send(producer, "orders", "first-", 620, 100_000);
            await().until(() -> !primary.backupStatuses().get(0).get("gaps").isEmpty());
            primary.run("cluster status").assertExitCode(5);
            await().untilAsserted(() -> assertThat(httpGet(primary, "/metrics").body())
                    .containsPattern("argosy_backup_gaps_total\\S* 1")
                    .containsPattern("argosy_backup_recent_gaps\\S* 1"));
            Files.delete(primary.backupDir());
            Files.move(unmounted, primary.backupDir());
            Instant afterGap = StoredMessages.timeBetweenRequests();
            Map<Position, String> last = send(producer, "orders", "last-", 5);
            primary.awaitArchived();

            awaitReplayedAfter(standby, afterGap);
            standby.promote("--copy");

            try (ArgosyClient reader = standby.client()) {
                assertThat(read(reader, "orders")).containsAllEntriesOf(last);
                assertThat(read(reader, "invoices")).as("saved during the gap").isEqualTo(invoices);
            }
            standby.wipeAll();
            // The leader keeps some chunks in memory during the outage, so only the journal knows where the gap begins.
            Archive archive = new Archive(new DirectoryStore(primary.backupDir()), ArchiveKeys.NONE, "g1");
            Gap gap = archive.currentTimeline().orElseThrow().head().gaps().get(0);
            Instant inGap = gap.lastBeforeGap().time().plusMillis(1);
            standby.restoreAll(Optional.of(inGap)).awaitRestores("failed");
            assertRejected(standby.tryPromote("--copy"), "in a gap", "nearest earlier", "nearest later");
        }
    }

    @Test
    @LongRun
    void clonedBrokerGroupIsDetectedAndNeverMixedIntoTheBackup() throws Exception {
        try (Site original = new Site(root, "original", 1);
                Site clone = new Site(root, "clone", 1)) {
            original.createGroupsWithBackup().stopAll();
            copy(root.resolve("original"), root.resolve("clone"));
            original.replicaIds().forEach(original::start);
            original.awaitReady();
            Map<Position, String> expected = original.sendOrders("original-", 10);
            original.awaitArchived();

            clone.replicaIds().forEach(clone::start);
            clone.awaitReady();
            clone.sendOrders("clone-", 40);
            clone.awaitBackupState("diverged");
            original.stopAll();
            clone.wipeAll();
            clone.restoreAll(LATEST_RESTORE_POINT).promote("--copy");
            assertThat(clone.read("orders")).isEqualTo(expected);
        }
    }

    /** Hands over, and returns the printed options of the promotion. */
    private static String[] handOverAndGetPromoteOptions(Site primary) {
        String printed = primary.runOk("backup hand-over --yes").out();
        return Pattern.compile("--take-over( --expect-mark \\S+)+")
                .matcher(printed)
                .results()
                .findFirst()
                .orElseThrow()
                .group()
                .split(" ", -1);
    }

    /** Checks that a promoted site has the acknowledged messages, and stores new ones at other offsets. */
    private static void assertContinuesAfter(Site promoted, Map<Position, String> acknowledged) {
        assertThat(promoted.read("orders")).containsAllEntriesOf(acknowledged);
        assertThat(promoted.sendOrders("new-", 10))
                .doesNotContainKeys(acknowledged.keySet().toArray(Position[]::new));
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    static void awaitReplayedAfter(Site standby, Instant time) {
        await().untilAsserted(() -> assertThat(standby.awaitRestores("following"))
                .allMatch(row -> Instant.parse(row.get("replayedTo").asText()).isAfter(time)));
    }

    private static HttpResponse<String> httpGet(Site site, String path) throws IOException, InterruptedException {
        URI uri = URI.create(
                "http://" + site.config(firstGroupReplica(1)).listen().ops() + path);
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
    }
}
