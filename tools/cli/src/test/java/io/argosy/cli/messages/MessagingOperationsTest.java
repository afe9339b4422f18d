package io.argosy.cli.messages;

import static io.argosy.cli.TestClusters.pushConsumer;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.PushConsumer;
import io.argosy.client.TransactionDecision;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Inspects and changes transactions, delayed messages, failing messages and queues while clients run. */
final class MessagingOperationsTest extends ClusterPerClass {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** Shorter than the 30 seconds after which a client refreshes its routes without a notification. */
    private static final Duration ROUTE_UPDATE_TIMEOUT = Duration.ofSeconds(15);

    private static Message message(String topic, String body) {
        return Message.of(topic, body.getBytes(UTF_8));
    }

    private List<JsonNode> openTransactions(String topic) throws IOException {
        List<JsonNode> open = new ArrayList<>();
        run("txn list -o json").items().forEach(open::add);
        open.removeIf(transaction -> !transaction.get("topic").asText().equals(topic));
        return open;
    }

    private String consumeAll(String topic) {
        return run("consume", topic, "--until-end").out();
    }

    @Test
    void abandonedTransactionsCanBeListedAndResolved() throws IOException {
        try (Producer producer = client.producer().build()) {
            producer.sendInTransaction(Message.builder("invoices", "paid".getBytes(UTF_8))
                    .keys("order-9000")
                    .build());
            producer.sendInTransaction(message("invoices", "cancelled"));
        }

        List<JsonNode> open = openTransactions("invoices");

        assertThat(open).hasSize(2).allSatisfy(transaction -> {
            assertThat(transaction.get("state").asText()).isEqualTo("open");
            assertThat(transaction.get("nextCheckMillis").asLong()).isPositive();
        });
        assertThat(open.get(0).at("/keys/0").asText()).isEqualTo("order-9000");
        run("txn list").assertOutContains("order-9000");
        runOk("txn commit", open.get(0).get("transactionId").asText());
        String second = open.get(1).get("transactionId").asText();
        runOk("txn rollback", second);
        assertThat(openTransactions("invoices")).isEmpty();
        assertThat(consumeAll("invoices")).contains("paid").doesNotContain("cancelled");
        run("txn commit", second).assertErrContains("rolled back already");
    }

    @Test
    @SuppressWarnings("try") // The resource works in the background.
    void transactionCheckGoesToAnotherProducerOfTheTopic() throws IOException {
        AtomicBoolean checked = new AtomicBoolean();
        try (Producer other = client.producer()
                .transactionChecker(
                        message -> {
                            checked.set(true);
                            return TransactionDecision.COMMIT;
                        },
                        "refunds")
                .build()) {
            try (ArgosyClient dying = TestClusters.client(cluster.endpoints());
                    Producer producer = dying.producer().build()) {
                producer.sendInTransaction(message("refunds", "by one that died"));
            }

            // Skips most of the time until the first check.
            cluster.replicas().advanceTime(Duration.ofSeconds(5));
            await().atMost(TIMEOUT).untilTrue(checked);
            await().atMost(TIMEOUT).until(() -> consumeAll("refunds").contains("by one that died"));
            assertThat(openTransactions("refunds")).isEmpty();
        }
    }

    @Test
    void pendingMessagesAreFoundByKey() throws IOException {
        String tomorrow = DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mmX", Locale.ROOT)
                .format(OffsetDateTime.now(ZoneOffset.UTC).plusDays(1));
        for (String order : List.of("order-42", "order-43")) {
            runOk("produce calls -m", order, "--key", order, "--at", tomorrow);
        }

        JsonNode found = run("timer list calls --key order-42 -o json").items();

        assertThat(found).hasSize(1);
        assertThat(found.get(0).get("keys").get(0).asText()).isEqualTo("order-42");
        assertThat(run("timer histogram --per 1h --count 30 -o json").number("all"))
                .isGreaterThanOrEqualTo(2);
    }

    @Test
    void topicDeletionReportsPendingMessages() throws IOException {
        runOk("topic create plans");
        for (int i = 0; i < 3; i++) {
            runOk("produce plans -m x --after 1h");
        }
        Run recalled = run("produce plans -m x --after 1h -o json");
        runOk("timer recall", recalled.text("recallHandle"));
        try (Producer producer = client.producer().build()) {
            producer.sendInTransaction(message("plans", "perhaps"));
        }

        Run asked = run("topic delete plans");
        Run deleted = run("topic delete plans --yes -o json");

        asked.assertFailed(
                CliExitCodes.USAGE,
                "its 0 messages, 3 delayed messages and 1 open transaction; it can be restored for 24 hours");
        assertThat(deleted.number("waitingMessages")).isEqualTo(3);
        assertThat(deleted.number("openTransactions")).isEqualTo(1);
    }

    /** Recalled messages keep their delivery time, and open transactions have none. */
    @Test
    void delayedMessageHistogramBucketsSumToTheTotal() throws IOException {
        Run recalled = run("produce slots -m x --after 1h -o json");
        runOk("timer recall", recalled.text("recallHandle"));
        runOk("produce slots -m x --after 3d");
        try (Producer producer = client.producer().build()) {
            producer.sendInTransaction(message("slots", "perhaps"));
        }

        JsonNode histogram = run("timer histogram --per 1h --count 48 -o json").json();

        long sum = histogram.get("later").asLong();
        for (JsonNode line : histogram.get("counts")) {
            sum += line.get("messages").asLong();
            assertThat(line.get("from").asText()).endsWith(":00:00Z");
        }
        assertThat(histogram.get("later").asLong()).isPositive();
        assertThat(histogram.get("all").asLong()).isEqualTo(sum);
        assertThat(run("timer list -o json").items()).hasSize((int) sum);
    }

    @Test
    @LongRun
    void runningClientsUseAddedQueues() {
        runOk("topic create growing --queues 2");
        Set<String> read = new HashSet<>();
        // A separate client, so that the consumer must discover the new queues itself.
        try (ArgosyClient reading = TestClusters.client(cluster.endpoints());
                PullConsumer consumer = reading.pullConsumer("readers").build();
                Producer producer = client.producer().build()) {
            await().ignoreExceptions().until(() -> client.queues("growing").size() == 2);
            consumer.assignTopic("growing");
            producer.send(message("growing", "before"));

            runOk("topic alter growing --queues +3");
            await().atMost(ROUTE_UPDATE_TIMEOUT).until(() -> {
                producer.send(message("growing", "meanwhile"));
                return client.queues("growing").size() == 5;
            });
            producer.send(Message.builder("growing", "to the last one".getBytes(UTF_8))
                    .queueIndex(4)
                    .build());
            await().atMost(TIMEOUT).until(() -> {
                consumer.poll(Duration.ofSeconds(1)).forEach(message -> read.add(new String(message.body(), UTF_8)));
                return read.contains("to the last one");
            });
            assertThat(read).contains("before", "meanwhile");
        }
    }

    @Test
    @SuppressWarnings("try") // The resource works in the background.
    void messagesThatFailAreShownWithTheirAttempts() throws IOException {
        runOk("topic create steps --type fifo");
        runOk("group create stuck --delays 1s --attempts 1000");
        try (Producer producer = client.producer().build();
                PushConsumer _ = pushConsumer(client, "stuck", "steps", message -> ConsumeResult.FAILURE)) {
            producer.send(Message.builder("steps", "poison".getBytes(UTF_8))
                    .messageGroup("order-7")
                    .keys("step-1")
                    .build());

            await().atMost(TIMEOUT).untilAsserted(() -> {
                JsonNode failing = run("group describe stuck -o json").json().findPath("failing");
                assertThat(failing).hasSize(1);
                assertThat(failing.get(0).get("attempts").asInt()).isGreaterThan(1);
                assertThat(failing.at("/0/keys/0").asText()).isEqualTo("step-1");
            });
            run("cluster status").assertOutContains("consumer group stuck: 1 message of steps has failed");
            run("group describe stuck").assertOutContains("each blocks its message group", "order-7");
        }
    }

    @Test
    @SuppressWarnings("try") // The resource works in the background.
    void blockedMessageGroupIsNamedAfterTheFirstFailure() {
        runOk("topic create parcels-in-order --type fifo --queues 1");
        runOk("group create blocked --delays 1h --attempts 5");
        runOk("produce parcels-in-order -m poison --message-group parcel-7");
        try (PushConsumer _ = pushConsumer(client, "blocked", "parcels-in-order", message -> {
            throw new IllegalStateException("no weight");
        })) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> run("group explain blocked --for 1ms")
                            .assertOutContains("failed 1 time:", "blocks message group parcel-7"));
        }
    }

    @Test
    @SuppressWarnings("try") // The resource works in the background.
    void rejectedFilterIsShownWithItsReason() throws IOException {
        runOk("topic create offers");
        try (PushConsumer _ = client.pushConsumer("buyers")
                .subscribe("offers", Filter.sql("price > 100 region = 'eu'"))
                .listener(message -> ConsumeResult.SUCCESS)
                .build()) {

            await().atMost(TIMEOUT).untilAsserted(() -> {
                JsonNode rejected = run("group describe buyers -o json").json().findPath("refusedFilters");
                assertThat(rejected).hasSize(1);
                assertThat(rejected.get(0).get("topic").asText()).isEqualTo("offers");
                assertThat(rejected.get(0).get("expression").asText()).isEqualTo("price > 100 region = 'eu'");
                assertThat(rejected.get(0).get("reason").asText()).startsWith("expected AND, OR or the end");
            });
            run("group describe buyers")
                    .assertOutContains(
                            "!! topic offers: client ",
                            "receives nothing, because its filter was rejected: SQL price > 100");
        }
    }

    /** The first message blocks its message group until it is moved. */
    @Test
    @SuppressWarnings("try") // The resource works in the background.
    void messageIsMovedToTheDlqAndRedrivenLater() throws IOException {
        runOk("topic create parcels --type fifo --queues 1");
        runOk("group create couriers --delays 1h");
        Set<String> delivered = ConcurrentHashMap.newKeySet();
        Set<String> rejected = ConcurrentHashMap.newKeySet();
        try (Producer producer = client.producer().build();
                PushConsumer _ = pushConsumer(client, "couriers", "parcels", message -> {
                    String body = new String(message.body(), UTF_8);
                    if (body.equals("poison") && rejected.add(body)) {
                        return ConsumeResult.FAILURE;
                    }
                    delivered.add(body);
                    return ConsumeResult.SUCCESS;
                })) {
            for (String body : List.of("poison", "good")) {
                producer.send(Message.builder("parcels", body.getBytes(UTF_8))
                        .messageGroup("van-7")
                        .build());
            }
            await().atMost(TIMEOUT).until(() -> rejected.contains("poison"));
            assertThat(delivered).isEmpty();

            runOk("dlq move couriers parcels 0 0")
                    .assertOutContains("is now in the dead-letter queue of couriers", "message group van-7 resumes");
            await().atMost(TIMEOUT).until(() -> delivered.contains("good"));
            JsonNode counted = run("dlq reasons couriers -o json").json();
            assertThat(counted.get("lookedAt").asLong()).isEqualTo(1);
            assertThat(counted.get("letters").asLong()).isEqualTo(1);
            assertThat(counted.get("reasons")).singleElement().satisfies(reason -> {
                assertThat(reason.get("topic").asText()).isEqualTo("parcels");
                assertThat(reason.get("letters").asLong()).isEqualTo(1);
                assertThat(reason.get("first")).isEqualTo(reason.get("last"));
            });
            run("dlq reasons couriers").assertOutContains("looked at 1 of 1 dead letters of couriers");
            run("dlq move couriers parcels 0 0 -o json").assertExitCode(CliExitCodes.REJECTED);
            String where = "DLQ_ORIGIN_TOPIC = 'parcels'";
            assertThat(run("dlq redrive couriers --dry-run --where", "NOT (" + where + ")", "-o", "json")
                            .number("messages"))
                    .isZero();
            run("dlq redrive couriers --dry-run --where", where)
                    .assertOutContains("would redrive 1 dead-letter message of");
            run("dlq redrive couriers").assertOutContains("redrove 1 dead-letter message of");
            await().atMost(TIMEOUT).until(() -> delivered.contains("poison"));
        }
    }
}
