package io.argosy.chaos;

import static io.argosy.chaos.RocketMqClientFactory.bodyOf;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.FilterExpressionType;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.SendReceipt;
import org.apache.rocketmq.client.apis.producer.Transaction;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The unmodified Java client against real processes. */
@ExtendWith(SharedCluster.class)
class RocketMqJavaClientIT {

    /** More than one response holds, which is 32 messages. */
    private static final int MESSAGES = LongRun.ENABLED ? 300 : 48;

    /** Tests that change the leader hold this lock exclusively. */
    private static final String LEADER_KILL_RESOURCE_LOCK = "leader";

    private static TestCluster cluster;

    @BeforeAll
    static void useCluster(TestCluster shared) {
        cluster = shared;
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    @ResourceLock(value = LEADER_KILL_RESOURCE_LOCK, mode = ResourceAccessMode.READ)
    @LongRun
    void simpleConsumerReceivesWhatWasSentOverTls() throws Exception {
        RocketMqClientFactory client = cluster.grpcClient();
        Set<String> sent = send(client, "simple-tls", MESSAGES);

        assertThat(receive(client, "simple-tls-group", "simple-tls", sent.size()))
                .isEqualTo(sent);
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    @ResourceLock(value = LEADER_KILL_RESOURCE_LOCK, mode = ResourceAccessMode.READ)
    void simpleConsumerReceivesWhatWasSentInPlaintextThroughAnyReplica() throws Exception {
        Set<String> sent = send(TestCluster.grpcClient(cluster.replicaAddress(1), false), "simple-plain", MESSAGES);

        RocketMqClientFactory other = TestCluster.grpcClient(cluster.replicaAddress(3), false);

        assertThat(receive(other, "simple-plain-group", "simple-plain", sent.size()))
                .isEqualTo(sent);
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    @ResourceLock(value = LEADER_KILL_RESOURCE_LOCK, mode = ResourceAccessMode.READ)
    @LongRun
    void pushConsumerReceivesEverything() throws Exception {
        RocketMqClientFactory client = cluster.grpcClient();
        Set<String> sent = send(client, "push", MESSAGES);
        Set<String> received = ConcurrentHashMap.newKeySet();

        PushConsumer consumer = client.pushConsumer("push-group", "push", view -> {
            received.add(bodyOf(view));
            return ConsumeResult.SUCCESS;
        });
        try {
            assertThat(consumer.getConsumerGroup()).isEqualTo("push-group");
            await().until(() -> received.containsAll(sent));
            assertThat(received).isEqualTo(sent);
        } finally {
            close(consumer, () -> send(client, "push", 1));
        }
    }

    /** Closing waits for the in-flight poll, which ends with the next message or after 20 s. */
    private static void close(PushConsumer consumer, Callable<?> nextMessage) throws Exception {
        FutureTask<Void> closed = new FutureTask<>(() -> {
            consumer.close();
            return null;
        });
        Background.THREADS.execute(closed);
        await().until(() -> {
            nextMessage.call();
            return closed.isDone();
        });
        closed.get();
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    @Execution(ExecutionMode.CONCURRENT)
    @ResourceLock(value = LEADER_KILL_RESOURCE_LOCK, mode = ResourceAccessMode.READ)
    void argosyBatchesArriveAsSingleMessagesWithAnyCompression(Compression compression) throws Exception {
        String topic = "batches-" + compression;
        sendBatched(topic, compression, MESSAGES);

        Map<String, MessageView> received =
                receiveByBody(cluster.grpcClient(), "batches-group-" + compression, topic, MESSAGES);
        MessageView messageView = requireNonNull(received.get("again and again the same 42"));
        assertThat(messageView.getTag()).contains("even");
        assertThat(messageView.getKeys()).containsExactly("key-42");
        assertThat(messageView.getProperties()).containsEntry("number", "42");
        MessageView untagged = requireNonNull(received.get("again and again the same 43"));
        assertThat(untagged.getTag()).isEmpty();
    }

    @Test
    @ResourceLock(LEADER_KILL_RESOURCE_LOCK)
    void filtersApplyAcrossALeaderChange() throws Exception {
        sendBatched("filters", Compression.NONE, 2 * MESSAGES);
        RocketMqClientFactory client = cluster.grpcClient();
        Set<String> byCondition = ConcurrentHashMap.newKeySet();
        PushConsumer push = client.pushConsumer(
                "filters-push",
                "filters",
                new FilterExpression("number >= " + MESSAGES, FilterExpressionType.SQL92),
                view -> {
                    byCondition.add(view.getProperties().get("number"));
                    return ConsumeResult.SUCCESS;
                });
        Set<String> byTag = ConcurrentHashMap.newKeySet();
        try (SimpleConsumer simple = client.simpleConsumer(
                "filters-simple", "filters", new FilterExpression("even || odd"), Duration.ofSeconds(2))) {
            receive(simple, byTag, MESSAGES / 3);
            int leader = cluster.awaitLeader();
            if (LongRun.ENABLED) {
                cluster.kill(leader);
            } else {
                Leadership.transfer(cluster, leader % 3 + 1);
            }
            receive(simple, byTag, MESSAGES);
            cluster.startStoppedServers();
            await().until(() -> byCondition.size() >= MESSAGES / 2);
        } finally {
            close(push, () -> {
                sendBatched("filters", Compression.NONE, 2 * MESSAGES);
                return 0;
            });
        }
        assertThat(byTag).hasSize(MESSAGES).allMatch(number -> Integer.parseInt(number) % 2 == 0);
        assertThat(byCondition).hasSize(MESSAGES / 2).allMatch(number -> Integer.parseInt(number) >= MESSAGES);
    }

    private static void receive(SimpleConsumer consumer, Set<String> numbers, int count) {
        await().ignoreExceptionsInstanceOf(ClientException.class).until(() -> {
            for (MessageView view : consumer.receive(16, Duration.ofSeconds(20))) {
                assertThat(view.getTag()).contains("even");
                numbers.add(view.getProperties().get("number"));
                consumer.ack(view);
            }
            return numbers.size() >= count;
        });
    }

    private static void sendBatched(String topic, Compression compression, int count) {
        try (ArgosyClient client = cluster.newClient();
                io.argosy.client.Producer producer = client.producer()
                        .compression(compression)
                        .linger(Duration.ofMillis(20))
                        .build()) {
            for (int i = 0; i < count; i++) {
                Message.Builder message =
                        Message.builder(topic, ("again and again the same " + i).getBytes(StandardCharsets.UTF_8));
                if (i % 2 == 0) {
                    message.tag("even").keys("key-" + i).property("number", "" + i);
                }
                producer.sendOneWay(message.build());
            }
            producer.flush();
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    @ResourceLock(value = LEADER_KILL_RESOURCE_LOCK, mode = ResourceAccessMode.READ)
    void unackedMessageIsRedeliveredWithTheNextAttempt() throws Exception {
        RocketMqClientFactory client = cluster.grpcClient();
        send(client, "redelivery", 1);

        try (SimpleConsumer consumer =
                client.simpleConsumer("redelivery-group", "redelivery", Duration.ofSeconds(LongRun.ENABLED ? 5 : 2))) {
            MessageView first = receiveOne(consumer);
            consumer.changeInvisibleDuration(first, Duration.ofMillis(500));
            MessageView second = receiveOne(consumer);
            consumer.ack(second);

            assertThat(first.getDeliveryAttempt()).isEqualTo(1);
            assertThat(second.getDeliveryAttempt()).isEqualTo(2);
            assertThat(second.getMessageId()).isEqualTo(first.getMessageId());
            assertThat(consumer.receive(1, Duration.ofSeconds(10))).isEmpty();
        }
    }

    @Test
    @ResourceLock(LEADER_KILL_RESOURCE_LOCK)
    void allAcknowledgedMessagesAreReceivedDespiteALeaderKill() throws Exception {
        RocketMqClientFactory client = cluster.grpcClient();
        cluster.runCli("topic", "create", "kill-ordered", "--type", "fifo", "--queues", "1");
        for (String topic : List.of("kill-delayed", "kill-transactions", "kill-remoting")) {
            cluster.runCli("topic", "create", topic, "--queues", "1");
        }
        try (Producer producer =
                        client.transactionProducer("kill-transactions", view -> TransactionResolution.UNKNOWN);
                RemotingClientProcess remoting = cluster.reusedRemotingClient("4.9.8")) {
            remoting.request("consuming", "consume", "kill-remoting", "kill-remoting");
            remoting.request("sent", "send", "p", "kill-remoting", "a", "k", "before");
            await().until(() -> remoting.receivedBodies("kill-remoting").contains("before"));
            sendInOrder(producer, "1", "2", "3");
            Transaction rolledBack = sendHalfMessage(producer, "rolled back");
            Transaction committed = sendHalfMessage(producer, "committed");
            producer.send(RocketMqClientFactory.message(
                    "kill-delayed", "not due", Instant.now().plus(Duration.ofHours(1))));

            sendAcrossFailover(
                    client,
                    "kill",
                    () -> producer.send(RocketMqClientFactory.message(
                            "kill-delayed", "due", Instant.now().plusSeconds(3))));

            remoting.request("sent", "send", "p", "kill-remoting", "a", "k", "after");
            sendInOrder(producer, "4", "5", "6");
            rolledBack.rollback();
            committed.commit();
            await().untilAsserted(() ->
                    assertThat(remoting.receivedBodies("kill-remoting")).containsOnly("before", "after"));
        }
        assertThat(receive(client, "kill-ordered", "kill-ordered", 6)).containsExactly("1", "2", "3", "4", "5", "6");
        assertThat(receive(client, "kill-transactions", "kill-transactions", 1)).containsExactly("committed");
        assertThat(receive(client, "kill-delayed", "kill-delayed", 1)).containsExactly("due");
        assertThat(cluster.cliJson("timer", "list", "kill-delayed").get("items"))
                .hasSize(1);
    }

    private static void sendInOrder(Producer producer, String... bodies) throws ClientException {
        for (String body : bodies) {
            producer.send(RocketMqClientFactory.message("kill-ordered", "one message group", body));
        }
    }

    private static Transaction sendHalfMessage(Producer producer, String body) throws ClientException {
        Transaction transaction = producer.beginTransaction();
        producer.send(RocketMqClientFactory.message("kill-transactions", body), transaction);
        return transaction;
    }

    @Test
    @ResourceLock(LEADER_KILL_RESOURCE_LOCK)
    @LongRun
    void noSendFailsInAFailoverWithTheDefaultRequestTimeout() throws Exception {
        sendAcrossFailover(TestCluster.grpcClientWithDefaultTimeout(cluster.endpoints()), "kill-default", () -> 0);
    }

    private static void sendAcrossFailover(RocketMqClientFactory client, String topic, Callable<?> beforeKill)
            throws Exception {
        Set<String> sent;
        int killed;
        try (Producer producer = client.producer(topic)) {
            sent = new HashSet<>(send(producer, topic, 0, MESSAGES));
            killed = cluster.awaitLeader();
            beforeKill.call();
            cluster.kill(killed);
            sent.addAll(send(producer, topic, MESSAGES, 2 * MESSAGES));
        }
        cluster.restart(killed);

        assertThat(receive(client, topic + "-group", topic, sent.size())).isEqualTo(sent);
        await().until(() -> cluster.leader().isPresent());
    }

    private static Set<String> send(RocketMqClientFactory client, String topic, int count) throws Exception {
        try (Producer producer = client.producer(topic)) {
            return send(producer, topic, 0, count);
        }
    }

    private static Set<String> send(Producer producer, String topic, int from, int to) throws Exception {
        List<CompletableFuture<SendReceipt>> receipts = new ArrayList<>();
        Set<String> bodies = ConcurrentHashMap.newKeySet();
        for (int i = from; i < to; i++) {
            String body = topic + "-" + i;
            bodies.add(body);
            if (i % 2 == 0) {
                producer.send(RocketMqClientFactory.message(topic, body));
            } else {
                receipts.add(producer.sendAsync(RocketMqClientFactory.message(topic, body)));
            }
        }
        for (CompletableFuture<SendReceipt> receipt : receipts) {
            assertThat(receipt.get().getMessageId()).isNotNull();
        }
        return bodies;
    }

    /** Returns the bodies in the order of their first delivery. */
    private static Set<String> receive(RocketMqClientFactory client, String group, String topic, int count)
            throws Exception {
        return receiveByBody(client, group, topic, count).keySet();
    }

    private static Map<String, MessageView> receiveByBody(
            RocketMqClientFactory client, String group, String topic, int count) throws Exception {
        Map<String, MessageView> received = new LinkedHashMap<>();
        try (SimpleConsumer consumer = client.simpleConsumer(group, topic, Duration.ofSeconds(2))) {
            await().until(() -> {
                for (MessageView view : consumer.receive(32, Duration.ofSeconds(20))) {
                    received.put(bodyOf(view), view);
                    consumer.ack(view);
                }
                return received.size() >= count;
            });
        }
        return received;
    }

    private static MessageView receiveOne(SimpleConsumer consumer) {
        return await().until(() -> consumer.receive(1, Duration.ofMinutes(5)), views -> !views.isEmpty())
                .get(0);
    }
}
