package io.argosy.cli.groups;

import static io.argosy.cli.TestClusters.pushConsumer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.AdminClient;
import io.argosy.admin.CliExitCodes;
import io.argosy.broker.state.feature.Feature;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.cli.UnhealthyCluster;
import io.argosy.cli.connection.ClusterConnectionOptions;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.ClusterDescription;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PushConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.embedded.DevCluster;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.GaugeValue;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Commands that change what a group stores, against a real cluster in this process. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SettingsCommandsTest {

    @TempDir
    private static Path directory;

    private DevCluster cluster;
    private ArgosyClient client;

    @BeforeAll
    void start() {
        cluster = TestClusters.start(directory);
        client = TestClusters.client(cluster.endpoints());
    }

    @AfterAll
    void stop() {
        client.close();
        cluster.close();
    }

    private Run run(String... args) {
        return Run.asOperator(cluster, args);
    }

    private StubCommand connectedCommand() {
        StubCommand command = new StubCommand();
        new CommandLine(command)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .parseArgs("-e", cluster.endpoints(), "--secret-file=" + cluster.secretFile());
        return command;
    }

    private JsonNode features() throws IOException {
        return run("raft", "features", "-o", "json").json();
    }

    @Test
    void featuresAreShownWithTheLevelOfEachReplica() throws IOException {
        JsonNode features = features();

        assertThat(features.get("replicas"))
                .hasSize(3)
                .allSatisfy(
                        replica -> assertThat(replica.get("problem").asText()).isEmpty());
        assertThat(features.get("features").get(0).get("name").asText()).isEqualTo("settings");
        assertThat(features.get("features").get(0).get("on").asBoolean()).isTrue();
        assertThat(run("raft", "features").out())
                .contains("group g1 is at feature level " + Feature.LEVEL_SUPPORTED, "settings", "on");
    }

    @Test
    void topicsAreCreatedWithSettingsAndAltered() throws IOException {
        assertThat(run("topic", "create", "bills", "--when-full", "refuse", "-o", "json")
                        .text("whenFull"))
                .isEqualTo("refuse");

        run("topic", "alter", "bills", "--retention", "2h").assertSucceeded();
        JsonNode bills = run("topic", "describe", "bills", "-o", "json").json();
        assertThat(bills.get("retentionMillis").asLong()).isEqualTo(7_200_000);
        assertThat(bills.get("whenFull").asText()).isEqualTo("refuse");

        assertThat(run("topic", "alter", "bills", "--when-full", "delete-oldest")
                        .out())
                .contains("delete-oldest");
        assertThat(run("topic", "alter", "bills").err()).contains("nothing to change");
        assertThat(run("topic", "alter", "nosuch", "--retention", "2h").err()).contains("there is no topic nosuch");
        assertThat(run("topic", "alter", "bills", "--when-full", "burst").err())
                .contains("is not a valid value; use delete-oldest or refuse");
    }

    @Test
    void messagesThatAlwaysFailAreShownWithTheReason() throws IOException {
        assertThat(run("group", "create", "strict", "--attempts", "1", "--delays", "1s,10s", "--from", "earliest")
                        .out())
                .contains("1 attempts, delays 1s,10s, new topics from earliest");
        assertThat(run("group", "create", "strict").err()).contains("consumer group strict already exists");
        assertThat(run("group", "alter", "strict").err()).contains("nothing to change");
        assertThat(run("group", "alter", "nosuch", "--attempts", "3").err())
                .contains("there is no consumer group nosuch");
        try (Producer producer = client.producer().build()) {
            producer.send(Message.of("jobs", "a \u001b[31mjob".getBytes(StandardCharsets.UTF_8)));
        }
        try (PushConsumer consumer = pushConsumer(client, "strict", "jobs", message -> ConsumeResult.FAILURE)) {
            await().until(() -> run("dlq", "list").out().contains("strict"));
            // The dead-letter topic is listed before its first message is stored.
            await().untilAsserted(() -> assertThat(deadLettersOf("strict")).startsWith("1 stored"));
            await().untilAsserted(() -> assertThat(consumer.cachedMessages()).isZero());
        }

        JsonNode deadLetters = run("dlq", "show", "strict", "-o", "json").json().get("items");
        assertThat(deadLetters).hasSize(1);
        assertThat(deadLetters.get(0).get("properties").get("DLQ_REASON").asText())
                .isEqualTo("refused by its consumer");
        String id = deadLetters.get(0).get("messageId").asText();
        assertThat(run("dlq", "show", "strict", id).out()).contains(id, "refused by its consumer", "a \\u001b[31mjob");
        assertThat(run("dlq", "show", "strict", "other").code()).isEqualTo(CliExitCodes.REJECTED);
        run("dlq", "show", "nobody").assertSucceeded();
        assertThat(run("group", "describe", "strict").out()).contains("1 attempts", "lag 0");

        assertThat(deadLettersOf("strict")).isEqualTo("1 stored, 1 wait, 0 again");
        run("dlq", "redrive", "strict").assertSucceeded();
        assertThat(deadLettersOf("strict")).isEqualTo("1 stored, 0 wait, 0 again");
        assertThat(run("dlq", "list", "--waiting").out()).doesNotContain("strict");
        try (PushConsumer consumer = pushConsumer(client, "strict", "jobs", message -> ConsumeResult.FAILURE)) {
            await().untilAsserted(() -> assertThat(deadLettersOf("strict")).isEqualTo("2 stored, 1 wait, 1 again"));
            await().untilAsserted(() -> assertThat(consumer.cachedMessages()).isZero());
        }
        assertThat(run("cluster", "status").out())
                .contains(
                        "note: consumer group strict: 1 dead-letter message is pending. 1 failed again after a redrive.");
    }

    private String deadLettersOf(String group) throws IOException {
        JsonNode row = run("dlq", "list", group, "-o", "json").json().at("/items/0");
        return row.get("letters") + " stored, " + row.get("waiting") + " wait, " + row.get("failedAgain") + " again";
    }

    @Test
    void abandonedTopicIsReportedAndItsOffsetsCanBeDeleted() throws IOException {
        try (Producer producer = client.producer().build()) {
            for (String topic : List.of("stays", "left")) {
                run("topic", "create", topic, "--queues", "1");
                producer.send(Message.of(topic, new byte[] {1}));
                run("consume", topic, "--group", "shop", "--count", "1").assertSucceeded();
            }
            producer.send(Message.of("left", new byte[] {2}));
            producer.send(Message.of("stays", new byte[] {2}));
        }
        try (SimpleConsumer consumer =
                client.simpleConsumer("shop").subscribe("stays").build()) {
            consumer.ack(receive(consumer));
            await().untilAsserted(() -> assertThat(
                            run("group", "explain", "shop", "--for", "1ms").out())
                    .contains("No consumer subscribes to left any longer", "argosy group forget shop left"));

            assertThat(run("group", "forget", "shop", "left").code()).isEqualTo(CliExitCodes.USAGE);
            assertThat(run("group", "forget", "shop", "stays", "--yes").err()).contains("is still reading topic stays");
            run("group", "forget", "shop", "left", "--yes").assertSucceeded();
            assertThat(run("group", "forget", "shop", "left", "--yes").err()).contains("has not consumed from");

            JsonNode group = run("group", "describe", "shop", "-o", "json").json();
            assertThat(group.get("queues").findValuesAsText("topic")).containsExactly("stays");
            assertThat(group.at("/queues/0/baseOffset").asInt()).isEqualTo(2);
        }
        try (SimpleConsumer back =
                client.simpleConsumer("shop").subscribe("left").build()) {
            assertThat(receive(back).body()).as("as in a new topic").containsExactly(1);
        }
    }

    /** A gauge that is renamed would end its trouble without a word. */
    @Test
    void replicasReportTheGaugesThatHealthChecksUse() {
        StubCommand asking = connectedCommand();
        try (AdminClient admin = asking.options.admin(TestClusters.TIMEOUT)) {
            List<GaugeValue> gauges = admin.describe(admin.groups().get(0)).getGaugesList();

            assertThat(gauges).extracting(GaugeValue::getName).hasSameElementsAs(UnhealthyCluster.GAUGES);
            assertThat(gauges)
                    .filteredOn(gauge -> gauge.getName().contains("follower"))
                    .extracting(GaugeValue::getLabel)
                    .hasSize(2)
                    .isSubsetOf("1", "2", "3");
        }
    }

    @Test
    void groupSeeksBackAndForwardWhileItsConsumerRuns() throws IOException {
        run("topic", "create", "walks", "--queues", "1");
        try (Producer producer = client.producer().build();
                SimpleConsumer consumer =
                        client.simpleConsumer("walkers").subscribe("walks").build()) {
            for (int i = 0; i < 10; i++) {
                producer.send(Message.of("walks", new byte[] {(byte) i}));
            }
            ReceivedMessage first = receive(consumer);
            assertThat(first.body()).containsExactly(0);

            JsonNode trial = run("group", "seek", "walkers", "walks", "--to-offset", "7", "--dry-run", "-o", "json")
                    .json();
            assertThat(trial.get("skipped").asInt()).isEqualTo(7);
            run("group", "seek", "walkers", "walks", "--to-offset", "7").assertSucceeded();
            assertThatThrownBy(() -> consumer.ack(first)).isInstanceOf(ArgosyException.class);
            ReceivedMessage later = receive(consumer);
            assertThat(later.body()).containsExactly(7);
            consumer.ack(later);

            assertThat(run("group", "seek", "walkers", "walks", "--to-earliest").out())
                    .contains("done: consumer group walkers receives 8 messages of walks again");
            assertThat(receive(consumer).body()).containsExactly(0);
            assertThat(run("group", "skip", "walkers", "walks", "--older-than", "1h")
                            .out())
                    .contains("skips 0 unread");
            assertThat(run("group", "skip", "walkers", "walks", "--older-than", "0s")
                            .out())
                    .contains("skips 10 unread");
        }
        assertThat(run("group", "seek", "walkers", "walks").code()).isEqualTo(CliExitCodes.USAGE);
        assertThat(run("group", "seek", "walkers", "nosuch", "--to-latest").err())
                .contains("there is no topic nosuch");
    }

    @Command
    private static final class StubCommand {
        @Mixin
        private final ClusterConnectionOptions options = new ClusterConnectionOptions();
    }

    /** Tools ask the leader first, but it may be another one by then. */
    @Test
    void followerForwardsLeaderOnlyRequests() {
        StubCommand asking = connectedCommand();
        try (AdminClient admin = asking.options.admin(TestClusters.TIMEOUT)) {
            ClusterDescription.Group group = admin.groups().get(0);
            for (ClusterDescription.Replica replica : group.replicas()) {
                String name = "passed-on-" + replica.replicaId();
                admin.requestAt(
                        replica.adminAddress(),
                        stub -> stub.configureGroup(ConfigureGroupRequest.newBuilder()
                                .setName(name)
                                .setCreate(true)
                                .build()));
                admin.requestAt(
                        replica.adminAddress(),
                        stub -> stub.deleteGroup(
                                DeleteGroupRequest.newBuilder().setName(name).build()));
                assertThat(run("group", "describe", name).err()).contains("there is no consumer group " + name);
            }
        }
    }

    @Test
    void groupPauseIsShownUntilItEnds() {
        run("group", "create", "lazy").assertSucceeded();
        assertThat(run("group", "pause", "lazy", "--for", "10m", "--reason", "bad release")
                        .out())
                .contains("paused until", "bad release");
        assertThat(run("group", "describe", "lazy").out()).contains("paused until", "bad release");
        assertThat(run("group", "list").out()).containsPattern("(?m)^lazy .*Z  bad release$");
        assertThat(run("group", "resume", "lazy").out()).doesNotContain("paused");
        assertThat(run("group", "list").out()).doesNotContain("bad release");
    }

    @Test
    void controlCharactersAreEscapedInDescriptionsAndErrors() {
        run("group", "create", "escaped").assertSucceeded();
        Run paused = run("group", "pause", "escaped", "--for", "10m", "--reason", "a\033[2J\nb");
        Run described = run("group", "describe", "escaped");
        run("group", "resume", "escaped").assertSucceeded();

        assertThat(List.of(paused.out(), described.out()))
                .allSatisfy(text -> assertThat(text).contains("[2J\\nb").doesNotContain("\033"));
        assertThat(run("group", "describe", "a\033[2J").err()).contains("[2J").doesNotContain("\033");
    }

    @Test
    void consumeDistinguishesAPausedGroupFromAnEmptyTopic() {
        run("produce", "held", "-m", "waits").assertSucceeded();
        run("group", "create", "keepers").assertSucceeded();
        run("group", "pause", "keepers", "--for", "10m", "--reason", "bad release")
                .assertSucceeded();

        // The command omits the notice if the broker takes more than two seconds to report the pause.
        Run paused = await().until(
                        () -> run("consume", "held", "--group", "keepers", "--until-end"),
                        run -> run.code() != CliExitCodes.OK);
        run("group", "resume", "keepers").assertSucceeded();
        Run resumed = run("consume", "held", "--group", "keepers", "--until-end");

        assertThat(paused.code()).isEqualTo(CliExitCodes.PARTIAL);
        assertThat(paused.out()).isEmpty();
        assertThat(paused.err()).containsPattern("keepers is paused until [-0-9 ]*\\d\\d:\\d\\d: bad release");
        assertThat(resumed.code()).as(resumed.err()).isZero();
        assertThat(resumed.out()).contains("waits");
    }

    @Test
    void groupBacksOffByDefaultUnlessAttemptsAreConfigured() throws IOException {
        assertThat(run("group", "create", "patient").out()).contains("waits if everything fails");
        assertThat(run("group", "alter", "patient", "--attempts", "3").out())
                .contains("keeps retrying if everything fails");
        assertThat(run("group", "alter", "patient", "--if-all-fail", "wait").out())
                .contains("waits if");
        assertThat(run("group", "describe", "patient", "-o", "json").text("ifAllFail"))
                .isEqualTo("wait");
        assertThat(run("group", "alter", "patient", "--if-all-fail", "default").out())
                .contains("keeps retrying if");
        assertThat(run("group", "alter", "patient", "--attempts", "0", "--if-all-fail", "go-on")
                        .out())
                .contains("keeps retrying if");
        assertThat(run("group", "alter", "patient", "--if-all-fail", "stop").err())
                .contains("wait, continue or default");
    }

    @Test
    void acknowledgementTimeoutIsSetAndShown() throws IOException {
        assertThat(run("group", "create", "timely").out()).contains("acknowledgement timeout 15m (3h for FIFO topics)");
        assertThat(run("group", "alter", "timely", "--ack-timeout", "5m").out())
                .contains("acknowledgement timeout 5m")
                .doesNotContain("FIFO");
        assertThat(run("group", "describe", "timely", "-o", "json").number("ackTimeoutMillis"))
                .isEqualTo(300_000);
        assertThat(run("group", "alter", "timely", "--ack-timeout", "5s").code())
                .isNotZero();
        assertThat(run("group", "alter", "timely", "--ack-timeout", "soon").err())
                .contains("invalid --ack-timeout 'soon'");
        assertThat(run("group", "alter", "timely", "--ack-timeout", "default").out())
                .contains("acknowledgement timeout 15m");
    }

    @Test
    void describeCountsInFlightMessagesPerClient() {
        try (Producer producer = client.producer().build();
                SimpleConsumer consumer =
                        client.simpleConsumer("holding").subscribe("leased").build()) {
            producer.send(Message.of("leased", new byte[1]));
            await().until(() -> !consumer.receive(1, Duration.ofMinutes(5)).isEmpty());

            await().untilAsserted(() -> {
                JsonNode group =
                        run("group", "describe", "holding", "-o", "json").json();
                assertThat(group.path("inFlightByClient")
                                .path(group.path("clients").path(0).asText())
                                .asInt())
                        .isOne();
            });
        }
    }

    @Test
    @LongRun
    void pushConsumerKeepsItsMessageLeasedBeyondTheLeaseDuration() {
        CountDownLatch finish = new CountDownLatch(1);
        AtomicInteger deliveries = new AtomicInteger();
        try (Producer producer = client.producer().build()) {
            producer.send(Message.of("slow-jobs", new byte[1]));
        }
        PushConsumer consumer = pushConsumer(client, "renewing", "slow-jobs", message -> {
            deliveries.incrementAndGet();
            finish.await();
            return ConsumeResult.SUCCESS;
        });
        try (consumer) {
            try {
                await().during(Duration.ofSeconds(40))
                        .atMost(Duration.ofSeconds(100))
                        .until(() -> deliveries.get() == 1);
            } finally {
                finish.countDown();
            }
        }
        assertThat(run("group", "describe", "renewing").out()).contains("lag 0");
    }

    @Test
    void filterRetentionIsSetAndShown() throws IOException {
        assertThat(run("group", "create", "cautious", "--keep-filters", "2h").out())
                .contains("filters kept for 2h");
        assertThat(run("group", "describe", "cautious", "-o", "json").number("keepFiltersMillis"))
                .isEqualTo(7_200_000);
        assertThat(run("group", "alter", "cautious", "--keep-filters", "8d").err())
                .contains("at most 7 days");
        assertThat(run("group", "alter", "cautious", "--keep-filters", "0s").out())
                .doesNotContain("filters kept");
    }

    @Test
    @LongRun
    void filterIsDroppedOnlyIfItExistsAndIsUnused() {
        try (Producer producer = client.producer().build();
                SimpleConsumer consumer = client.simpleConsumer("choosers")
                        .subscribe("parts", Filter.tags("paid"))
                        .build()) {
            producer.send(Message.builder("parts", new byte[] {0}).tag("paid").build());
            consumer.ack(receive(consumer));

            assertThat(run("group", "drop-filter", "choosers", "parts", "paid").err())
                    .contains("add --yes");
            await().until(() -> run("group", "drop-filter", "choosers", "parts", "paid", "--yes")
                    .err()
                    .contains("a consumer in consumer group choosers uses the filter paid"));
            assertThat(run("group", "drop-filter", "choosers", "parts", "open", "--yes")
                            .err())
                    .contains("no messages in topic parts are waiting for the filter open");
        }
    }

    @Test
    void groupCanBeDeletedOnceItsConsumersDisconnectAndLosesItsOffsets() {
        try (Producer producer = client.producer().build()) {
            producer.send(Message.of("news", new byte[] {0}));
            producer.send(Message.of("news", new byte[] {1}));
        }
        ReceivedMessage old;
        try (SimpleConsumer consumer =
                client.simpleConsumer("readers").subscribe("news").build()) {
            consumer.ack(receive(consumer));
            // That the consumer holds no message is known once its replica has told the leader.
            await().until(() -> !run("group", "describe", "readers", "-o", "json")
                    .json()
                    .get("clients")
                    .isEmpty());
            old = receive(consumer);
            assertThat(run("group", "delete", "readers").err()).contains("add --yes");
            run("group", "delete", "readers", "--yes")
                    .assertFailed(CliExitCodes.REJECTED, "consumer group readers has connected consumers");
        }

        await().until(() -> run("group", "delete", "readers", "--yes").code() == CliExitCodes.OK);

        assertThat(run("group", "list").out()).doesNotContain("readers");
        assertThat(run("group", "delete", "readers", "--yes").err()).contains("there is no consumer group readers");
        try (SimpleConsumer consumer =
                client.simpleConsumer("readers").subscribe("news").build()) {
            assertThatThrownBy(() -> consumer.ack(old)).isInstanceOf(ArgosyException.class);
            List<ReceivedMessage> again = List.of(receive(consumer), receive(consumer));
            assertThat(again).extracting(ReceivedMessage::messageId).hasSize(2).contains(old.messageId());
            assertThat(again).extracting(ReceivedMessage::deliveryAttempt).containsOnly(1);
        }
    }

    private static ReceivedMessage receive(SimpleConsumer consumer) {
        for (int i = 0; i < 10; i++) {
            List<ReceivedMessage> received = consumer.receive(1, Duration.ofSeconds(60));
            if (!received.isEmpty()) {
                return received.get(0);
            }
        }
        throw new AssertionError("nothing came");
    }

    @Test
    void featureLevelCannotBeCappedBelowTheActiveLevel() {
        run("raft", "features", "--hold", "1")
                .assertFailed(CliExitCodes.REJECTED, "already at feature level " + Feature.LEVEL_SUPPORTED);
        assertThat(run("raft", "features", "--raise").code()).isEqualTo(CliExitCodes.OK);
    }
}
