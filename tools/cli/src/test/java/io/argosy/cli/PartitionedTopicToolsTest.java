package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.admin.CliExitCodes;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.QueueRef;
import io.argosy.client.TopicOptions;
import io.argosy.server.remoting.ProducerQueueList;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** The CLI, the Argosy client and RocketMQ's routes with topics whose partitions are on two broker groups. */
final class PartitionedTopicToolsTest extends GrowingCluster {
    private static final List<String> BOTH = List.of("g1:0", "g1:1", "g2:0", "g2:1");

    private String secret = "";

    @BeforeAll
    void createOperator() throws IOException {
        secret = runForJsonField("user create operator --superuser", "secret");
        try (var client = operator()) {
            awaitCommand()
                    .ignoreExceptionsInstanceOf(ArgosyException.class)
                    .until(() -> client.admin().topics().isEmpty());
        }
    }

    private ArgosyClient operator() {
        return TestClusters.clientBuilder(address())
                .accessKey("operator", secret)
                .build();
    }

    private String address() {
        return requireNonNull(brokers.get("g1")).clientAddress().toString();
    }

    private Run ok(String line) {
        return runOk("g1", line);
    }

    private List<String> hosts(String topic) throws IOException {
        return runForJson("topic describe " + topic).get("queueList").findValuesAsText("brokerGroup");
    }

    private Run apply(String options, String yaml) throws IOException {
        return run("apply " + options + "-f " + Files.writeString(directory.resolve("cluster.yaml"), yaml));
    }

    @Test
    @Order(1)
    void keysReachThePartitionsThatKafkaChooses() throws Exception {
        createCompactedTopic("prices");
        assertThat(hosts("prices")).containsExactly("g2", "g1", "g2", "g1");
        try (var client = client("g1");
                var producer = client.producer().build();
                var kafka = new KafkaProducer<>(
                        Map.of("bootstrap.servers", address()), new StringSerializer(), new StringSerializer())) {
            for (String key : List.of("a", "bb", "ccc", "dddd", "键", "354afe16-939a")) {
                int partition = kafka.send(new ProducerRecord<>("prices", key, "kafka"))
                        .get()
                        .partition();
                var queue = new QueueRef("prices", partition % 2 == 0 ? "g2" : "g1", partition / 2);
                Message message =
                        Message.builder("prices", new byte[1]).keys(key).build();
                assertThat(producer.send(message).queue()).isEqualTo(queue);
                assertThat(producer.atomicSend().add(message).send().get(0).queue())
                        .isEqualTo(queue);
            }
            kafka.send(new ProducerRecord<>("prices", 3, "a", "misplaced")).get();
        }
        ok("produce prices --tombstone --key a")
                .assertOutContains("partition 0 (g2:0)")
                .assertErrContains("partition 3 (g1:1)");
        assertThat(ok("consume prices --queue 3 --from -1 --count 1").out())
                .startsWith("3/")
                .contains("tombstone of key a");
        assertThat(runForJson("message query prices --key a").findValuesAsText("partition"))
                .containsOnly("0", "3");
        ok("message explain "
                        + runForJson("message query prices --key a")
                                .findValue("messageId")
                                .asText())
                .assertOutContains("(partition ");
        ok("tail prices --no-follow -o jsonl").assertOutContains("\"partition\":3");
        try (var producer = new RemotingSocket(address())) {
            var fields = new HashMap<>(RemotingSocket.sendRequestFields("prices"));
            fields.put("properties", "KEYS\1a\2");
            assertThat(producer.call(10, fields, "x").remark()).contains("compacted and spans several broker groups");
        }
    }

    @Test
    @Order(2)
    void grpcClientReadsAllPartsButCannotSendToACompactedTopic() throws Exception {
        var provider = ClientServiceProvider.loadService();
        var config = TestClusters.rocketMqConfiguration(address());
        long stored = sumQueueField("prices", "messages").values().stream()
                .mapToLong(Long::longValue)
                .sum();
        try (var producer = provider.newProducerBuilder()
                        .setClientConfiguration(config)
                        .build();
                var consumer = provider.newSimpleConsumerBuilder()
                        .setClientConfiguration(config)
                        .setConsumerGroup("grpc")
                        .setAwaitDuration(Duration.ofSeconds(1))
                        .setSubscriptionExpressions(Map.of("prices", FilterExpression.SUB_ALL))
                        .build()) {
            var message = provider.newMessageBuilder()
                    .setTopic("prices")
                    .setKeys("a")
                    .setBody(new byte[1])
                    .build();
            assertThatThrownBy(() -> producer.send(message)).hasStackTraceContaining("compacted and spans");
            var received = new AtomicLong();
            awaitCommand()
                    .until(() -> received.addAndGet(
                                    consumer.receive(32, Duration.ofMinutes(5)).size())
                            == stored);
        }
    }

    @Test
    @Order(2)
    void importKeepsPartitionsOrFollowsKeys() throws Exception {
        Path file = Files.writeString(
                directory.resolve("export.jsonl"),
                ok("consume prices --queue 3 --from -1 --count 1 -o jsonl").out());
        assertThat(createTopic("copy --pin --groups 2 --queues 4 --cleanup-policy compact")
                        .get("queues")
                        .asInt())
                .isEqualTo(4);
        awaitPartitions("copy", 4);
        ok("produce copy --format json --keep-queue-ids --file " + file);
        ok("produce copy --format json --file " + file);
        assertThat(runForJson("topic describe copy").findValuesAsText("maxOffset"))
                .containsExactly("1", "0", "0", "1");
    }

    @Test
    @Order(3)
    void offsetCommandsAddressPartitions() throws Exception {
        ok("consume copy --group billing --count 2");
        assertThat(runForJson("group seek billing copy --partition 3 --to-offset 0")
                        .findValuesAsText("partition"))
                .containsExactly("3");
        assertThat(runForJson("group describe billing").get("queues"))
                .filteredOn(queue -> queue.get("lag").asInt() > 0)
                .extracting(queue -> queue.get("partition").asInt())
                .containsExactly(3);
        ok("topic truncate copy --partition 3 --yes");
        assertThat(runForJson("topic describe copy").findValuesAsText("minOffset"))
                .containsExactly("0", "0", "0", "1");
        assertFails(CliExitCodes.REJECTED, "topic truncate copy --partition 4 --yes", "no partition 4");
    }

    @Test
    @Order(4)
    void topicIsDeletedAndRestoredAsAWhole() throws Exception {
        List<String> hosts = hosts("copy");
        assertFails(CliExitCodes.REJECTED, "topic delete copy --yes --broker-group " + hosts.get(0), "as a whole");
        assertFails(CliExitCodes.REJECTED, "topic delete copy --yes --broker-group " + hosts.get(1), "owner");
        assertThat(runForJsonField("topic delete copy --yes", "brokerGroup")).isEqualTo("g1,g2");
        createTopic("copy --pin --groups 2 --queues 2");
        assertThat(runForJsonField("topic undelete copy --replace", "messages")).isEqualTo("1");
        assertThat(hosts("copy")).isEqualTo(hosts);
        try (var client = operator()) {
            client.admin().alterTopic("copy", new TopicOptions().queues(6));
            assertThat(hosts("copy")).hasSize(6);
            client.admin().deleteTopic("copy");
        }
        ok("topic delete copy --deleted --yes");
        assertThat(runForJson("topic list --deleted").get("items")).isEmpty();
    }

    @Test
    @Order(5)
    void existingTopicsGetAMapAndKeepTheirQueues() throws Exception {
        createTopic("narrow --pin --queues 2 --broker-group g2");
        ok("topic spread narrow --queues 1 --dry-run").assertErrContains("move keys");
        ok("topic spread narrow").assertErrContains("--queues +N");
        assertThat(hosts("narrow")).containsExactly("g2", "g2");
        assertThat(runForJsonField("topic alter narrow --queues +2", "brokerGroup"))
                .isEqualTo("g1,g2");
        assertThat(hosts("narrow")).containsExactly("g2", "g2", "g1", "g1");
        assertFails(CliExitCodes.REJECTED, "topic alter narrow --queues 3", "cannot be removed");

        createTopic("wide --queues 4 --groups 2");
        ok("topic alter wide --pin --cleanup-policy compact").assertErrContains("reject RocketMQ producers");
        assertThat(hosts("wide")).containsExactly("g1", "g1", "g2", "g2");
        assertFails(CliExitCodes.REJECTED, "topic alter wide --unpin", "compacted");
        ok("topic alter wide --cleanup-policy delete");
        ok("topic alter wide --unpin --dry-run").assertErrContains("can move keys");
        assertThat(runForJsonField("topic alter wide --unpin", "pinned")).isEqualTo("false");
        assertThat(run("cluster status -o json").out())
                .contains("troubles")
                .doesNotContain("PINNED_TOPIC_SPLIT", "PART_");
    }

    @Test
    @Order(6)
    void exportRecreatesTheTopicsWithoutADifference() throws Exception {
        createTopic("grown --pin --queues 1");
        apply(
                        "",
                        "topics: {grown: {groups: 2, queues: 3}, small: {pin: true, groups: 2, queues: 1, cleanup-policy: compact}}")
                .assertSucceeded();
        assertThat(hosts("grown")).hasSize(3).contains("g1", "g2");
        String export = ok("export --sections topics").out();
        assertThat(apply("--dry-run -o json ", export).json().get("changes")).isEmpty();
        ok("topic delete small --yes");
        apply("--prune --yes ", "topics: {prices: {}, narrow: {}, wide: {}}\n...\n")
                .assertSucceeded();
        assertFails(CliExitCodes.REJECTED, "topic describe grown", "no topic");
        apply("", export).assertSucceeded();
        assertThat(ok("export --sections topics").out()).isEqualTo(export);
        apply("", "topics: {grown: {type: fifo}}").assertErrContains("type normal");
    }

    @Test
    @Order(7)
    @LongRun
    void noKeyMovesWhileTheOwnerIsDownAndAllOtherServersRestart() throws Exception {
        // The long run omits the other tests, and so their topics.
        createTopic("keyed --pin --queues 2 --broker-group g2");
        ok("topic spread keyed");
        ok("topic alter keyed --queues +2");
        awaitPartitions("keyed", 4);
        createCompactedTopic("rates");
        ok("produce rates --tombstone --key b --queue 3");

        kill("g2", "g1");
        requireNonNull(brokers.remove("g1")).close();
        restartNameServer();
        start(1);
        awaitAllLeaders();
        assertThat(ProducerQueueList.from(nameServerAddress(), "keyed")).isEqualTo(BOTH);
        assertThat(ProducerQueueList.from(address(), "keyed")).isEqualTo(BOTH);
        try (var client = client("g1")) {
            assertThat(client.queues("rates")).extracting(QueueRef::group).containsExactly("g2", "g1", "g2", "g1");
        }
        ok("consume rates --queue 3 --from -1 --count 1");
        ok("produce rates --tombstone --key a --queue 3").assertOutContains("partition 3");
        assertThat(run("cluster status -o json").out()).contains("PART_MISSING").doesNotContain("PART_WITHOUT_OWNER");
    }

    private void createCompactedTopic(String name) throws Exception {
        try (var client = operator()) {
            var compacted = new TopicOptions().queues(4).cleanupPolicy(TopicOptions.CleanupPolicy.COMPACT);
            client.admin().createTopic(name, compacted.pinTo("g2", "g1"));
        }
        awaitPartitions(name, 4);
    }
}
