package io.argosy.cli;

import static io.argosy.cli.TestClusters.awaitCommand;
import static io.argosy.cli.TestClusters.simpleConsumer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.admin.CliExitCodes;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Topics and consumer groups in two broker groups, through the address of either. */
final class TwoGroupsTest extends GrowingCluster {

    /** Routes reach the other broker groups with a delay, and commands wait only briefly for that. */
    private void awaitRoutes(String topic) {
        for (String group : brokers.keySet()) {
            awaitCommand()
                    .ignoreExceptionsInstanceOf(ArgosyException.class)
                    .untilAsserted(() -> assertThat(queueCountsAt(group, topic)).isEqualTo(sumQueueField(topic, "")));
        }
    }

    /** Returns the queue count of each broker group. Uses a new client, because clients cache routes. */
    private Map<String, Long> queueCountsAt(String group, String topic) {
        Map<String, Long> counts = new TreeMap<>();
        try (ArgosyClient client = client(group)) {
            client.queues(topic).forEach(queue -> counts.merge(queue.group(), 1L, Long::sum));
        }
        return counts;
    }

    /** The messages of one command may all go to one broker group. */
    private void produceToAllBrokerGroups(String topic) {
        awaitRoutes(topic);
        await().until(() -> {
            runOk("g1", "produce", topic, "--count", "20");
            return !sumQueueField(topic, "messages").containsValue(0L);
        });
    }

    private long messageCount(String topic) throws IOException {
        return sumQueueField(topic, "messages").values().stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    /** Receives and acknowledges the given number of messages. */
    private void receive(String topic, String group, long count) {
        awaitRoutes(topic);
        Set<String> ids = new HashSet<>();
        try (ArgosyClient client = client("g2");
                SimpleConsumer consumer = simpleConsumer(client, group, topic, Duration.ofMillis(100))) {
            await().pollInterval(Duration.ofMillis(1)).untilAsserted(() -> {
                List<ReceivedMessage> messages = consumer.receive(256, Duration.ofSeconds(60));
                consumer.ack(messages);
                messages.forEach(message -> ids.add(message.messageId()));
                assertThat((long) ids.size()).isEqualTo(count);
            });
        }
    }

    @Test
    @Order(1)
    void messageReachesTheBrokerGroupOfItsTopicThroughAnyServer() throws IOException {
        runForJson("topic create orders --broker-group g2");
        awaitRoutes("orders");
        runOk("g1", "produce orders -m", "an order");
        assertThat(sumQueueField("orders", "messages")).isEqualTo(Map.of("g2", 1L));

        // An unknown topic is auto-created in only one broker group.
        runOk("g2", "produce fresh -m", "a message");
        runOk("g1", "produce fresh -m", "another one");
        assertThat(sumQueueField("fresh", "messages").values()).containsExactly(2L);
    }

    @Test
    @Order(2)
    void importKeepsTheBrokerGroupOfAQueue(@TempDir Path temporary) throws IOException {
        runForJson("topic create copied --queues 2 --groups 2");
        awaitRoutes("copied");
        Path file = Files.writeString(temporary.resolve("export.jsonl"), """
                {"body":"a","queueId":0,"brokerGroup":"g1"}
                {"body":"b","queueId":0,"brokerGroup":"g2"}
                {"body":"c","queueId":1,"brokerGroup":"unknown"}
                """);

        runOk("g1", "produce copied --format json --keep-queue-ids --file", file.toString());

        assertThat(sumQueueField("copied", "messages")).isEqualTo(Map.of("g1", 1L, "g2", 2L));
    }

    @Test
    @Order(2)
    void commandsAggregateResponsesOfAllBrokerGroups() throws IOException {
        assertThat(runForJsonField("topic create both --queues 12 --groups 2", "brokerGroup"))
                .isEqualTo("g1,g2");
        assertThat(sumQueueField("both", "")).isEqualTo(Map.of("g1", 6L, "g2", 6L));
        assertFails(CliExitCodes.REJECTED, "topic create both", "exists");
        assertThat(runForJsonField("topic create both --if-not-exists", "queues"))
                .isEqualTo("12");
        assertThat(runForJsonField("topic alter both --queues +3", "queues")).isEqualTo("15");
        assertFails(CliExitCodes.REJECTED, "topic alter both --queues 14", "has 15 queues");
        assertFails(CliExitCodes.REJECTED, "topic alter both --type fifo", "one broker group");
        assertFails(CliExitCodes.REJECTED, "topic create steps --type fifo --groups 2", "one broker group");
        assertFails(CliExitCodes.REJECTED, "topic create wide --groups 3", "2 can host it");

        produceToAllBrokerGroups("both");
        long messages = messageCount("both");
        receive("both", "billing", messages);
        assertThat(runForJsonField("group describe billing", "brokerGroup")).isEqualTo("g1,g2");
        assertThat(runForJson("group seek billing both --to-earliest")
                        .get("again")
                        .asLong())
                .isEqualTo(messages);
        assertFails(CliExitCodes.USAGE, "group seek billing both --to-offset 0", "--broker-group");
        assertThat(runForJsonField("group pause billing --for 1h", "brokerGroup"))
                .isEqualTo("g1,g2");
        assertThat(runForJsonField("dlq redrive billing", "brokerGroup")).isEqualTo("g1,g2");
        run("raft status").assertOutContains("group g1, term", "group g2, term");
        run("raft scrub").assertOutContains("replica g1/1: ", "replica g2/1: ");

        for (String group : List.of("g1", "g2")) {
            runForJson("topic create of-" + group + " --broker-group " + group);
            awaitRoutes("of-" + group);
            runOk("g1", "produce", "of-" + group, "-m", "x", "-k", "order-7");
        }
        run("message query --key order-7").assertOutContains("of-g1", "of-g2");
        runOk("g1", "produce of-g2 -m later --after 1h");
        runForJson("timer recall "
                + runForJson("timer list").at("/items/0/recallHandle").asText());

        createTopic("short-lived --groups 2");
        runForJson("group create short-lived --attempts 3");
        assertThat(runForJsonField("topic delete short-lived --yes", "brokerGroup"))
                .isEqualTo("g1,g2");
        assertThat(runForJsonField("group delete short-lived --yes", "brokerGroup"))
                .isEqualTo("g1,g2");
        assertThat(runForJsonField("group undelete short-lived", "brokerGroup")).isEqualTo("g1,g2");
        assertThat(runForJsonField("group describe short-lived", "attempts")).isEqualTo("3");
        assertThat(runForJson("group delete short-lived --permanent --yes").has("until"))
                .isFalse();
        assertFails(
                CliExitCodes.REJECTED,
                "group undelete short-lived",
                "no deleted consumer group short-lived can be restored");
        runForJson("topic delete short-lived --deleted --yes");
        assertThat(runForJson("topic list --deleted").get("items")).isEmpty();
    }

    @Test
    @Order(3)
    void undeleteUnderLoadLosesNoAcknowledgedMessage() throws Exception {
        runForJson("topic create sales --groups 2");
        produceToAllBrokerGroups("sales");
        long before = messageCount("sales");
        receive("sales", "accounts", before);
        Set<String> acknowledged = ConcurrentHashMap.newKeySet();
        AtomicBoolean stop = new AtomicBoolean();
        CompletableFuture<Void> load =
                CompletableFuture.runAsync(() -> sendUntil(stop, acknowledged), Background.THREADS);
        try {
            awaitMoreAcks(acknowledged);
            run("topic delete sales --yes").assertOutContains("with: argosy topic undelete sales");
            await().until(() -> run("topic describe sales").exitCode() == 0 && messageCount("sales") > 0);

            assertFails(CliExitCodes.REJECTED, "topic undelete sales", "the name is taken");
            run("topic undelete sales --replace")
                    .assertOutContains("the offsets of accounts", "argosy topic undelete --as=sales-new sales");
            awaitMoreAcks(acknowledged);
        } finally {
            stop.set(true);
            load.join();
        }
        runForJson("topic undelete --as=sales-new sales");

        assertThat(runForJsonField("topic describe sales", "brokerGroup")).isEqualTo("g1,g2");
        assertThat(runForJson("group describe accounts").get("lag").asLong()).isEqualTo(messageCount("sales") - before);
        await().untilAsserted(() -> {
            messageIds("sales").forEach(acknowledged::remove);
            messageIds("sales-new").forEach(acknowledged::remove);
            assertThat(acknowledged).as("lost").isEmpty();
        });
        receive("sales-new", "accounts", messageCount("sales-new"));

        assertFails(
                CliExitCodes.OK,
                "topic alter sales --retention 1m",
                "deleted: " + String.format(Locale.ROOT, "%,d", messageCount("sales")));
        assertThat(runForJsonField("topic describe sales", "oldRetentionMillis"))
                .isEqualTo("259200000");
        assertThat(runForJson("topic alter sales --retention 2h --immediately").has("retentionFrom"))
                .isFalse();
    }

    @Test
    @Order(3)
    void undeleteIsRejectedWhileAConsumerReadsTheReplacementTopic() throws IOException {
        runForJson("topic create stock --groups 2 --queues 2");
        QueueRef queue = new QueueRef("stock", "g2", 0);
        awaitRoutes("stock");
        runOk("g1", "produce stock --count 3 --queue 1");
        try (ArgosyClient client = client("g1");
                PullConsumer before = client.pullConsumer("counters").build()) {
            before.commit(queue, 1);
        }
        runForJson("topic delete stock --yes");
        List<String> inFirst = deletedResourceIds("topic", "stock", "g1");
        String oldId = deletedResourceIds("topic", "stock", "g2").get(0);
        runForJson("topic create stock --groups 2 --queues 2");
        awaitRoutes("stock");
        runOk("g1", "produce stock --count 2 --queue 1");

        // Only g2 knows this consumer.
        try (ArgosyClient client = client("g1");
                PullConsumer running = client.pullConsumer("counters").build()) {
            running.assign(queue, 2);
            running.commit(queue, 2);
            awaitConsumers("counters", 1);

            assertFails(
                    CliExitCodes.REJECTED,
                    "topic undelete stock --replace",
                    " of consumer group counters. They would apply");
            assertThat(sumQueueField("stock", "messages")).isEqualTo(Map.of("g1", 0L, "g2", 2L));
            assertThat(deletedResourceIds("topic", "stock", "g2")).containsExactly(oldId);
            assertThat(deletedResourceIds("topic", "stock", "g1")).isEqualTo(inFirst);

            // Replacing in two steps is rejected too, but the topic that the consumer has read can be restored.
            runForJson("topic delete stock --yes --broker-group g2");
            assertFails(
                    CliExitCodes.REJECTED,
                    "topic undelete stock --broker-group g2 --id " + oldId,
                    " of consumer group counters");
            // A topic of another name is rejected, although it was deleted later.
            createTopic("spare --broker-group g2");
            runForJson("topic delete spare --yes");
            assertFails(
                    CliExitCodes.REJECTED,
                    "topic undelete spare --as stock --broker-group g2",
                    " of consumer group counters");
            runForJson("topic undelete spare");
            runForJson("topic undelete stock --broker-group g2");
        }
        awaitConsumers("counters", 0);
        assertThat(runForJsonField("topic undelete stock --replace", "brokerGroup"))
                .isEqualTo("g1,g2");
        awaitRoutes("stock");
        try (ArgosyClient client = client("g1");
                PullConsumer after = client.pullConsumer("counters").build()) {
            assertThat(after.committed(queue)).hasValue(1);
        }
    }

    private void awaitConsumers(String group, int count) {
        await().untilAsserted(() ->
                assertThat(runForJson("group describe " + group).get("clients")).hasSize(count));
    }

    @Test
    @Order(3)
    void undeleteUnderANewNameWarnsAboutOpenTransactions() throws IOException {
        runForJson("topic create bills --broker-group g1");
        awaitRoutes("bills");
        runForJson("group create clerks");
        runForJson("group seek clerks bills --to-earliest");
        try (ArgosyClient client = client("g1");
                Producer producer = client.producer().build()) {
            var _ = producer.sendInTransaction(Message.of("bills", new byte[1]));
        }
        runForJson("topic delete bills --yes");
        assertThat(run("topic undelete bills").out()).contains("was restored").doesNotContain("transaction");
        runForJson("topic delete bills --yes");

        run("topic undelete bills --as bills-old")
                .assertOutContains(
                        "1 open transaction: producers of bills receive no status checks",
                        "argosy txn list",
                        "consumers of bills do not read the restored topic. Subscribe them to bills-old too");
        runForJson("txn commit "
                + runForJson("txn list").at("/items/0/transactionId").asText());
        await().until(() -> messageCount("bills-old") == 1);
    }

    private List<String> messageIds(String topic) throws IOException {
        List<String> ids = new ArrayList<>();
        ObjectMapper mapper = new ObjectMapper();
        for (String line : run("consume " + topic + " --until-end -o jsonl").lines()) {
            ids.add(mapper.readTree(line).path("messageId").asText());
        }
        return ids;
    }

    private void sendUntil(AtomicBoolean stop, Set<String> acknowledged) {
        try (ArgosyClient client = client("g1");
                Producer producer = client.producer().build()) {
            await().forever().pollInterval(Duration.ofMillis(20)).until(() -> {
                // A failed send gives no guarantee.
                producer.sendAsync(Message.of("sales", new byte[10]))
                        .handle((receipt, failure) -> failure == null && acknowledged.add(receipt.messageId()))
                        .join();
                return stop.get();
            });
        }
    }

    private static void awaitMoreAcks(Set<String> acknowledged) {
        int before = acknowledged.size();
        await().until(() -> acknowledged.size() > before + 10);
    }

    @Test
    @Order(3)
    void offlineConsumerGroupGetsAllMessagesAfterTopicExpansion() throws Exception {
        runForJson("topic create growing --broker-group g1 --queues 2 --retention 2h");
        runForJson("group create away --from latest");
        await().until(() -> {
            receive("growing", "away", 0);
            return !runForJson("group describe away").get("queues").isEmpty();
        });

        CompletableFuture<Run> spread =
                CompletableFuture.supplyAsync(() -> run("topic spread growing"), Background.THREADS);
        try (ArgosyClient client = client("g1");
                Producer producer = client.producer().build()) {
            await().pollInterval(Duration.ofMillis(LongRun.ENABLED ? 0 : 10)).until(() -> {
                var _ = producer.send(Message.of("growing", new byte[100]));
                return spread.isDone();
            });
        }
        spread.get().assertSucceeded();
        produceToAllBrokerGroups("growing");

        assertThat(sumQueueField("growing", "")).isEqualTo(Map.of("g1", 2L, "g2", 2L));
        assertThat(runForJsonField("topic describe growing --broker-group g2", "retentionMillis"))
                .isEqualTo("7200000");
        receive("growing", "away", messageCount("growing"));
        assertThat(runForJson("topic spread growing").get("items").findValuesAsText("brokerGroup"))
                .containsExactly("g1", "g2");
        run("produce growing -m x --queue 2").assertOutContains("in queue 0 of broker group g2 at");
        assertThat(run("consume growing --from -1 --until-end").out()).containsPattern("g2:0/\\d+  x");
    }
}
