package io.argosy.cli.backup;

import static io.argosy.cli.backup.StoredMessages.read;
import static io.argosy.cli.backup.StoredMessages.send;
import static io.argosy.cli.backup.StoredMessages.timeBetweenRequests;
import static io.argosy.cli.backup.StoredMessages.uncompressedProducer;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.archive.ArchiveKeys;
import io.argosy.archive.ObjectStore;
import io.argosy.archive.ObjectStores;
import io.argosy.archive.SampleArchive;
import io.argosy.archive.s3.S3Server;
import io.argosy.broker.leader.backup.BackupConfig;
import io.argosy.cli.ArgosyMain;
import io.argosy.cli.Run;
import io.argosy.cli.backup.StoredMessages.Position;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Producer;
import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.io.InputStream;
import java.lang.module.ModuleFinder;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a broker group with an encrypted backup on an S3 server. */
class S3BackupTest {

    private static final String URL = "s3://" + S3Server.BUCKET + "/prod";

    @TempDir
    private Path root;

    @BeforeEach
    void generateKey() {
        Run.of("backup keygen", keyFile().toString()).assertSucceeded();
    }

    @Test
    void encryptedBackupRestoresAllMessagesAfterTheDiskIsLost() throws Exception {
        try (S3Server s3 = S3Server.start(root.resolve("s3"));
                Site site = Site.withOneReplica(root, "site").useStore(encryptedStore(s3, URL))) {
            Map<Position, String> sent;
            try (ArgosyClient client = site.createGroupsWithBackup().client();
                    Producer producer = uncompressedProducer(client)) {
                sent = send(producer, "orders", "confidential-", 100);
            }
            site.awaitArchived();
            site.wipeAll();

            assertNoLogObjectContains(s3, "confidential-");
            assertThat(restoredMessages(site, Optional.empty(), "--take-over"))
                    .hasSize(100)
                    .isEqualTo(sent);
        }
    }

    @Test
    @LongRun
    void pointInTimeRestoreRejectsStaleHandlesOfRunningClients() throws Exception {
        try (S3Server s3 = S3Server.start(root.resolve("s3"));
                Site site = new Site(root, "site", 1).useStore(encryptedStore(s3, URL))) {
            RestoreTest.restoreWhileClientsKeepRunning(site);
        }
    }

    @Test
    @LongRun
    void stalledObjectStoreFailsNoSendButLeavesAGapInTheBackup() throws Exception {
        try (S3Server s3 = S3Server.start(root.resolve("s3"));
                Site site = new Site(root, "site", 1).useStore(encryptedStore(s3, URL))) {
            Map<Position, String> sentBeforeGap;
            Map<Position, String> retainedAfterGap;
            Instant beforeGap;
            Instant inGap;
            Instant afterGap;
            try (ArgosyClient client = site.createGroupsWithBackup().client();
                    Producer producer = uncompressedProducer(client)) {
                site.runOk("topic create orders --queues 4");
                sentBeforeGap = sendDuringFailover(site, producer);
                beforeGap = timeBetweenRequests();
                send(producer, "orders", "undone-", 1);
                site.awaitArchived();

                overflowLogWhileStoreIsStalled(site, client, s3);
                site.awaitBackupState("archiving");
                await().until(() -> site.backupStatuses().at("/0/gaps/0").hasNonNull("until"));
                JsonNode gaps = site.backupStatuses().at("/0/gaps");
                assertThat(gaps).hasSize(1);
                Instant gapStart = Instant.parse(gaps.at("/0/from").asText());
                Instant gapEnd = Instant.parse(gaps.at("/0/until").asText());
                inGap = gapStart.plus(Duration.between(gapStart, gapEnd).dividedBy(2));

                retainedAfterGap = new HashMap<>(send(producer, "orders", "after-gap-", 8));
                retainedAfterGap.putAll(read(client, "orders"));
                afterGap = timeBetweenRequests();
                send(producer, "orders", "undone-", 1);
                site.awaitArchived();
            }
            site.wipeAll();

            Run verified = verify(s3);
            verified.assertSucceeded();
            JsonNode timeline = verified.json().at("/items/0/timelines/0");
            assertThat(timeline.get("gaps")).hasSize(1);
            assertThat(timeline.get("restorable")).hasSize(2);
            assertNoLogObjectContains(s3, "before-gap-");

            assertThat(site.restoreAll(Optional.of(inGap)).awaitRestores("failed"))
                    .allSatisfy(row -> assertThat(row.get("problem").asText()).contains("restorable"));
            site.wipeAll();
            assertThat(restoredMessages(site, Optional.of(beforeGap), "--copy")).isEqualTo(sentBeforeGap);
            assertThat(restoredMessages(site, Optional.of(afterGap), "--take-over"))
                    .isEqualTo(retainedAfterGap);

            assertAlteredAndDeletedObjectsAreNamed(s3);
        }
    }

    @Test
    @LongRun
    void standbyFollowsTheBucketTakesOverAndFencesThePrimary() throws Exception {
        try (S3Server s3 = S3Server.start(root.resolve("s3"));
                Site primary = new Site(root, "primary", 1).useStore(encryptedStore(s3, URL));
                Site standby = new Site(root, "standby", 1).useStore(encryptedStore(s3, URL))) {
            Map<Position, String> expected = new HashMap<>();
            try (ArgosyClient client = primary.createGroupsWithBackup().client();
                    Producer producer = client.producer().build()) {
                expected.putAll(send(producer, "orders", "before-standby-", 10));
                standby.restoreAll(Optional.empty()).awaitRestores("following");
                expected.putAll(send(producer, "orders", "followed-", 10));
                StandbyTest.awaitReplayedAfter(standby, timeBetweenRequests());
            }

            standby.promote("--take-over");

            primary.awaitBackupState("taken-over");
            expected.putAll(standby.sendOrders("new-", 10));
            assertThat(standby.read("orders")).hasSize(30).isEqualTo(expected);
            standby.awaitArchived();
            Run verified = verify(s3);
            verified.assertSucceeded();
            assertThat(verified.json().at("/items/0/timelines").findValuesAsText("sealed"))
                    .containsExactly("true", "false");
        }
    }

    @Test
    @LongRun
    void s3WorksWithTheJdkModulesOfTheContainerImage() throws Exception {
        Matcher listed = Pattern.compile("for module in (jdk\\..*); do")
                .matcher(Files.readString(Path.of("../../scripts/package.sh")));
        assertThat(listed.find()).isTrue();
        String modules = Stream.of(listed.group(1).split(" "))
                .filter(module -> ModuleFinder.ofSystem().find(module).isPresent())
                .collect(Collectors.joining(",", "java.se,", ""));
        try (S3Server s3 = S3Server.start(root.resolve("s3"));
                ObjectStore store = ObjectStores.open(URL, s3.options())) {
            new SampleArchive(store, ArchiveKeys.NONE, "g1", root).append(5).commitCheckpoint(5, 1);
            Path output = root.resolve("output");
            ProcessBuilder command = new ProcessBuilder(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:TieredStopAtLevel=1",
                    "--limit-modules=" + modules,
                    "-cp",
                    System.getProperty("java.class.path"),
                    ArgosyMain.class.getName(),
                    "backup",
                    "verify",
                    "--from=" + URL,
                    "--s3-endpoint=" + s3.endpoint(),
                    "--s3-path-style",
                    "--read");
            command.environment().putAll(s3.environment());
            Process process = command.redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                assertThat(process.waitFor()).as(Files.readString(output)).isZero();
            } finally {
                process.destroyForcibly();
            }
        }
    }

    @Test
    @LongRun
    void handOverPrintsItsProgressWhileTheStoreIsStalledAndCanBeRepeated() throws Exception {
        try (S3Server s3 = S3Server.start(root.resolve("s3"));
                Site site = new Site(root, "site", 1).useStore(encryptedStore(s3, URL))) {
            site.createGroupsWithBackup();
            Run stalled;
            sendSignal(s3, "STOP");
            try {
                stalled = site.run("backup hand-over --yes --wait 6s");
            } finally {
                sendSignal(s3, "CONT");
            }

            assertThat(stalled.exitCode()).as(stalled.out()).isOne();
            assertThat(stalled.err())
                    .containsPattern("(?m)^g1 has \\S+B left to upload")
                    .contains("the hand-over is not complete after 6s");
            site.runOk("backup hand-over --yes").assertOutContains("handed over g1");
        }
    }

    @Test
    @LongRun
    void standbyStatusReportsAMissingBucketOnceAndOmitsTheLag() throws Exception {
        try (S3Server s3 = S3Server.start(root.resolve("s3"));
                Site site = new Site(root, "site", 1).useStore(encryptedStore(s3, "s3://absent/prod"))) {
            assertThat(site.restoreAll(Optional.empty()).awaitRestores("failed"))
                    .allSatisfy(row -> {
                        assertThat(row.get("problem").asText())
                                .startsWith("cannot list s3://absent/prod/g1/: NoSuchBucket")
                                .containsOnlyOnce("does not exist");
                        assertThat(row.hasNonNull("lagMillis")).isFalse();
                    });
        }
    }

    private static void assertNoLogObjectContains(S3Server s3, String text) throws IOException {
        try (ObjectStore store = ObjectStores.open(URL, s3.options())) {
            assertThat(logKeys(store))
                    .isNotEmpty()
                    .allSatisfy(key -> assertThat(new String(contentOf(store, key), ISO_8859_1))
                            .doesNotContain(text));
        }
    }

    private void assertAlteredAndDeletedObjectsAreNamed(S3Server s3) throws IOException {
        try (ObjectStore store = ObjectStores.open(URL, s3.options())) {
            String chunk = logKeys(store).stream()
                    .min(Comparator.comparing(S3BackupTest::nameOf))
                    .orElseThrow();
            byte[] bytes = contentOf(store, chunk);
            bytes[bytes.length / 2] ^= 1;
            store.delete(chunk);
            store.create(chunk, bytes);
            Run altered = verify(s3);
            store.delete(chunk);
            Run deleted = verify(s3);
            assertThat(List.of(altered, deleted)).allSatisfy(run -> {
                run.assertOutContains(nameOf(chunk));
                run.assertExitCode(5);
            });
        }
    }

    private static Map<Position, String> sendDuringFailover(Site site, Producer producer) {
        Site.Id leader = site.leader();
        var load =
                CompletableFuture.supplyAsync(() -> send(producer, "orders", "before-gap-", 200), Background.THREADS);
        site.stop(leader);
        Map<Position, String> sent = load.join();
        site.start(leader);
        site.awaitReady();
        return sent;
    }

    /** Sends twice the size of the log while the store's process is paused. */
    private static void overflowLogWhileStoreIsStalled(Site site, ArgosyClient client, S3Server s3) throws Exception {
        sendSignal(s3, "STOP");
        try (Producer producer = uncompressedProducer(client)) {
            // The producer retries, so only the leader's counters show that no attempt was rejected.
            List<String> rejectedBefore = rejectedRequests(site);
            send(producer, "orders", "stalled-", 1000, 50_000);

            assertThat(rejectedRequests(site)).isNotEmpty().isEqualTo(rejectedBefore);
            assertThat(site.backupStatuses().at("/0/gaps"))
                    .singleElement()
                    .matches(gap -> !gap.hasNonNull("until"), "is open");
            site.run("cluster status").assertOutContains("has a gap");
        } finally {
            sendSignal(s3, "CONT");
        }
    }

    private static List<String> rejectedRequests(Site site) throws IOException {
        URI metrics = URI.create("http://" + site.broker(site.leader()).opsAddress() + "/metrics");
        try (InputStream in = metrics.toURL().openStream()) {
            return new String(in.readAllBytes(), ISO_8859_1)
                    .lines()
                    .filter(line -> line.startsWith("argosy_refused_total"))
                    .toList();
        }
    }

    private static Map<Position, String> restoredMessages(Site site, Optional<Instant> time, String mode) {
        site.restoreAll(time).promote(mode);
        try (ArgosyClient client = site.client()) {
            return read(client, "orders");
        } finally {
            site.wipeAll();
        }
    }

    private static void sendSignal(S3Server s3, String signal) throws Exception {
        Process kill = new ProcessBuilder("sh", "-c", "kill -" + signal + " " + s3.pid()).start();
        assertThat(kill.waitFor()).isZero();
    }

    private Path keyFile() {
        return root.resolve("backup.key");
    }

    private BackupConfig encryptedStore(S3Server s3, String url) {
        var service = new BackupConfig.S3(
                Optional.of(s3.endpoint()),
                Optional.of(S3Server.REGION),
                true,
                BackupConfig.S3.DEFAULT.createOnlyHeader());
        return new BackupConfig(
                Optional.of(url), Optional.of(keyFile()), Duration.ofMillis(100), Duration.ofSeconds(2), 0, service);
    }

    private Run verify(S3Server s3) {
        return Run.of(
                "backup verify --read --output=json --s3-path-style --from=" + URL,
                "--key-file=" + keyFile(),
                "--s3-endpoint=" + s3.endpoint(),
                "--s3-region=" + S3Server.REGION);
    }

    private static List<String> logKeys(ObjectStore store) throws IOException {
        List<String> keys = new ArrayList<>();
        for (String timeline : store.listDirectories("g1/")) {
            store.list("g1/" + timeline + "/log/", "", 10_000).forEach(object -> keys.add(object.key()));
        }
        return keys;
    }

    private static byte[] contentOf(ObjectStore store, String key) throws IOException {
        return store.get(key, 0, ObjectStore.OBJECT_BYTES_MAX).orElseThrow();
    }

    private static String nameOf(String key) {
        return key.substring(key.lastIndexOf('/') + 1);
    }
}
