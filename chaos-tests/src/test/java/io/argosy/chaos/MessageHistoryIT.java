package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.Transaction;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code argosy message explain} of messages of the unmodified Java client, with leaders killed in between. */
@ExtendWith(SharedCluster.class)
@LongRun
class MessageHistoryIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();

    private static TestCluster cluster;

    @BeforeAll
    static void useCluster(TestCluster shared) {
        cluster = shared;
        cluster.retryCli(TIMEOUT, "group", "create", "shippers", "--attempts", "2", "--delays", "1s");
    }

    private static String messageId(String topic, String key) throws IOException {
        JsonNode found = cluster.cliJson("message", "query", topic, "--key", key);
        return found.at("/items/0/messageId").asText();
    }

    private static JsonNode messageHistory(String topic, String key) throws IOException {
        return cluster.cliJson("message", "explain", messageId(topic, key));
    }

    @Test
    void historyShowsEveryStepAcrossFailovers() throws Exception {
        RocketMqClientFactory client = cluster.grpcClient();
        AtomicBoolean works = new AtomicBoolean();
        Set<Integer> attempts = ConcurrentHashMap.newKeySet();
        try (Producer producer = client.producer("parcels")) {
            producer.send(PROVIDER.newMessageBuilder()
                    .setTopic("parcels")
                    .setKeys("parcel-1")
                    .setBody("to Bremen".getBytes(StandardCharsets.UTF_8))
                    .setDeliveryTimestamp(System.currentTimeMillis() + 3000)
                    .build());
        }
        PushConsumer consumer = client.pushConsumer("shippers", "parcels", view -> {
            attempts.add(view.getDeliveryAttempt());
            return works.get() ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE;
        });
        try (consumer) {
            await().atMost(TIMEOUT).until(() -> !attempts.isEmpty());
            cluster.killAndRestartLeader();
            await().atMost(TIMEOUT)
                    .until(() -> cluster.cliOutput("dlq", "show", "shippers", "-o", "json")
                            .contains("to Bremen"));
            cluster.killAndRestartLeader();
            works.set(true);
            cluster.runCli("dlq", "redrive", "shippers");
            await().atMost(TIMEOUT)
                    .until(() -> messageHistory("parcels", "parcel-1")
                            .path("groups")
                            .findValuesAsText("state")
                            .contains("DONE"));
        }

        JsonNode history = messageHistory("parcels", "parcel-1");
        assertThat(history.path("whole").asBoolean()).isTrue();
        assertThat(history.path("events").findValuesAsText("what"))
                .containsSubsequence(
                        "WAITS_FOR_TIME",
                        "CAME_DUE",
                        "TAKEN",
                        "RETURNED",
                        "TAKEN",
                        "DEAD_LETTER",
                        "SENT_BACK",
                        "TAKEN",
                        "ACKNOWLEDGED");
        assertThat(history.path("events").findValuesAsText("reason")).containsExactly("refused by its consumer");
        assertThat(history.path("groups").findValuesAsText("state")).containsExactlyInAnyOrder("DEAD_LETTER", "DONE");
    }

    @Test
    void historyShowsTheOutcomeOfATransaction() throws Exception {
        RocketMqClientFactory client = cluster.grpcClient();
        cluster.runCli("topic", "create", "fees", "--type", "normal");
        try (Producer producer = client.transactionProducer("fees", view -> TransactionResolution.UNKNOWN)) {
            for (String key : List.of("kept", "dropped")) {
                Transaction transaction = producer.beginTransaction();
                producer.send(
                        PROVIDER.newMessageBuilder()
                                .setTopic("fees")
                                .setKeys(key)
                                .setBody(new byte[] {1})
                                .build(),
                        transaction);
                cluster.killAndRestartLeader();
                if (key.equals("kept")) {
                    transaction.commit();
                    assertThat(messageHistory("fees", key).path("events").findValuesAsText("what"))
                            .containsExactly("WAITS_FOR_COMMIT", "COMMITTED");
                } else {
                    String id = messageId("fees", key);
                    transaction.rollback();
                    JsonNode events = cluster.cliJson("message", "explain", id).path("events");
                    assertThat(events.findValuesAsText("what")).containsExactly("WAITS_FOR_COMMIT", "WITHDRAWN");
                }
            }
        }
    }
}
