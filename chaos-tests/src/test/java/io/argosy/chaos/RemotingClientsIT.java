package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.testing.LongRun;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Unchanged clients of the classic remoting protocol, 4.9.8 and 5.3.3, against real processes. */
@ExtendWith(SharedCluster.class)
class RemotingClientsIT {

    private static final String VERSION_4 = "4.9.8";
    private static final String VERSION_5 = "5.3.3";

    private static TestCluster cluster;

    // The tests share these processes. Each producer and consumer in them has its own connections.
    @AutoClose
    private static RemotingClientProcess v4Client;

    @AutoClose
    private static RemotingClientProcess v5Client;

    @AutoClose
    private static RemotingClientProcess v4DirectClientWithOneRetry;

    @BeforeAll
    static void startClients(TestCluster shared) {
        cluster = shared;
        v4Client = cluster.reusedRemotingClient(VERSION_4);
        v5Client = cluster.reusedRemotingClient(VERSION_5);
        v4DirectClientWithOneRetry = RemotingClientProcess.start(VERSION_4, cluster.replicaAddress(1), "attempts=1");
    }

    private static void connectV5ToAReplicaWithTls(String... groups) {
        for (String group : groups) {
            v5Client.configure(group, "servers=" + cluster.replicaAddress(2), "tls=true");
        }
    }

    /** Waits for a consumer group's delivery with this index, and returns its fields. */
    private static List<String> awaitDelivery(RemotingClientProcess client, String group, int index) {
        return await().until(() -> client.linesStartingWith("got", group), lines -> lines.size() > index)
                .get(index)
                .fields();
    }

    /** Messages of each kind of producer come to each kind of consumer; an object that is sent twice is two messages. */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void remotingAndGrpcClientsReadEachOthersMessages() {
        cluster.runCli("topic", "create", "classic-mixed");
        connectV5ToAReplicaWithTls("mixed-tls", "classic-young");
        List<String> sent = v4Client.request("sent", "send", "mixed", "classic-mixed", "a", "k1", "from 4");
        assertThat(v4Client.request("sent", "again", "mixed").get(2)).isEqualTo(sent.get(2));
        v5Client.request("sent", "send", "mixed-tls", "classic-mixed", "b", "k2", "from 5");
        v5Client.request("sent", "batch", "mixed-tls", "classic-mixed", "one", "two");
        cluster.runCli("produce", "classic-mixed", "-m", "from argosy");

        v4Client.request("consuming", "consume", "classic-old", "classic-mixed");
        v5Client.request("consuming", "consume", "classic-young", "classic-mixed", "a");
        await().untilAsserted(() -> {
            assertThat(v4Client.receivedBodies("classic-old"))
                    .containsExactlyInAnyOrder("from 4", "from 4", "from 5", "one", "two", "from argosy");
            assertThat(v5Client.receivedBodies("classic-young")).containsExactly("from 4", "from 4");
        });
        assertThat(cluster.runCli("consume", "classic-mixed", "--group", "official", "--count", "6"))
                .contains("from 4", "from 5", "two", "from argosy");
    }

    /** Uses a consumer group name of the maximum length. */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void failedMessageIsRedeliveredAndThenDeadLettered() {
        String group = "classic-fails" + "-".repeat(ResourceNames.GROUP_CHARS_MAX - "classic-fails".length());
        RemotingClientProcess client = v4DirectClientWithOneRetry;
        client.request("consuming", "consume", group, "classic-fails");
        v4Client.request("sent", "send", "p", "classic-fails", "a", "k", "poison");

        assertThat(awaitDelivery(client, group, 0)).contains("times=0");
        assertThat(awaitDelivery(client, group, 1)).contains("times=1", "topic=classic-fails");
        await().untilAsserted(() ->
                assertThat(cluster.cliOutput("dlq", "show", group)).contains("number 2", "poison"));
    }

    /** During a migration, gRPC consumers read the topic while one remoting consumer reads the remaining retries. */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void remotingConsumerOfTheRetryTopicDoesNotBlockGrpcConsumers() {
        String group = "classic-moved";
        String retries = ResourceNames.RETRY_PREFIX + group;
        cluster.runCli("topic", "create", group, "--queues", "1");
        v4Client.request("consuming", "consume", group, group);
        v4Client.request("sent", "send", "p", group, "a", "k", "poison");
        assertThat(awaitDelivery(v4Client, group, 0)).contains("times=0");
        await().untilAsserted(() ->
                assertThat(cluster.runCli("timer", "list", retries)).contains(retries));
        v4Client.request("left", "leave", group);

        v5Client.request("consuming", "consume", group, retries);
        cluster.runCli("produce", group, "-m", "new");

        assertThat(cluster.runCli("consume", group, "--group", group, "--count", "1"))
                .contains("new");
        assertThat(awaitDelivery(v5Client, group, 0))
                .contains("poison", "topic=" + group)
                .doesNotContain("times=0");
        assertThat(cluster.runCli("group", "describe", group)).contains(retries);
    }

    /** The queues are divided; when one of two consumers ends, the other one reads all. */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void queuesAreRebalancedWhenAConsumerIsKilled() {
        cluster.runCli("topic", "create", "classic-shared", "--queues", "4");
        try (RemotingClientProcess killed = cluster.remotingClient(VERSION_5)) {
            v4Client.request("consuming", "consume", "classic-shared", "classic-shared");
            killed.request("consuming", "consume", "classic-shared", "classic-shared");
            await().until(() -> {
                sendToEachQueue("m");
                return consumedQueueCount(killed, "m") >= 2;
            });

            killed.kill();
            sendToEachQueue("last");

            await().until(() -> consumedQueueCount(v4Client, "last") == 4);
        }
    }

    private static void sendToEachQueue(String body) {
        for (int queue = 0; queue < 4; queue++) {
            v4Client.request("sent", "chosen", "p", "classic-shared", Integer.toString(queue), body);
        }
    }

    private static long consumedQueueCount(RemotingClientProcess consumer, String body) {
        return consumer.linesStartingWith("got", "classic-shared", body).stream()
                .map(line -> line.field(4))
                .distinct()
                .count();
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void killedProducersTransactionIsResolvedByAnotherGroupMember() {
        cluster.runCli("topic", "create", "classic-tx");
        try (RemotingClientProcess first = cluster.remotingClient(VERSION_4)) {
            v4Client.request("consuming", "consume", "classic-tx", "classic-tx");
            first.request("sent", "transaction", "tx", "classic-tx", "at once", "COMMIT_MESSAGE");
            assertThat(awaitDelivery(v4Client, "classic-tx", 0).get(2)).isEqualTo("at once");
            v5Client.request("sent", "transaction", "tx", "classic-tx", "never", "ROLLBACK_MESSAGE");
            first.request("sent", "transaction", "tx", "classic-tx", "later", "UNKNOW");

            first.kill();

            assertThat(awaitDelivery(v4Client, "classic-tx", 1).get(2)).isEqualTo("later");
            await().until(() -> !v5Client.linesStartingWith("checked", "later").isEmpty());
        }
    }

    /** {@link FlinkSinkIT} adds a full checkpoint interval and a failover. */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    @LongRun
    void flinkSinkTransactionsStayPendingUntilTheCheckpoint() {
        String topic = "classic-flink";
        cluster.runCli("topic", "create", topic, "--queues", "2");
        v4Client.request("consuming", "consume", topic, topic);
        try (RemotingClientProcess sink = cluster.remotingClient(RemotingClientProcess.FLINK_SINK)) {
            sink.request("done", "write", topic, "first");
            sink.request("done", "write", topic, "second");
            // The check of this later message shows that the broker could have checked the records.
            sink.request("done", "unprotected", topic, "control");
            assertThat(sink.awaitResponse("checked")).containsExactly("checked", "control");
            assertThat(v4Client.receivedBodies(topic)).isEmpty();

            sink.request("done", "checkpoint");

            await().untilAsserted(() ->
                    assertThat(v4Client.receivedBodies(topic)).containsExactlyInAnyOrder("first", "second"));
        }
    }

    private static final byte[] BODY = {0, 0, -1, 10, 13, 0};
    private static final Map<String, String> PROPERTIES = Map.of("colour", "blaugrün ✓", "number", "7");

    private static Message grpcMessage(String topic) {
        MessageBuilder message = ClientServiceProvider.loadService()
                .newMessageBuilder()
                .setTopic(topic)
                .setBody(BODY)
                .setTag("red")
                .setKeys("k1", "k2");
        PROPERTIES.forEach(message::addProperty);
        return message.build();
    }

    private static void sendWithAllFields(RemotingClientProcess client, String topic) {
        List<String> words = new ArrayList<>(
                List.of("full", "p", topic, "red", "k1 k2", HexFormat.of().formatHex(BODY)));
        PROPERTIES.forEach((name, value) -> words.addAll(List.of(name, value)));
        client.request("sent", words.toArray(String[]::new));
    }

    private static List<MessageView> receive(SimpleConsumer consumer, int count) {
        List<MessageView> received = new ArrayList<>();
        await().ignoreExceptionsInstanceOf(ClientException.class).until(() -> {
            for (MessageView view : consumer.receive(16, Duration.ofSeconds(20))) {
                received.add(view);
                consumer.ack(view);
            }
            return received.size() >= count;
        });
        return received;
    }

    /** One group has consumers of one kind after those of the other, and each message is read by one of them. */
    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void messageIsIdenticalAcrossAllProducerAndConsumerProtocols() throws Exception {
        String topic = "classic-pairs";
        cluster.runCli("topic", "create", topic, "--queues", "1");
        RocketMqClientFactory official = cluster.grpcClient();
        try (Producer producer = official.producer(topic)) {
            v4Client.request("consuming", "consume", topic, topic);
            sendWithAllFields(v5Client, topic);
            producer.send(grpcMessage(topic));
            for (int i = 0; i < 2; i++) {
                assertThat(awaitDelivery(v4Client, topic, i))
                        .contains(
                                "tags=red",
                                "keys=k1 k2",
                                "body=" + HexFormat.of().formatHex(BODY),
                                "own=" + new TreeMap<>(PROPERTIES));
            }
            v4Client.request("left", "leave", topic);

            sendWithAllFields(v5Client, topic);
            producer.send(grpcMessage(topic));
            try (SimpleConsumer consumer = official.simpleConsumer(topic, topic, Duration.ofSeconds(2))) {
                List<MessageView> received = receive(consumer, 2);
                assertThat(received).hasSize(2).allSatisfy(view -> {
                    assertThat(view.getTag()).contains("red");
                    assertThat(view.getKeys()).containsExactly("k1", "k2");
                    assertThat(view.getBody()).isEqualTo(ByteBuffer.wrap(BODY));
                    assertThat(view.getProperties()).isEqualTo(PROPERTIES);
                });
            }

            v5Client.request("sent", "send", "p", topic, "a", "k", "for the next one");
            v5Client.request("consuming", "consume", topic, topic);
            assertThat(awaitDelivery(v5Client, topic, 0).get(2)).isEqualTo("for the next one");
        }
    }

    @Test
    @Execution(ExecutionMode.CONCURRENT)
    void replyReachesTheRequestingClient() {
        cluster.runCli("topic", "create", "classic-questions");
        connectV5ToAReplicaWithTls("classic-answers", "answers");
        v5Client.request("consuming", "consume", "classic-answers", "classic-questions");

        assertThat(v4DirectClientWithOneRetry.request("answered", "request", "p", "classic-questions", "why"))
                .containsExactly("answered", "answer to why");
    }
}
