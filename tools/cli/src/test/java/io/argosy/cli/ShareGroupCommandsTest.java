package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.PushConsumer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;

/** The CLI on share groups with a running consumer. Each test has a topic on two broker groups, and a share group of the same name. */
final class ShareGroupCommandsTest extends GrowingCluster {

    private static final Duration POLL = Duration.ofMillis(50);

    @Test
    void newShareGroupIsListedDescribedExportedAndDeleted() throws Exception {
        createTopic("listed --queues 2 --groups 2");
        try (var consumer = subscribe("listed")) {
            awaitCommand().pollInSameThread().untilAsserted(() -> {
                assertThat(consumer.poll(POLL)).isEmpty();
                assertThat(runForJson("client list --group listed").findValuesAsText("type"))
                        .containsExactly("share-consumer", "share-consumer");
            });
            runOk("g1", "produce listed -m job");
            ConsumerRecord<String, String> held = pollOne(consumer);

            runOk("g1", "group list").assertOutContains("listed");
            runOk("g1", "group describe listed")
                    .assertOutContains("5 attempts, delays 0s, new topics from latest")
                    .assertOutContains("30s for share consumers");
            assertThat(runForJson("group describe listed")
                            .findValue("shareAckTimeoutMillis")
                            .asInt())
                    .isEqualTo(consumer.acquisitionLockTimeoutMs().orElseThrow());
            assertThat(run("group delete listed --yes").err()).contains("its consumers are connected");
            decide(consumer, held, AcknowledgeType.ACCEPT);
        }

        String exported = runOk("g1", "export --sections groups").out();
        Path file = Files.writeString(directory.resolve("groups.yaml"), exported);
        awaitCommand().untilAsserted(() -> runOk("g1", "group delete listed --yes"));
        runOk("g1", "apply -f", file.toString());
        runOk("g1", "group describe listed").assertOutContains("5 attempts, delays 0s");
        assertThat(runOk("g1", "export --sections groups").out()).isEqualTo(exported);
    }

    @Test
    void explanationShowsEachDecisionAndRedriveAndSeekDeliverAgain() throws Exception {
        createTopic("explained --queues 2 --groups 2");
        runOk("g1", "group create explained --delays 1ms --ack-timeout 2m");
        runOk("g1", "produce explained --key k -m job");
        String id = runForJson("message query explained --key k")
                .findValue("messageId")
                .asText();
        try (var consumer = subscribe("explained")) {
            decide(consumer, pollOne(consumer), AcknowledgeType.RELEASE);
            ConsumerRecord<String, String> second = pollOne(consumer);
            assertThat(consumer.acquisitionLockTimeoutMs()).contains(120_000);
            assertThat(runOk("g1", "group describe explained").out())
                    .contains("acknowledgement timeout 2m")
                    .doesNotContain("for share consumers");
            decide(consumer, second, AcknowledgeType.REJECT);
            await().untilAsserted(
                            () -> assertThat(run("dlq show explained").out()).contains("given up by its consumer"));
            assertThat(runOk("g1", "message explain " + id).out())
                    .containsSubsequence(
                            "delivered to worker-",
                            "attempt 1",
                            "failed or was released, and will be redelivered",
                            "attempt 2",
                            "moved to the dead-letter queue, given up by its consumer")
                    .doesNotContain("no attempts left");

            runOk("g1", "dlq redrive explained --only-this-group");
            decide(consumer, pollOne(consumer), AcknowledgeType.ACCEPT);
            runOk("g1", "message explain " + id).assertOutContains("acknowledged");

            runOk("g1", "group seek explained explained --to-earliest");
            assertThat(consumer.poll(Duration.ofSeconds(60)))
                    .first()
                    .satisfies(record -> assertThat(record.deliveryCount()).contains((short) 1));
        }
    }

    @Test
    void recordThatAShareConsumerReleasesGoesToAPushConsumerOfTheSameGroup() throws Exception {
        createTopic("mixed --queues 2 --groups 2");
        runOk("g1", "group create mixed --delays 1ms");
        runOk("g1", "produce mixed -m held");
        List<String> pushed = new CopyOnWriteArrayList<>();
        try (ArgosyClient client = client("g1")) {
            PushConsumer push;
            try (var sharing = subscribe("mixed")) {
                ConsumerRecord<String, String> held = pollOne(sharing);
                push = TestClusters.pushConsumer(client, "mixed", "mixed", message -> {
                    pushed.add(new String(message.body(), UTF_8) + " " + message.deliveryAttempt());
                    return ConsumeResult.SUCCESS;
                });
                awaitCommand()
                        .untilAsserted(() -> assertThat(
                                        runForJson("client list --group mixed").findValuesAsText("type"))
                                .containsOnly("share-consumer", "push-consumer"));
                assertThat(pushed).isEmpty();

                decide(sharing, held, AcknowledgeType.RELEASE);
            }

            try (push) {
                awaitCommand()
                        .until(() ->
                                runForJson("group describe mixed").get("lag").asLong() == 0);
            }
        }
        // A waiting fetch of the share consumer can take the second attempt before it closes.
        assertThat(pushed).singleElement().isIn("held 2", "held 3");
    }

    @Test
    void redriveToTheGroupIsRejectedAfterItHasChangedToKafkaConsumers() throws Exception {
        createTopic("changed --queues 2 --groups 2");
        runOk("g1", "group create changed --from earliest");
        runOk("g1", "produce changed -m job");
        try (var consumer = subscribe("changed")) {
            decide(consumer, pollOne(consumer), AcknowledgeType.REJECT);
        }
        awaitCommand()
                .untilAsserted(
                        () -> runOk("g1", "dlq redrive changed --dry-run").assertOutContains(" 1 "));
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                        brokers.values().iterator().next().clientAddress().toString(),
                "group.id", "changed",
                "group.protocol", "consumer");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("changed"));
            awaitCommand()
                    .pollInSameThread()
                    .until(() -> consumer.poll(POLL).isEmpty()
                            && consumer.assignment().size() == 2);

            run("g1", "dlq redrive changed --only-this-group")
                    .assertErrContains("has Kafka consumers", "omit --only-this-group");

            runOk("g1", "dlq redrive changed").assertOutContains("redrove 1 ");
        }
    }

    @Test
    void connectedConsumerThatStartsAtTheLatestMessageReadsARecreatedTopicFromItsFirst() throws Exception {
        createTopic("recreated --queues 1 --broker-group g1");
        runOk("g1", "group create recreated --from latest");
        List<String> received = new CopyOnWriteArrayList<>();
        try (var client = client("g1");
                var _ = client.pushConsumer("recreated")
                        .subscribe("recreated")
                        .listener(message -> {
                            received.add(new String(message.body(), UTF_8));
                            return ConsumeResult.SUCCESS;
                        })
                        .build()) {
            awaitCommand().until(() -> {
                runOk("g1", "produce recreated -m old");
                return !received.isEmpty();
            });
            runOk("g1", "group pause recreated --for 1h");
            runOk("g1", "topic delete recreated --permanent --yes");
            createTopic("recreated --queues 1 --broker-group g1");
            runOk("g1", "produce recreated -m new");

            runOk("g1", "group resume recreated");

            awaitCommand().until(() -> received.contains("new"));
        }
    }

    private KafkaShareConsumer<String, String> subscribe(String name) {
        Map<String, Object> settings = new HashMap<>();
        settings.put(
                "bootstrap.servers",
                brokers.values().iterator().next().clientAddress().toString());
        settings.put("group.id", name);
        settings.put("client.id", "worker");
        settings.put("fetch.max.wait.ms", "100");
        settings.put("share.acknowledgement.mode", "explicit");
        var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(name));
        return consumer;
    }

    private static ConsumerRecord<String, String> pollOne(KafkaShareConsumer<String, String> consumer) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        await().pollInSameThread().until(() -> {
            consumer.poll(POLL).forEach(records::add);
            return !records.isEmpty();
        });
        assertThat(records).hasSize(1);
        return records.get(0);
    }

    private static void decide(
            KafkaShareConsumer<String, String> consumer, ConsumerRecord<String, String> record, AcknowledgeType type) {
        consumer.acknowledge(record, type);
        assertThat(consumer.commitSync().values()).containsExactly(Optional.empty());
    }
}
