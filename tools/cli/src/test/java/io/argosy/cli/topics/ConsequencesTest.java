package io.argosy.cli.topics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.admin.CliExitCodes;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.embedded.DevCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands state their consequences before they act, and keep the records of Kafka clients readable. */
final class ConsequencesTest extends ClusterPerClass {

    private int topicCount;

    @Override
    protected DevCluster newCluster() {
        return TestClusters.start(
                directory.resolve("data"), ports -> ports.alone().withGroups(2));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--cleanup-policy compact | queues | 8 | even after a tombstone",
                "--cleanup-policy compact | cleanup-policy | delete | even the newest message of a key",
                "--cleanup-policy compact | retention | 1h | do not apply",
                "--retention 1d | cleanup-policy | compact | whose key has a newer message",
                "--retention forever | retention | 1m | will then be deleted: 1;",
                "--retention forever | when-full | delete-oldest | does not apply",
                "--retention 1d | retention-bytes | 1GiB | lose their oldest messages",
                "--when-full refuse | when-full | delete-oldest | even unread ones",
                "--ordered | queues | 8 | overtake",
                "--pin | queues | 8 | overtake",
                "--retention 1d | type | fifo | reject all Kafka producers, and every message without a message group",
                "--retention 1d | permission | read | reject all producers"
            })
    void dryRunsShowWhatTheChangeShows(String options, String key, String value, String text) throws IOException {
        String topic = "t" + topicCount++;
        runOk("topic create --queues 4 " + options + " --broker-group g1", topic);
        runOk("produce -k key -m value", topic);
        String yaml = "topics: {%s: {%s: %s}}".formatted(topic, key, value);
        String before = runOk("export").out();

        String planned = apply("--dry-run", yaml).assertErrContains(text).err();
        assertThat(runOk("topic alter --dry-run", topic, "--" + key, value).err())
                .isEqualTo(planned);
        assertThat(runOk("export").out()).isEqualTo(before);
        assertThat(apply("--force", yaml).err()).isEqualTo(planned);
    }

    @ParameterizedTest
    @ValueSource(strings = {"topic spread %s --queues 3 -o json", "topic spread --all -o json"})
    void dryRunOfASpreadShowsItsQueuesAndWarnings(String command) throws IOException {
        String topic = "t" + topicCount++;
        runOk("topic create", topic);
        String before = runOk("export").out();

        Run planned =
                runOk(command.formatted(topic) + " --dry-run").assertErrContains("keys move to other queues", topic);

        assertThat(runOk("export").out()).isEqualTo(before);
        Run real = runOk(command.formatted(topic));
        for (String field : List.of("name", "brokerGroup", "queues")) {
            assertThat(planned.json().findValues(field))
                    .isNotEmpty()
                    .isEqualTo(real.json().findValues(field));
        }
        assertThat(planned.err().strip()).isEqualTo(real.err() + "dry run: nothing was changed");
    }

    @Test
    void dryRunOfASpreadFailsIfTheNewHostWouldRejectIt() {
        runOk("topic create huge");
        run("topic spread huge --queues 999999 --dry-run").assertFailed(CliExitCodes.REJECTED, "queues");
    }

    @Test
    void dryRunOfADrainShowsItsTargetsAndWarnings() throws IOException {
        runOk("topic create moving --broker-group g2");
        runOk("topic create staying --pin --broker-group g2");
        String before = runOk("export").out();

        Run planned = runOk("broker-group drain g2 --dry-run -o json")
                .assertOutContains("moving")
                .assertErrContains("keys move to other queues", "staying is pinned");

        assertThat(runOk("export").out()).isEqualTo(before);
        run("broker-group remove g2").assertFailed(CliExitCodes.REJECTED, "has not been drained");
        Run real = runOk("broker-group drain g2 -o json");
        runOk("broker-group undrain g2");
        assertThat(planned.json().get("spread")).isEqualTo(real.json().get("spread"));
        assertThat(planned.err()).isEqualTo(real.err());
    }

    @Test
    void timestampTypeIsExportedAndApplied() throws Exception {
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", kafkaAddress()))) {
            var topic =
                    new NewTopic("stamped", 1, (short) 1).configs(Map.of("message.timestamp.type", "LogAppendTime"));
            admin.createTopics(List.of(topic)).all().get();
        }
        var exported = runOk("export -o json").json().at("/topics/stamped");
        assertThat(exported.path("timestamp-type").asText()).isEqualTo("LogAppendTime");

        apply("--force", "topics: {copy: " + exported + "}");
        runOk("topic alter stamped --timestamp-type CreateTime");

        var topics = runOk("export -o json").json().path("topics");
        assertThat(topics.path("copy")).isEqualTo(exported);
        assertThat(topics.path("stamped").has("timestamp-type")).isFalse();
        run("topic alter copy --timestamp-type now").assertErrContains("CreateTime or LogAppendTime");
        var invalid = Files.writeString(directory.resolve("invalid.yaml"), "topics: {bad: {timestamp-type: now}}");
        run("apply --dry-run -f " + invalid).assertErrContains("CreateTime or LogAppendTime");
    }

    @Test
    void onlyARealChangeIsWarnedOf() {
        runOk("topic create same --queues 2 --cleanup-policy compact");
        assertThat(runOk("topic alter same --queues 2 --cleanup-policy compact").err())
                .isEmpty();
        run("topic alter same --ttl 1h --dry-run").assertErrContains("cannot have a time to live");
        runOk("topic create keyed --ordered");
        runOk("topic alter keyed --reset-queue-list --dry-run").assertErrContains("can move keys");
    }

    @ParameterizedTest
    @ValueSource(strings = {"compact,delete", "delete, compact", "[compact, delete]"})
    void applyAcceptsEachSpellingOfBothPolicies(String policy) throws IOException {
        apply(
                        "--dry-run",
                        "topics: {both: {cleanup-policy: " + policy
                                + ", min-dirty-ratio: .25, when-full: delete-oldest}}")
                .assertOutContains("compact,delete", "0.25")
                .assertErrContains("delete-oldest does not apply");
    }

    @Test
    void spreadNamesTheTopicsWhoseKeysMoveAndSkipsPinnedOnes() throws IOException {
        runOk("topic create unused --pin");
        runOk("topic create wide");
        apply("--dry-run", "topics: {wide: {groups: 2}}").assertErrContains("as these will: wide");
        Run spread = runOk("topic spread --all").assertErrContains("topic unused was not spread");
        assertThat(spread.err().lines().findFirst().orElseThrow())
                .contains("keys move to other queues", "wide")
                .doesNotContain("unused");
    }

    @Test
    void spreadSkipsAnUnusedTopicThatAKafkaClientCreated() throws Exception {
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", kafkaAddress()))) {
            for (String host : List.of("g1", "g2")) {
                var topic = new NewTopic("declared-" + host, 1, (short) 1).configs(Map.of("argosy.broker.group", host));
                admin.createTopics(List.of(topic)).all().get();
            }
        }
        runOk("topic spread --all").assertErrContains("declared-g1 was not spread", "declared-g2 was not spread");
    }

    @Test
    void rejectedChangeIsAuditedUnlessItIsADryRun() {
        runOk("topic create audited --cleanup-policy compact");
        run("topic alter audited --ttl 2h --dry-run").assertErrContains("cannot have a time to live");
        run("topic alter audited --ttl 1h").assertErrContains("cannot have a time to live");
        await().untilAsserted(
                        () -> assertThat(runOk("audit list -o jsonl").out().lines())
                                .filteredOn(line -> line.contains("topic:audited") && line.contains("alter topic"))
                                .singleElement()
                                .asString()
                                .contains("refused", "ttl millis 3600000"));
    }

    @Test
    void topicMovesOnlyAfterKafkaConsumersHaveReadIt() {
        runOk("topic create orders --queues 1 --pin --broker-group g1");
        runOk("produce orders -m first");
        run("topic alter orders --unpin").assertFailed(CliExitCodes.REJECTED, "1 record that no consumer group");
        runOk("broker-group drain g1").assertErrContains("topic orders is pinned");
        Map<String, Object> config =
                Map.of("bootstrap.servers", kafkaAddress(), "group.id", "billing", "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition("orders", 0)));
            await().pollInSameThread()
                    .until(() -> consumer.poll(Duration.ofMillis(50)).count() == 1);
            consumer.commitSync();
        } finally {
            runOk("broker-group undrain g1");
        }
        runOk("topic alter orders --unpin --dry-run").assertErrContains("can get other numbers");

        runOk("produce orders -m second");
        run("topic alter orders --unpin").assertFailed(CliExitCodes.REJECTED, "billing has not read");
        runOk("topic alter orders --unpin --force");
        for (String command :
                List.of("topic spread orders", "topic create orders --broker-group g2", "broker-group drain g1")) {
            run(command).assertFailed(CliExitCodes.REJECTED, "billing has not read");
        }
        run("topic spread orders --dry-run").assertFailed(CliExitCodes.REJECTED, "billing has not read");
        run("broker-group drain g1 --dry-run").assertFailed(CliExitCodes.REJECTED, "billing has not read");
        runOk("group forget billing orders --yes");
        runOk("topic spread orders");
    }

    @Test
    void consumerGroupOfADeletedTopicDoesNotBlockARemoval() {
        runOk("topic create other --broker-group g2");
        runOk("produce other -m kept");
        runOk("topic create gone --broker-group g1");
        runOk("produce gone -m read");
        runOk("group create finished");
        runOk("group create waiting");
        runOk("consume gone --group finished --count 1");
        runOk("topic delete gone --yes");
        runOk("broker-group drain g2");
        try {

            assertThat(runOk("broker-group list").out())
                    .contains("waiting may need")
                    .doesNotContain("finished");
        } finally {
            runOk("broker-group undrain g2");
        }
    }

    @Test
    void newHomeNeedsConfirmationOnlyWhileATransactionIsOpen() throws Exception {
        runOk("user create shop");
        runOk("topic create payments --broker-group g1");
        try (var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", kafkaAddress(), "transactional.id", "flink"),
                new StringSerializer(),
                new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("payments", "x")).get();
            run("cluster home g2").assertFailed(CliExitCodes.USAGE, "g1 has open Kafka transactions", "--yes");
            producer.commitTransaction();
        }
        runOk("cluster home g2").assertErrContains("g1 coordinates", "Flink", "new producers");
    }

    @Test
    void namespaceWithUndeletableTopicsIsWarnedOfUntilItHasAStorageLimit() {
        assertThat(runOk("namespace create team").err()).isEmpty();
        runOk("topic create team%events --retention forever");
        runOk("namespace list").assertErrContains("--storage SIZE team");
        assertThat(runOk("namespace alter team --storage 1GiB").err()).isEmpty();
        runOk("namespace alter team --storage none").assertErrContains("--storage SIZE team");
    }

    private String kafkaAddress() {
        return cluster.replicas().broker(1).clientAddress().toString();
    }

    private Run apply(String option, String yaml) throws IOException {
        return runOk(
                "apply " + option + " -f",
                Files.writeString(directory.resolve("cluster.yaml"), yaml).toString());
    }
}
