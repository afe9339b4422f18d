package io.argosy.broker;

import static io.argosy.broker.TestProtos.assertOk;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.leader.timer.TransactionCheckScheduler;
import io.argosy.broker.state.command.Command;
import io.argosy.broker.state.command.StorePendingBatch;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.PullConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.Transaction;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ListTopicsRequest;
import io.argosy.raft.EntryType;
import io.argosy.raft.RaftNode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients of several namespaces that use the same names, by way of a name server. */
class TenantsTest {

    private static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;
    private static ClusterSettingsFixture clusterSettings;

    /** Each test has namespaces of its own. */
    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(directory, 3);
        clusterSettings = new ClusterSettingsFixture(cluster);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static void isolateNamespaces(String... namespaces) throws Exception {
        clusterSettings.replace(ClusterSettings.newBuilder()
                .addAllNamespaces(List.of(namespaces))
                .build());
    }

    /** The RocketMQ gRPC clients of one tenant. */
    private static final class Tenant implements AutoCloseable {
        private final String namespace;
        private final ClientConfiguration configuration;
        private final Queue<String> received = new ConcurrentLinkedQueue<>();
        private final List<Closeable> openClients = new ArrayList<>();

        Tenant(String namespace) {
            this.namespace = namespace;
            this.configuration = RocketMqGrpcOrders.configuration(cluster.endpoints())
                    .setNamespace(namespace)
                    .build();
        }

        private MessageBuilder message(String topic, String text) {
            return PROVIDER.newMessageBuilder().setTopic(topic).setBody((text + " of " + namespace).getBytes(UTF_8));
        }

        private Producer producer() throws ClientException {
            return PROVIDER.newProducerBuilder()
                    .setClientConfiguration(configuration)
                    .setTopics("orders", "steps")
                    .setTransactionChecker(half -> {
                        received.add("asked about " + describe(half));
                        return TransactionResolution.COMMIT;
                    })
                    .build();
        }

        private PushConsumer pushConsumer() throws ClientException {
            return PROVIDER.newPushConsumerBuilder()
                    .setClientConfiguration(configuration)
                    .setConsumerGroup("billing")
                    .setSubscriptionExpressions(
                            Map.of("orders", FilterExpression.SUB_ALL, "steps", FilterExpression.SUB_ALL))
                    .setMessageListener(view -> {
                        received.add(view.getDeliveryAttempt() + ": " + describe(view));
                        return describe(view).contains("bad") ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
                    })
                    .build();
        }

        /** A program that sends all kinds of messages, and one that reads them. */
        private void produceAndConsume() throws ClientException {
            PushConsumer consumer = pushConsumer();
            openClients.add(consumer);
            assertThat(consumer.getConsumerGroup()).isEqualTo("billing");
            Producer producer = producer();
            openClients.add(producer);
            producer.send(message("orders", "half").build(), producer.beginTransaction());
            producer.send(message("orders", "an order").build());
            producer.send(message("orders", "a bad order").build());
            for (int i = 1; i <= 2; i++) {
                producer.send(message("steps", "step " + i).setMessageGroup("a").build());
            }
        }

        private SimpleConsumer simpleConsumer(String group, String topic) throws ClientException {
            return PROVIDER.newSimpleConsumerBuilder()
                    .setClientConfiguration(configuration)
                    .setConsumerGroup(group)
                    .setAwaitDuration(Duration.ofSeconds(1))
                    .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
                    .build();
        }

        private MessageView receive(String group, String topic) throws Exception {
            try (SimpleConsumer consumer = simpleConsumer(group, topic)) {
                return receiveNext(consumer);
            }
        }

        @Override
        public void close() throws IOException {
            for (Closeable client : openClients) {
                client.close();
            }
            openClients.clear();
        }
    }

    /** A message that the consumer acknowledges. */
    private static MessageView receiveNext(SimpleConsumer consumer) throws Exception {
        List<MessageView> received =
                await().until(() -> consumer.receive(1, Duration.ofSeconds(30)), views -> !views.isEmpty());
        consumer.changeInvisibleDuration(received.get(0), Duration.ofSeconds(20));
        consumer.ack(received.get(0));
        return received.get(0);
    }

    private static String describe(MessageView view) {
        return UTF_8.decode(view.getBody()) + " in " + view.getTopic();
    }

    private static List<String> topics() throws Exception {
        var response = cluster.admin(cluster.awaitLeader()).listTopics(ListTopicsRequest.getDefaultInstance());
        return response.getTopicsList().stream().map(topic -> topic.getName()).toList();
    }

    @Test
    void tenantsWithIdenticalResourceNamesAreIsolated() throws Exception {
        isolateNamespaces("shop", "stock");
        try (Tenant shop = new Tenant("shop");
                Tenant stock = new Tenant("stock")) {
            List<Tenant> tenants = List.of(shop, stock);
            for (Tenant tenant : tenants) {
                createGroup(tenant.namespace + "%billing");
                tenant.produceAndConsume();
            }
            cluster.advanceTime(Duration.ofMillis(TransactionCheckScheduler.FIRST_CHECK_MILLIS));
            for (Tenant tenant : tenants) {
                await().until(() -> tenant.received.size() >= 7);
                String of = " of " + tenant.namespace;
                assertThat(tenant.received)
                        .containsExactlyInAnyOrder(
                                "1: an order" + of + " in orders",
                                "1: a bad order" + of + " in orders",
                                "2: a bad order" + of + " in orders",
                                "1: step 1" + of + " in steps",
                                "1: step 2" + of + " in steps",
                                "asked about half" + of + " in orders",
                                "1: half" + of + " in orders")
                        .containsSubsequence("1: step 1" + of + " in steps", "1: step 2" + of + " in steps");

                MessageView deadLetter = tenant.receive("billing", "%DLQ%billing");
                assertThat(describe(deadLetter)).isEqualTo("a bad order" + of + " in %DLQ%billing");
                assertThat(deadLetter.getProperties()).containsEntry("DLQ_ORIGIN_TOPIC", tenant.namespace + "%orders");
            }
            assertThat(topics())
                    .contains(
                            "shop%orders",
                            "shop%steps", "stock%orders", "stock%steps", "%DLQ%shop%billing", "%DLQ%stock%billing")
                    .doesNotContain("steps", "%DLQ%billing");

            // A client can use the full name. With access control on, it needs a permission for it.
            assertThat(new Tenant("").receive("audit", "shop%orders").getTopic())
                    .isEqualTo("shop%orders");
            assertThatThrownBy(() -> shop.receive("audit", "t".repeat(123)))
                    .hasStackTraceContaining("128 characters with its namespace");
            closeInParallel(tenants);
        }
    }

    /** A push consumer takes several seconds to close. */
    private static void closeInParallel(List<Tenant> tenants) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<Tenant>> closed = new ArrayList<>();
            for (Tenant tenant : tenants) {
                closed.add(threads.submit(() -> {
                    tenant.close();
                    return tenant;
                }));
            }
            for (Future<Tenant> future : closed) {
                future.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Creates a consumer group that dead-letters a message after two attempts. */
    private static void createGroup(String name) throws Exception {
        assertOk(cluster.admin(cluster.awaitLeader())
                .configureGroup(ConfigureGroupRequest.newBuilder()
                        .setName(name)
                        .setCreate(true)
                        .setAttempts(2)
                        .setDelays(ConfigureGroupRequest.Delays.newBuilder().addMillis(1000))
                        .build())
                .getStatus());
        cluster.awaitApplied();
    }

    @Test
    void argosyAndRocketMqClientsShareANamespace() throws Exception {
        isolateNamespaces("ours");
        try (ArgosyClient ours = cluster.clientBuilder().namespace("ours").build();
                ArgosyClient all = cluster.client()) {
            for (ArgosyClient client : List.of(ours, all)) {
                try (io.argosy.client.Producer producer = client.producer().build()) {
                    producer.send(Message.of("orders", (client == ours ? "ours" : "all").getBytes(UTF_8)));
                }
            }

            assertThat(describe(new Tenant("ours").receive("billing", "orders")))
                    .isEqualTo("ours in orders");
            assertThat(describe(new Tenant("").receive("billing", "orders"))).isEqualTo("all in orders");
            assertThat(read(ours, "orders")).containsExactly("ours");
            assertThat(read(all, "orders")).containsExactly("all");
            assertThat(read(all, "ours%orders")).containsExactly("ours");
        }
    }

    @Test
    void batchedTransactionsReachAllConsumerTypesOfTheNamespace() throws Exception {
        isolateNamespaces("payers");

        List<String> sent = new ArrayList<>();
        List<String> pulled = new ArrayList<>();
        try (ArgosyClient client = cluster.clientBuilder().namespace("payers").build();
                io.argosy.client.Producer producer = client.producer().build();
                PullConsumer consumer = client.pullConsumer("pullers").build()) {
            // The first sends may start before the client learns that the broker accepts transactional batches.
            await().pollInSameThread().until(() -> {
                List<CompletableFuture<Void>> ends = new ArrayList<>();
                for (int i = 0; i < 50; i++) {
                    sent.add("paid " + sent.size());
                    ends.add(producer.sendInTransactionAsync(Message.of(
                                    "bills", sent.get(sent.size() - 1).getBytes(UTF_8)))
                            .thenCompose(Transaction::commitAsync));
                }
                ends.forEach(CompletableFuture::join);
                return !logPayloads(Command.Kind.RELEASE_COMPACT).isEmpty();
            });
            consumer.assignTopic("bills");
            await().pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(message -> pulled.add(new String(message.body(), UTF_8)));
                return pulled.size() >= sent.size();
            });
        }

        assertThat(pulled).containsExactlyInAnyOrderElementsOf(sent);
        assertThat(describe(new Tenant("payers").receive("billing", "bills"))).matches("paid \\d+ in bills");
        assertThat(logPayloads(Command.Kind.HOLD_COMPACT))
                .as("what a checker would be told")
                .extracting(payload -> StorePendingBatch.decode(payload).topic())
                .containsOnly("bills");
    }

    private static List<ByteBuffer> logPayloads(Command.Kind kind) {
        RaftNode node = cluster.broker(cluster.awaitLeader()).node();
        return LongStream.rangeClosed(1, node.status().appliedIndex())
                .mapToObj(index -> node.log().readBlocking(index, 1).get(0).withUnsharedPayload())
                .filter(entry -> entry.type() == EntryType.COMMAND && Command.kindOf(entry.payload()) == kind)
                .map(entry -> entry.payload())
                .toList();
    }

    private static List<String> read(ArgosyClient client, String topic) {
        try (PullConsumer consumer = client.pullConsumer("pullers").build()) {
            consumer.assignTopic(topic);
            List<ReceivedMessage> messages =
                    await().until(() -> consumer.poll(Duration.ofSeconds(1)), all -> !all.isEmpty());
            return messages.stream()
                    .map(message -> UTF_8.decode(message.bodyBuffer()).toString())
                    .collect(Collectors.toList());
        }
    }

    @Test
    void runningClientsSwitchToTheRenamedTopic() throws Exception {
        Tenant late = new Tenant("late");
        try (Producer producer = late.producer();
                SimpleConsumer consumer = late.simpleConsumer("readers", "events")) {
            producer.send(late.message("events", "before").build());
            assertThat(describe(receiveNext(consumer))).isEqualTo("before of late in events");

            isolateNamespaces("late");

            producer.send(late.message("events", "after").build());
            assertThat(describe(receiveNext(consumer))).isEqualTo("after of late in events");
        }
        assertThat(topics()).contains("events", "late%events");
    }

    @Test
    void namespacesWithoutIsolationShareAllNames() throws Exception {
        Tenant tenant = new Tenant("one");
        try (Producer producer = tenant.producer()) {
            producer.send(tenant.message("shared", "an order").build());
        }

        assertThat(describe(new Tenant("other").receive("billing", "shared"))).isEqualTo("an order of one in shared");
        assertThat(topics()).contains("shared").doesNotContain("one%shared");
    }
}
