package io.argosy.broker.protocol.rocketmq;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.RocketMqGrpcOrders;
import io.argosy.wire.testing.Background;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.SendReceipt;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The unmodified client of Apache RocketMQ against three replicas whose leader the test moves. */
final class RocketMqJavaClientTest {

    private static final String TOPIC = "known";
    private static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();

    private FakeBrokerGroup group;

    @BeforeEach
    void start() throws Exception {
        group = new FakeBrokerGroup(FakeBrokerGroup.LONG_LEADER_WAIT);
    }

    @AfterEach
    void stop() throws Exception {
        group.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sendsAndReceivesWithAndWithoutTls(boolean tls) throws Exception {
        group.elect(2);

        try (Producer producer = producer(tls)) {
            for (int i = 0; i < 10; i++) {
                assertThat(producer.send(message("body " + i)).getMessageId().toString())
                        .isNotEmpty();
            }
        }
        List<String> received = new ArrayList<>();
        try (SimpleConsumer consumer = PROVIDER.newSimpleConsumerBuilder()
                .setClientConfiguration(configuration(tls))
                .setConsumerGroup("group-1")
                .setAwaitDuration(Duration.ofSeconds(1))
                .setSubscriptionExpressions(Map.of(TOPIC, FilterExpression.SUB_ALL))
                .build()) {
            for (MessageView message : consumer.receive(32, Duration.ofSeconds(30))) {
                received.add(StandardCharsets.UTF_8.decode(message.getBody()).toString());
                consumer.ack(message);
            }
        }

        assertThat(received).containsExactlyElementsOf(group.store.bodies()).hasSize(10);
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void pushConsumerGetsMessages() throws Exception {
        group.elect(1);
        java.util.Set<String> received = ConcurrentHashMap.newKeySet();

        try (Producer producer = producer(false);
                var consumer = PROVIDER.newPushConsumerBuilder()
                        .setClientConfiguration(configuration(false))
                        .setConsumerGroup("group-1")
                        .setSubscriptionExpressions(Map.of(TOPIC, FilterExpression.SUB_ALL))
                        .setMessageListener(message -> {
                            received.add(StandardCharsets.UTF_8
                                    .decode(message.getBody())
                                    .toString());
                            return ConsumeResult.SUCCESS;
                        })
                        .build()) {
            assertThat(consumer.getConsumerGroup()).isEqualTo("group-1");
            producer.send(message("first"));
            producer.send(message("second"));

            await().until(() -> received.size() == 2);
        }
    }

    @Test
    void startsDuringAnElectionAndLosesNoSendWhenTheLeaderChanges() throws Exception {
        AtomicInteger sent = new AtomicInteger();
        List<String> acknowledged = Collections.synchronizedList(new ArrayList<>());
        try (Producer producer = producer(false)) {
            group.elect(1);
            CompletableFuture<Void> sends = CompletableFuture.runAsync(
                    () -> {
                        for (int i = 0; i < 60; i++) {
                            acknowledged.add(sendMessage(producer, "body " + i));
                            sent.incrementAndGet();
                        }
                    },
                    Background.THREADS);
            for (int next : new int[] {2, 3, 1, 2}) {
                int before = sent.get();
                await().until(() -> sent.get() > before + 5 || sends.isDone());
                group.loseLeader();
                await().until(() -> sends.isDone()
                        || group.replicas.stream()
                                .anyMatch(replica -> replica.clientServer.bytesWaitingForLeader() > 0));
                group.elect(next);
            }
            sends.join();
        }

        assertThat(acknowledged).hasSize(60);
        assertThat(group.store.messageIds()).containsExactlyElementsOf(acknowledged);
    }

    @Test
    void sendSurvivesShutdownOfTheConnectedReplica() throws Exception {
        group.elect(1);
        try (Producer producer = producer(false)) {
            sendMessage(producer, "before");
            for (int id = 1; id <= 2; id++) {
                group.replica(id).close();
            }
            group.elect(3);

            sendMessage(producer, "after");
        }

        assertThat(group.store.bodies()).containsExactly("before", "after");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void sendsAvoidAFailingReplicaWhoseConnectionsStayOpen(int failing) throws Exception {
        group.elect(failing % 3 + 1);
        try (Producer producer = producer(false)) {
            group.replica(failing).setBehavior(FakeReplica.Behavior.THROW);
            group.replica(failing).leadership.becomeLeader(100, failing);

            for (int i = 0; i < 4; i++) {
                sendMessage(producer, "body " + i);
            }
        }

        assertThat(group.store.bodies()).hasSize(4);
    }

    private static String sendMessage(Producer producer, String body) {
        try {
            SendReceipt receipt = producer.send(message(body));
            return receipt.getMessageId().toString();
        } catch (org.apache.rocketmq.client.apis.ClientException e) {
            throw new AssertionError(e);
        }
    }

    private static Message message(String body) {
        return PROVIDER.newMessageBuilder()
                .setTopic(TOPIC)
                .setBody(body.getBytes(StandardCharsets.UTF_8))
                .build();
    }

    private Producer producer(boolean tls) throws Exception {
        return PROVIDER.newProducerBuilder()
                .setClientConfiguration(configuration(tls))
                .setTopics(TOPIC)
                .build();
    }

    private ClientConfiguration configuration(boolean tls) {
        return RocketMqGrpcOrders.configuration(group.endpoints())
                .enableSsl(tls)
                .build();
    }
}
