package io.argosy.cli.backup;

import static io.argosy.cli.TestClusters.awaitCommand;
import static io.argosy.cli.backup.StoredMessages.message;
import static io.argosy.cli.backup.StoredMessages.uncompressedProducer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.broker.Broker;
import io.argosy.broker.BrokerInternals;
import io.argosy.broker.CachedFiles;
import io.argosy.cli.Run;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Producer;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** The commands in a cluster whose broker group g1 has offloaded more than its cache holds, while g2 does not offload. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class OffloadCommandsTest {

    private static final int MESSAGES = 280;
    private static final int BODY_BYTES = 100_000;
    private static final String CHOSEN_ID = "chosen";

    @TempDir
    private static Path root;

    @AutoClose
    private Site site;

    /** By offset in topic orders. */
    private final List<String> ids = new ArrayList<>();

    private String timeRange;

    @BeforeAll
    void start() throws Exception {
        site = Site.withOneReplica(root, "primary", 2).createGroupsWithBackup();
        site.runOk("backup offload on --broker-group g1 --local-log 2MiB --yes");
        site.runOk("topic create spread --queues 2 --broker-group g1,g2");
        site.runOk("topic create orders --queues 1 --retention 365d --broker-group g1");
        site.runOk("topic create people --queues 3 --broker-group g1");
        site.runOk("topic create refunds --queues 1 --broker-group g1");
        site.runOk("topic create copies --queues 1 --retention 365d --broker-group g1");
        Instant start = site.clock().instant().minusSeconds(1);
        try (ArgosyClient client = site.client();
                Producer named = client.producer().name("shop").build();
                Producer producer = uncompressedProducer(client)) {
            for (int queue = 0; queue < 3; queue++) {
                site.runOk("produce people --key anna -m value --queue " + queue);
            }
            named.send(message("refunds", "by name").id(CHOSEN_ID).build());
            producer.send(message("refunds", "failing").build());
            producer.send(message("refunds", "failing later").build());
            site.runOk("consume refunds --group billing --count 1");
            site.runOk("dlq move billing refunds 0 1");
            for (int i = 0; i < MESSAGES; i++) {
                var order = message("orders", " ".repeat(BODY_BYTES));
                if (i % 100 == 0) {
                    order.keys("round").tag("round");
                }
                ids.add(producer.send(order.build()).messageId());
                if (i % 14 == 5) {
                    try (Producer another = client.producer()
                            .name("copier" + i)
                            .compression(Compression.NONE)
                            .build()) {
                        another.send(message("copies", " ".repeat(8 * BODY_BYTES))
                                .id(ids.get(1))
                                .build());
                    }
                }
                if (i == 10) {
                    site.runOk("group create audit");
                    site.runOk("group seek audit orders --to-offset 7");
                }
            }
        }
        timeRange = " --from " + start + " --to " + site.clock().instant().plusSeconds(1);
        // The waiting bytes date from the last check of retention, which must have seen all sends.
        Instant sent = site.clock().instant().plusMillis(1);
        awaitCommand().untilAsserted(() -> {
            assertThat(broker().runDueTasks(sent)).isTrue();
            assertThat(offloading().path("offloadedBytes").asLong()).isGreaterThan(20L << 20);
            assertThat(offloading().path("waitingBytes").asLong(-1)).isZero();
        });
    }

    private JsonNode offloading() throws IOException {
        return site.backupStatuses().at("/0/offloading");
    }

    private Broker broker() {
        return site.broker(site.leader());
    }

    private long downloadedBytes() {
        return new CachedFiles(broker()).downloadedBytes();
    }

    @BeforeEach
    void emptyCache() throws IOException {
        new CachedFiles(broker()).deleteAll();
    }

    private Run runUncached(String... args) throws IOException {
        emptyCache();
        return site.runOk(args);
    }

    private static List<Long> offsets(Run search) throws IOException {
        List<Long> offsets = new ArrayList<>();
        search.items().forEach(item -> offsets.add(item.get("queueOffset").asLong()));
        return offsets;
    }

    @Test
    void noBrokerGroupChangesUnlessAllAcceptAndTheUserConfirms() throws IOException {
        site.run("backup offload on")
                .assertFailed(CliExitCodes.USAGE, "old messages of g2 will exist only in file:", "--yes");
        site.run("backup offload on --limit 20MiB --yes")
                .assertFailed(CliExitCodes.REJECTED, "nothing was changed", "broker group g1", "raise --limit");
        site.run("backup offload off").assertFailed(CliExitCodes.REJECTED, "broker group g1", "raise raft.maxBytes");
        site.run("backup offload on --local-log none").assertFailed(CliExitCodes.USAGE, "or default");

        assertThat(site.backupStatuses().get(1).has("offloading")).isFalse();
        assertThat(offloading().has("limitBytes")).isFalse();
        site.runOk("backup offload off --broker-group g2").assertOutContains("g2 does not offload");
    }

    @Test
    void limitMustHoldThePendingMessages() {
        site.runOk("topic create later --queues 1 --broker-group g2");
        try (ArgosyClient client = site.client();
                Producer producer = uncompressedProducer(client)) {
            Instant due = site.clock().instant().plusSeconds(86_400);
            for (int i = 0; i < 40; i++) {
                producer.send(
                        message("later", " ".repeat(BODY_BYTES)).deliverAt(due).build());
            }
        }

        site.run("backup offload on --broker-group g2 --limit 4MiB --yes")
                .assertFailed(CliExitCodes.REJECTED, "raise --limit");
    }

    /** Runs last, because it brings a file back to the replica. */
    @Test
    @Order(Integer.MAX_VALUE)
    void tombstoneFindsTheOffloadedValuesOfANewlyCompactedTopic() {
        site.runOk("topic alter people --cleanup-policy compact --immediately --yes");

        assertThat(site.runOk("produce people --key anna --tombstone").err().lines())
                .filteredOn(line -> line.contains("holds the key too"))
                .hasSize(2);
    }

    @Test
    void theShareFollowsTheLimitAndIsNoNumberWithoutOne() throws IOException {
        site.runOk("backup offload on --broker-group g1 --limit 1TiB")
                .assertOutContains("local log of 2.0MiB", "storage limit of 1TiB");
        assertThat(offloading().get("limitBytes").asLong()).isEqualTo(1L << 40);
        awaitCommand()
                .untilAsserted(() -> assertThat(
                                site.runOk("topic describe orders -o json").number("shareBytes"))
                        .isBetween(1L << 39, 1L << 40));

        site.runOk("backup offload on --broker-group g1 --limit none").assertOutContains("no storage limit");
        awaitCommand()
                .untilAsserted(() -> site.runOk("topic describe orders").assertOutContains("OFFLOADED", "unlimited"));
        JsonNode topic = site.runOk("topic describe orders -o json").json();
        assertThat(topic.has("shareBytes")).isFalse();
        assertThat(topic.get("offloadedBytes").asLong())
                .isBetween(19L << 20, topic.get("storedBytes").asLong());
        assertThat(topic.at("/logList/0/historyBytes").asLong()).isZero();
        assertThat(topic.at("/logList/0").has("trimBytes")).isFalse();
    }

    @Test
    @Order(1) // Other tests leave index pages in memory, and downloads in flight.
    void statusAndMetricsDownloadNothing() throws IOException {
        long before = downloadedBytes();

        assertThat(site.runOk("backup status").out()).containsPattern("OFFLOADED +CACHED +WAITING");
        site.runOk("cluster status").assertOutContains("broker group g2 does not offload", "(spread)");
        for (String command : List.of("topic describe orders", "topic list", "group describe audit", "group list")) {
            assertThat(site.runOk(command + " -o json").out()).doesNotContainPattern("Bytes\" ?: ?\\d{15}");
        }
        try (InputStream in = URI.create("http://" + broker().opsAddress() + "/metrics")
                .toURL()
                .openStream()) {
            assertThat(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                    .containsPattern("argosy_offload_files\\S* [1-9]")
                    .containsPattern("argosy_offload_awaited_files\\S* 0")
                    .doesNotContainPattern("argosy_(topic|log|reserve)\\S*_bytes\\S* \\S*E1[5-9]");
        }

        assertThat(new CachedFiles(broker()).awaitedCount()).isZero();
        assertThat(downloadedBytes()).isEqualTo(before);
    }

    private void assertSkipsOffloaded(String command) throws IOException {
        long before = downloadedBytes();
        Run search = runUncached(command + " -o json").assertErrContains("offloaded messages were not searched");
        assertThat(search.json().path("skippedOffloaded").asBoolean()).isTrue();
        assertThat(offsets(search)).isEmpty();
        assertThat(downloadedBytes()).as(command).isEqualTo(before);
    }

    @Test
    void aSearchCoversOffloadedMessagesOnlyWithATimeRange() throws IOException {
        for (String search : List.of("query orders --key round", "query --key round", "list orders --tag round")) {
            for (String order : List.of("", " --oldest-first")) {
                // The previous search may still be reading ahead.
                awaitCommand().untilAsserted(() -> assertSkipsOffloaded("message " + search + order));

                Run covering = site.runOk("message " + search + order + timeRange + " -o json");
                assertThat(covering.json().has("skippedOffloaded")).isFalse();
                assertThat(offsets(covering))
                        .isEqualTo(order.isEmpty() ? List.of(200L, 100L, 0L) : List.of(0L, 100L, 200L));
            }
        }
    }

    @Test
    void aListingReadsEachOffloadedMessageOnce() throws IOException {
        assertThat(offsets(runUncached("message list orders --oldest-first -n 60 -o json")))
                .isEqualTo(LongStream.range(0, 60).boxed().toList());
        assertThat(offsets(runUncached("message list orders -n 60 -o json")))
                .isEqualTo(LongStream.rangeClosed(1, 60)
                        .mapToObj(i -> MESSAGES - i)
                        .toList());
    }

    @Test
    void theHistoryOfAnIdCanSpanMoreFilesThanTheCacheHolds() throws IOException {
        Run explanation = runUncached("message explain", ids.get(1), "--topic", "copies", "-o", "json");

        assertThat(explanation.json().findValuesAsText("what"))
                .filteredOn("STORED"::equals)
                .hasSize(MESSAGES / 14);
    }

    @Test
    void anIdIsFoundNearItsOwnTimeOrInATimeRange() throws IOException {
        assertThat(runUncached("message get", ids.get(50), "-o", "json").number("queueOffset"))
                .isEqualTo(50);
        runUncached("message explain", ids.get(250), "-o", "json").assertOutContains(ids.get(250), "STORED");

        site.run("message get", CHOSEN_ID).assertErrContains("--from and --to");
        site.run("message explain", CHOSEN_ID).assertErrContains("--from and --to");
        runUncached("message get " + CHOSEN_ID + timeRange).assertOutContains("by name");
    }

    @Test
    void offsetResetsAndTruncationsFindATimeInAnOffloadedFile() throws IOException {
        JsonNode last = site.runOk("message list orders --oldest-first -n 150 -o json")
                .items()
                .get(149);
        String time = last.get("storedAt").asText();
        long expected = offsets(runUncached("message list orders --oldest-first -n 1 -o json --from", time))
                .get(0);
        assertThat(expected).isBetween(140L, 149L);

        site.runOk("group create replay");
        runUncached("group seek replay orders --to-time", time);
        assertThat(runUncached("consume orders --group replay --count 1 -o json")
                        .out())
                .contains(ids.get((int) expected));

        emptyCache();
        site.run("topic truncate orders --before", time).assertErrContains(expected + " messages", "--yes");
    }

    @Test
    void deadLetterCommandsReadOffloadedMessages() throws IOException {
        runUncached("dlq show billing").assertOutContains("failing");
        runUncached("dlq reasons billing");
        runUncached("dlq move billing refunds 0 2");
        runUncached("dlq redrive billing");

        runUncached("consume refunds --from 3 --until-end").assertOutContains("failing", "failing later");
    }

    @Test
    void compactionIsRejectedIfTheOffloadedMessagesDoNotFitTheReplicas() {
        for (String option : List.of("--dry-run", "--yes")) {
            site.run("topic alter orders --cleanup-policy compact " + option)
                    .assertFailed(CliExitCodes.REJECTED, "stays on the replicas");
        }
    }

    @Test
    void kafkaClientsSeeRemoteStorageOnlyIfEveryHostOffloads() throws Exception {
        var setting = new ConfigEntry("remote.storage.enable", "true");
        var enable = List.of(new AlterConfigOp(setting, AlterConfigOp.OpType.SET));
        String secret = site.runOk("user create operator --superuser -o json").text("secret");
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                broker().clientAddress().toString(),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                PlainLoginModule.class.getName() + " required username='operator' password='" + secret + "';");
        var spread = new ConfigResource(ConfigResource.Type.TOPIC, "spread");
        try (Admin kafka = Admin.create(settings)) {
            assertThatThrownBy(() -> kafka.incrementalAlterConfigs(Map.of(spread, enable))
                            .all()
                            .get())
                    .hasMessageContaining("broker group g2 does not offload");
            assertThat(kafka.describeConfigs(List.of(spread)).all().get().values())
                    .extracting(config -> config.get(setting.name()).value())
                    .containsExactly("false");
        }
    }

    @Test
    void aMissingObjectFailsASearchAndIsAHealthIssueUntilItIsRestored() throws IOException {
        Path object = anObjectOfOrders();
        Path moved = Files.move(object, root.resolve("moved"));
        try {
            // An earlier test's reading ahead can still cache the file, and a busy machine can miss the timeout.
            awaitCommand().untilAsserted(() -> {
                emptyCache();
                Run search = site.run("message query orders --key round --timeout 2s" + timeRange);
                assertThat(search.exitCode()).isNotZero();
                search.assertErrContains("has no intact copy");
            });
            site.run("cluster status")
                    .assertExitCode(CliExitCodes.PARTIAL)
                    .assertOutContains("the store lacks 1 offloaded file", "topic orders, queue 0, offsets");
            site.runOk("backup status").assertOutContains("the store lacks 1 offloaded file");
        } finally {
            Files.move(moved, object);
        }

        awaitCommand().untilAsserted(() -> site.runOk("message query orders --key round" + timeRange));
        site.runOk("cluster status");
    }

    @Test
    void consumingUntilTheEndIsIncompleteWhileTheStoreFails() throws IOException {
        Path object = anObjectOfOrders();
        Path moved = Files.move(object, root.resolve("moved"));
        try {
            // A link to itself fails each read, without proving that the object is missing.
            Files.createSymbolicLink(object, object);
            var attempt = new AtomicInteger();
            // An earlier test's reading ahead can still cache the file.
            awaitCommand().untilAsserted(() -> {
                emptyCache();
                site.run("consume orders --until-end --quiet --timeout 3s --group waiting-" + attempt.incrementAndGet())
                        .assertFailed(CliExitCodes.PARTIAL, "topic orders has more messages, which are offloaded");
            });
        } finally {
            Files.move(moved, object, StandardCopyOption.REPLACE_EXISTING);
        }

        site.runOk("consume orders --until-end --quiet --group waiting-1");
    }

    private Path anObjectOfOrders() throws IOException {
        var state = BrokerInternals.stateOf(broker());
        int topicId = state.topics().topic("orders").orElseThrow().topicId();
        String name = state.history()
                .extentAtOrAfter(topicId, 0, 100)
                .orElseThrow()
                .file()
                .name()
                .toString();
        try (Stream<Path> objects = Files.walk(site.backupDir().resolve("g1"))) {
            return objects.filter(path -> path.getFileName().toString().startsWith(name))
                    .findFirst()
                    .orElseThrow();
        }
    }
}
