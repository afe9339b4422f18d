package io.argosy.broker;

import static io.argosy.broker.TestProtos.assertOk;
import static io.argosy.broker.TestProtos.createTopicRequest;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.server.config.HostPort;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.SendReceipt;
import org.apache.rocketmq.client.apis.producer.Transaction;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The RocketMQ gRPC client with a topic that spans two broker groups, through each kind of endpoint. */
final class TopicInTwoGroupsTest {

    private static final String TOPIC = "orders";
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    /** Through each address. */
    private static final int MESSAGES = LongRun.ENABLED ? 3_300 : 60;

    private static final int RECALL_COUNT = LongRun.ENABLED ? 20 : 8;
    private static final int TRANSACTIONS = LongRun.ENABLED ? 40 : 8;

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;
    private static Broker secondGroupBroker;
    private static List<HostPort> adminAddresses = List.of();
    private final ClientServiceProvider provider = ClientServiceProvider.loadService();

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(directory, 1);
        ReplicaAddresses addresses = LocalCluster.freeAddresses();
        secondGroupBroker = cluster.startGroup("g2", addresses);
        adminAddresses = List.of(cluster.config(1).listen().admin(), addresses.admin());
        for (HostPort admin : adminAddresses) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(cluster.admin(admin)
                                    .createTopic(createTopicRequest(TOPIC, 2))
                                    .getStatus()
                                    .getCode())
                            .isIn(AdminCode.ADMIN_CODE_OK, AdminCode.ADMIN_CODE_ALREADY_EXISTS));
        }
        for (String accessPoint : accessPoints()) {
            await().atMost(TIMEOUT)
                    .ignoreExceptionsInstanceOf(ArgosyException.class)
                    .until(() -> queueCountSeenAt(accessPoint) == 4);
        }
    }

    /** Asks with a new client: a client remembers what it was told. */
    private static int queueCountSeenAt(String accessPoint) {
        try (ArgosyClient client =
                cluster.clientBuilder().endpoints(accessPoint).build()) {
            return client.queues(TOPIC).size();
        }
    }

    private static List<String> accessPoints() {
        return List.of(
                cluster.endpoints(),
                cluster.broker(1).clientAddress().toString(),
                secondGroupBroker.clientAddress().toString());
    }

    @AfterAll
    static void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void noMessageIsLostDuplicatedOrAckedWithoutDelivery() throws Exception {
        List<String> accessPoints = accessPoints();
        Set<String> expected = new TreeSet<>();
        for (String accessPoint : accessPoints) {
            try (Producer producer = provider.newProducerBuilder()
                    .setClientConfiguration(configuration(accessPoint))
                    .setTopics(TOPIC)
                    .setTransactionChecker(message -> TransactionResolution.UNKNOWN)
                    .build()) {
                expected.addAll(send(producer, accessPoint));
                recall(producer);
                expected.addAll(commitEverySecondTransaction(producer, accessPoint));
            }
        }

        List<String> received = new ArrayList<>();
        received.addAll(receive(accessPoints.get(0), expected.size() / 3));
        received.addAll(receive(accessPoints.get(1), expected.size() / 3));
        received.addAll(receive(accessPoints.get(2), expected.size() - received.size()));
        assertThat(remainingMessages(accessPoints.get(1))).isEmpty();

        assertThat(received).doesNotHaveDuplicates();
        assertThat(new TreeSet<>(received)).isEqualTo(expected);
    }

    /** It asks one broker group after the other: else what comes to the second one meanwhile would be passed over. */
    @Test
    void latestStartPositionIsSetInAllBrokerGroupsBeforeTheFirstReceive() throws Exception {
        ConfigureGroupRequest latest = ConfigureGroupRequest.newBuilder()
                .setName("latest")
                .setCreate(true)
                .setStartsAtEnd(true)
                .build();
        DescribeGroupRequest question =
                DescribeGroupRequest.newBuilder().setName("latest").build();
        var first = cluster.admin(adminAddresses.get(0));
        var second = cluster.admin(adminAddresses.get(1));
        assertOk(first.configureGroup(latest).getStatus());
        // A change without a time is copied, too.
        await().atMost(TIMEOUT)
                .until(() -> second.describeGroup(question).getSettings().getStartsAtEnd());

        try (SimpleConsumer consumer = provider.newSimpleConsumerBuilder()
                .setClientConfiguration(configuration(cluster.endpoints()))
                .setConsumerGroup("latest")
                .setAwaitDuration(Duration.ofSeconds(1))
                .setSubscriptionExpressions(Map.of(TOPIC, FilterExpression.SUB_ALL))
                .build()) {
            for (var admin : List.of(first, second)) {
                await(consumer.getConsumerGroup())
                        .atMost(TIMEOUT)
                        .until(() -> admin.describeGroup(question).getQueuesCount() == 2);
            }
        }
    }

    private static ClientConfiguration configuration(String accessPoint) {
        return RocketMqGrpcOrders.configuration(accessPoint).build();
    }

    private Message message(String text) {
        return provider.newMessageBuilder()
                .setTopic(TOPIC)
                .setBody(text.getBytes(UTF_8))
                .build();
    }

    private List<String> send(Producer producer, String by) {
        List<String> texts = new ArrayList<>();
        List<CompletableFuture<SendReceipt>> sent = new ArrayList<>();
        for (int i = 0; i < MESSAGES; i++) {
            texts.add(by + " " + i);
            sent.add(producer.sendAsync(message(texts.get(i))));
        }
        sent.forEach(CompletableFuture::join);
        return texts;
    }

    /** The client asks any of the topic's brokers. */
    private void recall(Producer producer) throws Exception {
        for (int i = 0; i < RECALL_COUNT; i++) {
            SendReceipt waiting = producer.send(provider.newMessageBuilder()
                    .setTopic(TOPIC)
                    .setBody("recalled".getBytes(UTF_8))
                    .setDeliveryTimestamp(System.currentTimeMillis() + 3_600_000)
                    .build());
            assertThat(producer.recallMessage(TOPIC, waiting.getRecallHandle()).getMessageId())
                    .isEqualTo(waiting.getMessageId());
        }
    }

    private List<String> commitEverySecondTransaction(Producer producer, String by) throws Exception {
        List<String> committed = new ArrayList<>();
        for (int i = 0; i < TRANSACTIONS; i++) {
            String text = by + " transaction " + i;
            Transaction transaction = producer.beginTransaction();
            var _ = producer.send(message(text), transaction);
            if (i % 2 == 0) {
                transaction.commit();
                committed.add(text);
            } else {
                transaction.rollback();
            }
        }
        return committed;
    }

    private SimpleConsumer newSimpleConsumer(String accessPoint) throws Exception {
        return provider.newSimpleConsumerBuilder()
                .setClientConfiguration(configuration(accessPoint))
                .setConsumerGroup("readers")
                .setAwaitDuration(Duration.ofSeconds(1))
                .setSubscriptionExpressions(Map.of(TOPIC, FilterExpression.SUB_ALL))
                .build();
    }

    /** The client asks one queue after the other: so many calls reach all of them. */
    private List<MessageView> remainingMessages(String accessPoint) throws Exception {
        try (SimpleConsumer consumer = newSimpleConsumer(accessPoint)) {
            List<CompletableFuture<List<MessageView>>> responses = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                responses.add(consumer.receiveAsync(32, Duration.ofSeconds(60)));
            }
            return responses.stream()
                    .flatMap(response -> response.join().stream())
                    .toList();
        }
    }

    /** Until there are so many. */
    private List<String> receive(String accessPoint, int count) throws Exception {
        List<String> texts = new ArrayList<>();
        try (SimpleConsumer consumer = newSimpleConsumer(accessPoint)) {
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(1)).until(() -> {
                List<CompletableFuture<Void>> acknowledged = new ArrayList<>();
                for (MessageView message : consumer.receive(32, Duration.ofSeconds(60))) {
                    texts.add(UTF_8.decode(message.getBody()).toString());
                    acknowledged.add(consumer.ackAsync(message));
                }
                acknowledged.forEach(CompletableFuture::join);
                return texts.size() >= count;
            });
        }
        return texts;
    }
}
