package io.argosy.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.cli.TestClusters;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves broker groups to a standby site while RocketMQ clients use them. */
@LongRun
class RocketMqHandOverTest {

    private static final int SEND_CODE = 10;
    private static final int PULL_CODE = 11;
    private static final int COMMIT_OFFSET_CODE = 15;
    private static final int REMOTING_NO_PERMISSION = 16;

    private final ClientServiceProvider provider = ClientServiceProvider.loadService();

    @TempDir
    private Path root;

    @Test
    void noSendAndNoAcknowledgementIsLost() throws Exception {
        Set<String> sent = ConcurrentHashMap.newKeySet();
        Set<String> consumed = new HashSet<>();
        try (Site primary = new Site(root, "primary", 2);
                Site standby = new Site(root, "standby", 2)) {
            primary.createGroupsWithBackup().runOk("topic create orders --queues 2 --broker-group g1,g2");
            standby.restoreAll(Optional.empty()).awaitRestores("following");
            try (Producer producer = producer(primary);
                    SimpleConsumer consumer = consumer(primary)) {
                var load = CompletableFuture.supplyAsync(() -> sendUntilRejected(producer, sent), Background.THREADS);
                await().until(() -> receive(consumer, consumed).size() >= 20);

                primary.runOk("backup hand-over --yes");
                standby.promote("--take-over");

                assertThat(load.join()).hasStackTraceContaining("handed over");
                await().untilAsserted(() -> assertThat(primary.backupStatuses())
                        .allMatch(row -> row.get("state").asText().equals("taken-over")));
                assertThatThrownBy(() -> producer.send(message("late"))).isInstanceOf(ClientException.class);
            }

            Set<String> afterwards = new HashSet<>();
            try (Producer producer = producer(standby);
                    SimpleConsumer consumer = consumer(standby)) {
                producer.send(message("new"));
                sent.add("new");
                sent.removeAll(consumed);
                await().until(() -> receive(consumer, afterwards).containsAll(sent));
            }
            assertThat(afterwards).doesNotContainAnyElementsOf(consumed).doesNotContain("late");
            assertThat(standby.read("orders").keySet())
                    .extracting(place -> place.queue().group())
                    .contains("g1", "g2");
        }
    }

    @Test
    void takeOverStopsTheProducersAndConsumersOfBothRunningBrokerGroups() throws Exception {
        try (Site primary = new Site(root, "primary", 2);
                Site standby = new Site(root, "standby", 2)) {
            primary.createGroupsWithBackup().runOk("topic create orders --queues 2 --broker-group g1,g2");
            standby.restoreAll(Optional.empty()).awaitRestores("following");
            try (Producer producer = producer(primary);
                    SimpleConsumer consumer = consumer(primary)) {
                producer.send(message("uploaded"));
                primary.awaitArchived();

                standby.promote("--take-over");

                await().untilAsserted(() -> assertThat(primary.backupStatuses())
                        .hasSize(2)
                        .allMatch(row -> row.get("state").asText().equals("taken-over")));
                assertThatThrownBy(() -> producer.send(message("late"))).hasStackTraceContaining("has taken over");
                assertThatThrownBy(() -> receive(consumer, new HashSet<>())).hasStackTraceContaining("has taken over");
            }
            try (SimpleConsumer consumer = consumer(standby)) {
                Set<String> received = new HashSet<>();
                await().until(() -> receive(consumer, received).contains("uploaded"));
            }
        }
    }

    @Test
    void fencedBrokerGroupRejectsARemotingClientOnItsOpenConnection() throws Exception {
        try (Site primary = new Site(root, "primary", 1);
                Site standby = new Site(root, "standby", 1)) {
            primary.createGroupsWithBackup().runOk("topic create orders --queues 1");
            try (RemotingSocket client = new RemotingSocket(
                    primary.config(primary.leader()).listen().client().toString())) {
                awaitAccepted(client);

                primary.runOk("backup hand-over --yes");
                assertRejected(client, "handed over to another cluster");
                primary.runOk("backup hand-over --cancel");
                awaitAccepted(client);

                standby.restoreAll(Optional.empty()).promote("--take-over");
                primary.awaitBackupState("taken-over");
                assertRejected(client, "has taken over its backup");
            }
        }
    }

    private static void awaitAccepted(RemotingSocket client) {
        await().untilAsserted(() -> assertThat(sendPullAndCommit(client))
                .allSatisfy(response ->
                        assertThat(response.code()).as(response.remark()).isZero()));
    }

    private static void assertRejected(RemotingSocket client, String reason) throws IOException {
        assertThat(sendPullAndCommit(client)).allSatisfy(response -> {
            assertThat(response.remark()).contains(reason);
            assertThat(response.code()).isEqualTo(REMOTING_NO_PERMISSION);
        });
    }

    private static List<ReceivedFrame> sendPullAndCommit(RemotingSocket client) throws IOException {
        Map<String, String> fields = Map.of(
                "topic", "orders",
                "queueId", "0",
                "consumerGroup", "billing",
                "queueOffset", "0",
                "commitOffset", "1",
                // The flag says that the pull request carries its own subscription.
                "sysFlag", "4",
                "subscription", "*");
        Map<String, String> send = Map.of("topic", "orders", "queueId", "0", "producerGroup", "shop");
        return List.of(
                client.call(SEND_CODE, send, "order"),
                client.call(PULL_CODE, fields, ""),
                client.call(COMMIT_OFFSET_CODE, fields, ""));
    }

    private ClientException sendUntilRejected(Producer producer, Set<String> sent) {
        try {
            for (int i = 0; ; i++) {
                producer.send(message("order-" + i));
                sent.add("order-" + i);
            }
        } catch (ClientException e) {
            return e;
        }
    }

    /** Receives and acknowledges one batch, and returns the set with its bodies added. */
    private static Set<String> receive(SimpleConsumer consumer, Set<String> bodies) throws ClientException {
        for (MessageView message : consumer.receive(32, Duration.ofHours(1))) {
            consumer.ack(message);
            bodies.add(UTF_8.decode(message.getBody()).toString());
        }
        return bodies;
    }

    private Message message(String body) {
        return provider.newMessageBuilder()
                .setTopic("orders")
                .setBody(body.getBytes(UTF_8))
                .build();
    }

    private Producer producer(Site site) throws ClientException {
        return provider.newProducerBuilder()
                .setClientConfiguration(configuration(site))
                .setTopics("orders")
                .build();
    }

    private SimpleConsumer consumer(Site site) throws ClientException {
        return provider.newSimpleConsumerBuilder()
                .setClientConfiguration(configuration(site))
                .setConsumerGroup("billing")
                .setAwaitDuration(Duration.ofSeconds(1))
                .setSubscriptionExpressions(Map.of("orders", FilterExpression.SUB_ALL))
                .build();
    }

    private static ClientConfiguration configuration(Site site) {
        return ClientConfiguration.newBuilder()
                .setEndpoints(site.endpoints())
                .enableSsl(false)
                .setRequestTimeout(TestClusters.TIMEOUT)
                .build();
    }
}
