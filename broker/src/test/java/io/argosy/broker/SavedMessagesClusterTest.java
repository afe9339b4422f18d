package io.argosy.broker;

import static io.argosy.broker.GoldenFeatures.receive;
import static io.argosy.broker.TestProtos.assertOk;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.IfAllFail;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.TopicType;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real clients read saved messages from a replica that got them only through a snapshot. */
final class SavedMessagesClusterTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long LOG_BYTES_MAX = 16 << 20;
    private static final int QUEUES = 8;
    private static final int MESSAGE_COUNT = 48;

    @TempDir
    private Path directory;

    @Test
    @LongRun
    void lowTrafficTopicsAndDeadLettersSurviveLogTrimsAndASnapshot() throws Exception {
        RaftConfig.ReplicationLimits limits = RaftConfig.ReplicationLimits.DEFAULT;
        var smallCache = new RaftConfig.ReplicationLimits(
                limits.batchBytesMax(),
                limits.inflightBytesMax(),
                limits.uncommittedBytesMax(),
                256 << 10,
                limits.readerThreads(),
                limits.catchupBytesPerSecond());
        var storage = new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 512 << 10, LOG_BYTES_MAX);
        try (LocalCluster cluster = LocalCluster.create(directory, 3, smallCache, storage, new FileSystemDisk());
                ArgosyClient client = cluster.client()) {
            int leader = cluster.awaitLeader();
            int late = leader % 3 + 1;
            AdminGrpc.AdminBlockingStub admin = cluster.admin(leader);
            createTopic(admin, client, "wide", TopicType.TOPIC_TYPE_NORMAL);
            createTopic(admin, client, "steps", TopicType.TOPIC_TYPE_FIFO);
            createTopic(admin, client, "claims", TopicType.TOPIC_TYPE_NORMAL);
            RocketMqGrpcOrders orders = new RocketMqGrpcOrders(cluster.endpoints());
            try (var producer = orders.producer()) {
                orders.send(producer, 0, MESSAGE_COUNT);
            }
            sendToQuietTopics(client);
            deadLetterTwoAndRedriveOne(admin, client);
            cluster.stopBroker(late);
            long quietUpTo = cluster.broker(leader).node().status().appliedIndex();

            try (Producer producer =
                    client.producer().compression(Compression.NONE).build()) {
                for (long sent = 0; sent < 3 * LOG_BYTES_MAX / 2; sent += 128 << 10) {
                    producer.send(Message.of("clicks", new byte[128 << 10]));
                }
            }
            assertThat(cluster.broker(leader).node().status().firstIndex()).isGreaterThan(quietUpTo);
            cluster.startBroker(late);
            cluster.transferLeadership(late);
            assertThat(cluster.broker(late).node().status().firstIndex()).isGreaterThan(quietUpTo);

            assertThat(pull(client, "wide")).isEqualTo(expectedMessageNumbersByQueue());
            assertThat(pull(client, "steps").values().stream()
                            .mapToInt(List::size)
                            .sum())
                    .isEqualTo(MESSAGE_COUNT);
            assertThat(orders.receive(MESSAGE_COUNT))
                    .containsExactlyInAnyOrderElementsOf(IntStream.range(0, MESSAGE_COUNT)
                            .mapToObj(RocketMqGrpcOrders::orderBody)
                            .toList());
            assertThat(consume(client, "walkers", "steps", MESSAGE_COUNT))
                    .isEqualTo(IntStream.range(0, MESSAGE_COUNT)
                            .mapToObj(Integer::toString)
                            .toList());
            assertThat(consume(client, "clerks", "claims", 1)).containsExactly("first claim");
            AdminGrpc.AdminBlockingStub newLeader = cluster.admin(late);
            RedriveRequest redrive =
                    RedriveRequest.newBuilder().setGroup("clerks").build();
            await().until(() -> newLeader.redriveToGroup(redrive).getMoved() == 1);
            assertThat(consume(client, "clerks", "claims", 1)).containsExactly("second claim");
        }
    }

    private static void createTopic(
            AdminGrpc.AdminBlockingStub admin, ArgosyClient client, String name, TopicType type) {
        CreateTopicRequest request = CreateTopicRequest.newBuilder()
                .setName(name)
                .setQueueCount(QUEUES)
                .setType(type)
                .build();
        assertOk(admin.createTopic(request).getStatus());
        await().ignoreExceptions().until(() -> client.queues(name).size() == QUEUES);
    }

    /** Stores multi-queue entries, and compressed batches of a FIFO topic. */
    private static void sendToQuietTopics(ArgosyClient client) {
        try (Producer producer = client.producer()
                .compression(Compression.LZ4)
                .linger(Duration.ofMinutes(1))
                .build()) {
            for (int i = 0; i < MESSAGE_COUNT; i++) {
                byte[] body = Integer.toString(i).getBytes(UTF_8);
                producer.sendOneWay(
                        Message.builder("wide", body).queueIndex(i % QUEUES).build());
                producer.sendOneWay(
                        Message.builder("steps", body).messageGroup("walk").build());
                if ((i + 1) % (2 * QUEUES) == 0) {
                    producer.flush();
                }
            }
        }
    }

    /** Leaves one dead-letter message, and one unread message that is addressed to a single consumer group. */
    private static void deadLetterTwoAndRedriveOne(AdminGrpc.AdminBlockingStub admin, ArgosyClient client) {
        ConfigureGroupRequest oneAttempt = ConfigureGroupRequest.newBuilder()
                .setName("clerks")
                .setCreate(true)
                .setAttempts(1)
                .setIfAllFail(IfAllFail.IF_ALL_FAIL_GO_ON)
                .build();
        assertOk(admin.configureGroup(oneAttempt).getStatus());
        try (Producer producer = client.producer().build();
                SimpleConsumer clerks =
                        client.simpleConsumer("clerks").subscribe("claims").build();
                SimpleConsumer watchers = client.simpleConsumer("watchers")
                        .subscribe("%DLQ%clerks")
                        .build()) {
            for (String claim : List.of("first claim", "second claim")) {
                // A redrive takes messages in the order of their original queues, so use one queue.
                producer.send(Message.builder("claims", claim.getBytes(UTF_8))
                        .queueIndex(0)
                        .build());
                clerks.changeInvisible(receive(clerks, 1).get(0), Duration.ofMillis(10));
                receive(watchers, 1);
            }
        }
        RedriveRequest request =
                RedriveRequest.newBuilder().setGroup("clerks").setMax(1).build();
        await().until(() -> admin.redriveToGroup(request).getMoved() == 1);
    }

    private static Map<Integer, List<Integer>> expectedMessageNumbersByQueue() {
        Map<Integer, List<Integer>> numbers = new HashMap<>();
        IntStream.range(0, MESSAGE_COUNT)
                .forEach(i -> numbers.computeIfAbsent(i % QUEUES, queue -> new ArrayList<>())
                        .add(i));
        return numbers;
    }

    /** Fetches a whole topic without committing, and checks that each queue's offsets count up from 0. */
    private static Map<Integer, List<Integer>> pull(ArgosyClient client, String topic) {
        Map<Integer, List<Integer>> numbers = new HashMap<>();
        try (PullConsumer consumer = client.pullConsumer("puller").build()) {
            client.queues(topic).forEach(queue -> consumer.assign(queue, 0));
            for (int read = 0; read < MESSAGE_COUNT; ) {
                List<ReceivedMessage> messages = consumer.poll(TIMEOUT);
                assertThat(messages).isNotEmpty();
                for (ReceivedMessage message : messages) {
                    List<Integer> queue =
                            numbers.computeIfAbsent(message.queue().queueId(), id -> new ArrayList<>());
                    assertThat(message.queueOffset()).isEqualTo(queue.size());
                    queue.add(Integer.parseInt(new String(message.body(), UTF_8)));
                    read++;
                }
            }
        }
        return numbers;
    }

    private static List<String> consume(ArgosyClient client, String group, String topic, int count) {
        List<String> bodies = new ArrayList<>();
        try (SimpleConsumer consumer =
                client.simpleConsumer(group).subscribe(topic).build()) {
            while (bodies.size() < count) {
                for (ReceivedMessage message : receive(consumer, 1)) {
                    bodies.add(new String(message.body(), UTF_8));
                    consumer.ack(message);
                }
            }
        }
        return bodies;
    }
}
