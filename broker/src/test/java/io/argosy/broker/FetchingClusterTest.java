package io.argosy.broker;

import static io.argosy.broker.TestProtos.createTopicRequest;
import static io.argosy.proto.v2.Code.ILLEGAL_TOPIC_VALUE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.state.command.PublishBatch;
import io.argosy.broker.state.feature.Feature;
import io.argosy.client.ArgosyClient;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.QueueRef;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.BulkGrpc;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DescribeReplicaRequest;
import io.argosy.proto.v1.FetchRequest;
import io.argosy.proto.v1.FetchResponse;
import io.argosy.proto.v1.Run;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v2.Code;
import io.argosy.raft.RaftConfig;
import io.argosy.wire.testing.LongRun;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fetch streams of a real group whose memory holds only the newest messages. */
final class FetchingClusterTest {

    private static final int MESSAGES = 3_000;
    private static final int MESSAGE_GROUP_COUNT = 30;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;
    private static ArgosyClient client;

    @BeforeAll
    static void start() throws Exception {
        RaftConfig.ReplicationLimits limits = RaftConfig.ReplicationLimits.DEFAULT;
        cluster = LocalCluster.start(
                directory,
                3,
                new RaftConfig.ReplicationLimits(
                        limits.batchBytesMax(),
                        limits.inflightBytesMax(),
                        limits.uncommittedBytesMax(),
                        256 << 10,
                        limits.readerThreads(),
                        limits.catchupBytesPerSecond()));
        client = cluster.client();
        try (Producer producer = client.producer().batch(32 << 10, 100).build()) {
            for (int i = 0; i < MESSAGES; i++) {
                byte[] body = (i + " " + "x".repeat(i % 2000)).getBytes(UTF_8);
                var _ = producer.sendAsync(
                        Message.builder("old", body).queueIndex(i % 4).build());
            }
            producer.flush();
        }
    }

    @AfterAll
    static void stop() {
        if (client != null) {
            client.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void allMessagesOfAllQueuesAreReadInOrderFromDiskAndMemory() {
        Map<QueueRef, Long> next = new HashMap<>();
        Map<Integer, Integer> found = new HashMap<>();
        try (PullConsumer consumer =
                client.pullConsumer("reader").bufferBytes(1 << 20).build()) {
            consumer.assignTopic("old");
            int count = 0;
            while (count < MESSAGES) {
                for (ReceivedMessage message : pollAtLeastOneMessage(consumer)) {
                    assertThat(message.queueOffset()).isEqualTo(next.getOrDefault(message.queue(), 0L));
                    next.put(message.queue(), message.queueOffset() + 1);
                    String[] body = new String(message.body(), UTF_8).split(" ", 2);
                    int number = Integer.parseInt(body[0]);
                    assertThat(body[1]).hasSize(number % 2000);
                    found.merge(number, 1, Integer::sum);
                    count++;
                }
            }
        }

        assertThat(found).hasSize(MESSAGES);
        assertThat(found.values()).containsOnly(1);
    }

    @Test
    void multiQueueRequestStoresEachBatchInTheRightQueue() {
        int count = 400;
        try (Producer producer =
                client.producer().linger(Duration.ZERO).inFlight(1, 1 << 20).build()) {
            for (int i = 0; i < count; i++) {
                producer.sendOneWay(
                        Message.builder("spread", Integer.toString(i).getBytes(UTF_8))
                                .queueIndex(i % 4)
                                .build());
            }
        }

        Map<Integer, List<Integer>> found = new HashMap<>();
        try (PullConsumer consumer = client.pullConsumer("reader").build()) {
            consumer.assignTopic("spread");
            for (int read = 0; read < count; ) {
                for (ReceivedMessage message : pollAtLeastOneMessage(consumer)) {
                    found.computeIfAbsent(message.queue().queueId(), queue -> new ArrayList<>())
                            .add(Integer.parseInt(new String(message.body(), UTF_8)));
                    read++;
                }
            }
        }
        assertThat(found).hasSize(4);
        found.forEach((queue, numbers) -> assertThat(numbers)
                .hasSize(count / 4)
                .isSorted()
                .allSatisfy(number -> assertThat(number % 4).isEqualTo(queue)));
    }

    @Test
    void batchesThatShareLogEntriesAreReadInOrderFromDiskAndMemory() throws Exception {
        int queues = 100;
        int count = 6 * queues;
        CreateTopicRequest wide = createTopicRequest("wide", queues);
        await().until(() ->
                leaderAdmin().createTopic(wide).getStatus().getCode() == AdminCode.ADMIN_CODE_ALREADY_EXISTS);
        await().ignoreExceptions().until(() -> client.queues("wide").size() == queues);
        long before = cluster.broker(cluster.awaitLeader()).node().status().appliedIndex();
        try (Producer producer = client.producer().linger(Duration.ofMinutes(1)).build()) {
            for (int i = 0; i < count; i++) {
                producer.sendOneWay(Message.builder("wide", (i + " " + "x".repeat(1000)).getBytes(UTF_8))
                        .queueIndex(i % queues)
                        .build());
                if (i % (2 * queues) == 2 * queues - 1) {
                    producer.flush();
                }
            }
        }
        assertThat(cluster.broker(cluster.awaitLeader()).node().status().appliedIndex() - before)
                .as("log entries")
                .isLessThan(queues);

        Map<Integer, Long> next = new HashMap<>();
        try (PullConsumer consumer = client.pullConsumer("reader").build()) {
            // Offset 1 is inside a batch.
            client.queues("wide").forEach(queue -> consumer.assign(queue, 1));
            for (int read = 0; read < count - queues; ) {
                for (ReceivedMessage message : pollAtLeastOneMessage(consumer)) {
                    int queueId = message.queue().queueId();
                    assertThat(message.queueOffset()).isEqualTo(next.merge(queueId, 1L, Long::sum));
                    assertThat(new String(message.body(), UTF_8))
                            .startsWith(message.queueOffset() * queues + queueId + " ");
                    read++;
                }
            }
        }
        try (Stream stream = new Stream(cluster.awaitLeader())) {
            assertThat(stream.fetch(request("wide", queues / 2, 0, 1_000, 8_000))
                            .getNextOffset())
                    .as("only the queue's own batches count against the size limit")
                    .isEqualTo(count / queues);
        }
    }

    /** Fails if no message arrives, so that a lost message ends the test. */
    private static List<ReceivedMessage> pollAtLeastOneMessage(PullConsumer consumer) {
        List<ReceivedMessage> messages = consumer.poll(TIMEOUT);
        assertThat(messages).as("messages within %s", TIMEOUT).isNotEmpty();
        return messages;
    }

    @Test
    void batchedMessageGroupsAreReadOnceAndInOrderAfterQueueRemapping() throws Exception {
        await().until(() -> leaderAdmin()
                        .describeReplica(DescribeReplicaRequest.getDefaultInstance())
                        .getFeatureLevelInForce()
                == Feature.LEVEL_SUPPORTED);
        CreateTopicRequest steps = CreateTopicRequest.newBuilder()
                .setName("steps")
                .setQueueCount(2)
                .setType(TopicType.TOPIC_TYPE_FIFO)
                .build();
        // Asked again, it says that the topic exists.
        await().until(() ->
                leaderAdmin().createTopic(steps).getStatus().getCode() == AdminCode.ADMIN_CODE_ALREADY_EXISTS);
        // The third queue gets groups only once the topic becomes FIFO again.
        alterFifoTopic(TopicType.TOPIC_TYPE_FIFO);
        List<SendReceipt> receipts = new ArrayList<>();
        try (Producer producer = client.producer().compression(Compression.LZ4).build()) {
            sendFifoMessages(producer, receipts);
            sendFifoMessages(producer, receipts);
            alterFifoTopic(TopicType.TOPIC_TYPE_NORMAL);
            alterFifoTopic(TopicType.TOPIC_TYPE_FIFO);
            sendFifoMessages(producer, receipts);
        }

        Map<String, Integer> newest = new HashMap<>();
        List<Integer> numbers = new ArrayList<>();
        try (PullConsumer consumer = client.pullConsumer("reader").build()) {
            for (int queueId = 0; queueId < 3; queueId++) {
                consumer.assign(new QueueRef("steps", receipts.get(0).queue().group(), queueId), 0);
            }
            while (numbers.size() < receipts.size()) {
                for (ReceivedMessage message : pollAtLeastOneMessage(consumer)) {
                    int number = Integer.parseInt(new String(message.body(), UTF_8));
                    assertThat(message.messageGroup()).contains("order-" + number % MESSAGE_GROUP_COUNT);
                    assertThat(message.messageId())
                            .isEqualTo(receipts.get(number).messageId());
                    assertThat(newest.merge(message.queue() + "/" + number % MESSAGE_GROUP_COUNT, number, Math::max))
                            .isEqualTo(number);
                    numbers.add(number);
                }
            }
        }
        assertThat(numbers).doesNotHaveDuplicates();
        assertThat(receipts.stream()
                        .map(receipt -> receipt.messageId().substring(0, 18))
                        .distinct())
                .as("producers: one of single messages, and those of batches")
                .hasSizeGreaterThan(1);
        try (Stream stream = new Stream(cluster.awaitLeader())) {
            for (long offset = 200; offset < 203; offset++) {
                Run run = stream.fetch(request("steps", 0, offset, 20_000, 1)).getRuns(0);
                assertThat(PublishBatch.of(run.getPayload().asReadOnlyByteBuffer())
                                .count())
                        .isEqualTo(run.getFirstOrdinal() + run.getCount());
            }
        }
    }

    private static AdminGrpc.AdminBlockingStub leaderAdmin() throws Exception {
        return cluster.admin(cluster.awaitLeader());
    }

    private static void alterFifoTopic(TopicType type) {
        AlterTopicRequest change = AlterTopicRequest.newBuilder()
                .setName("steps")
                .setQueueCount(3)
                .setType(type)
                .build();
        await().until(() -> leaderAdmin().alterTopic(change).getStatus().getCode() == AdminCode.ADMIN_CODE_OK);
    }

    private static void sendFifoMessages(Producer producer, List<SendReceipt> receipts) {
        List<CompletableFuture<SendReceipt>> sends = new ArrayList<>();
        for (int number = receipts.size(); sends.size() < 10 * MESSAGE_GROUP_COUNT; number++) {
            sends.add(producer.sendAsync(
                    Message.builder("steps", Integer.toString(number).getBytes(UTF_8))
                            .messageGroup("order-" + number % MESSAGE_GROUP_COUNT)
                            .build()));
        }
        sends.forEach(send -> receipts.add(send.join()));
    }

    @Test
    void followerServesFetchesOfAppliedMessages() throws Exception {
        int leader = cluster.awaitLeader();
        int follower = leader % 3 + 1;
        long applied = cluster.broker(leader).node().status().appliedIndex();
        await().until(() -> cluster.broker(follower).node().status().appliedIndex() >= applied);
        try (Stream stream = new Stream(follower)) {
            List<Run> runs = new ArrayList<>();
            long offset = 5;
            while (offset < 500) {
                FetchResponse response = stream.fetch(request("old", 1, offset, 1_000, 20_000));
                assertThat(response.getCode()).isEqualTo(Code.OK_VALUE);
                assertThat(response.getRuns(0).getBaseOffset()).isEqualTo(offset);
                runs.addAll(response.getRunsList());
                offset = response.getNextOffset();
            }
            long expected = 5;
            for (Run run : runs) {
                assertThat(run.getBaseOffset()).isEqualTo(expected);
                expected += run.getCount();
            }
            assertThat(expected).isEqualTo(offset);
        }
    }

    /** A follower without a leader would not know of revoked permissions and deleted messages. */
    @Test
    @LongRun
    void followerThatIsFarBehindServesNoFetch() throws Exception {
        int leader = cluster.awaitLeader();
        int follower = leader % 3 + 1;
        var resume = new CompletableFuture<Void>();
        cluster.broker(follower).leader().state().machine().onApplied(entries -> resume.join());
        try (Stream stream = new Stream(follower);
                var own = cluster.client();
                var producer = own.producer().build()) {
            await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> {
                producer.send(Message.of("unapplied", new byte[1]));
                assertThat(stream.fetch(request("old", 1, 5, 1_000, 0)).getCode())
                        .isEqualTo(Code.HA_NOT_AVAILABLE_VALUE);
            });
        } finally {
            resume.complete(null);
        }
        cluster.awaitApplied();
    }

    @Test
    void waitingFetchEndsOnAMessageOrItsTimeout() throws Exception {
        try (Producer producer = client.producer().build();
                Stream stream = new Stream(cluster.awaitLeader())) {
            producer.send(Message.builder("new", new byte[1]).queueIndex(0).build());
            assertThat(stream.fetch(request("new", 0, 0, 20_000, 1)).getCode()).isEqualTo(Code.OK_VALUE);

            assertThat(stream.fetch(request("new", 0, 1, 50, 1)).getCode()).isEqualTo(Code.MESSAGE_NOT_FOUND_VALUE);
            stream.send(request("new", 0, 1, 30_000, 1));
            producer.send(Message.builder("new", new byte[1]).queueIndex(0).build());
            FetchResponse woken = stream.takeResponse();
            assertThat(woken.getCode()).isEqualTo(Code.OK_VALUE);
            assertThat(woken.getNextOffset()).isEqualTo(2);
            assertThat(woken.getMaxOffset()).isEqualTo(2);
        }
    }

    @Test
    void invalidRequestsGetTheirErrorCodes() throws Exception {
        try (Stream stream = new Stream(cluster.awaitLeader())) {
            assertThat(stream.fetch(request("no such topic", 0, 0, 0, 1)).getCode())
                    .isEqualTo(ILLEGAL_TOPIC_VALUE);
            assertThat(stream.fetch(request("x".repeat(1 << 20), 0, 0, 0, 1)).getCode())
                    .isEqualTo(ILLEGAL_TOPIC_VALUE);
            assertThat(stream.fetch(request("unknown", 0, 0, 0, 1)).getCode()).isEqualTo(Code.TOPIC_NOT_FOUND_VALUE);
            assertThat(stream.fetch(request("old", 999, 0, 0, 1)).getCode()).isEqualTo(Code.BAD_REQUEST_VALUE);
            assertThat(stream.fetch(request("old", -1, 0, 0, 1)).getCode()).isEqualTo(Code.BAD_REQUEST_VALUE);
            assertThat(stream.fetch(request("old", 0, -1, 0, 1)).getCode()).isEqualTo(Code.ILLEGAL_OFFSET_VALUE);
            FetchResponse behind = stream.fetch(request("old", 0, 1_000_000, 0, 1));
            assertThat(behind.getCode()).isEqualTo(Code.OFFSET_NOT_FOUND_VALUE);
            assertThat(behind.getNextOffset()).isEqualTo(MESSAGES / 4).isEqualTo(behind.getMaxOffset());
        }
    }

    @Test
    void followerThatLacksAQueueSendsTheClientToAnotherReplica() throws Exception {
        try (Stream stream = new Stream(cluster.awaitLeader() % 3 + 1)) {
            assertThat(stream.fetch(request("unknown", 0, 0, 0, 1)).getCode()).isEqualTo(Code.HA_NOT_AVAILABLE_VALUE);
            assertThat(stream.fetch(request("old", 999, 0, 0, 1)).getCode()).isEqualTo(Code.HA_NOT_AVAILABLE_VALUE);
        }
    }

    @Test
    void manyRequestsOfOneStreamAreAllAnswered() throws Exception {
        try (Stream stream = new Stream(cluster.awaitLeader())) {
            for (int i = 0; i < 500; i++) {
                stream.send(request("old", i % 4, i, 1_000, 5_000));
            }
            Map<Long, FetchResponse> responses = new HashMap<>();
            for (int i = 0; i < 500; i++) {
                FetchResponse response = stream.takeResponse();
                responses.put(response.getCorrelation(), response);
            }
            assertThat(responses).hasSize(500);
            assertThat(responses.values())
                    .allSatisfy(response -> assertThat(response.getCode()).isEqualTo(Code.OK_VALUE));
        }
    }

    @Test
    void stalledClientsDoNotBlockOtherFetches() throws Exception {
        int leader = cluster.awaitLeader();
        var address = cluster.broker(leader).clientAddress();
        ManagedChannel channel = ManagedChannelBuilder.forAddress(address.host(), address.port())
                .usePlaintext()
                .build();
        try (Stream reading = new Stream(leader)) {
            for (int i = 0; i < 150; i++) {
                ClientCall<FetchRequest, FetchResponse> stalled =
                        channel.newCall(BulkGrpc.getFetchMethod(), CallOptions.DEFAULT);
                stalled.start(new ClientCall.Listener<>() {}, new Metadata());
                for (int queue = 0; queue < 4; queue++) {
                    stalled.sendMessage(request("old", queue, 0, 1_000, 1 << 20).build());
                }
            }
            for (long offset = 0; offset < MESSAGES / 4; ) {
                FetchResponse response = reading.fetch(request("old", 0, offset, 1_000, 1 << 20));
                assertThat(response.getCode()).isEqualTo(Code.OK_VALUE);
                offset = response.getNextOffset();
            }
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void consumerKeepsFetchingAfterALeaderChange() {
        try (Producer producer = client.producer().build();
                PullConsumer consumer = client.pullConsumer("mover").build()) {
            producer.send(Message.builder("moving", new byte[1]).queueIndex(0).build());
            consumer.assignTopic("moving");
            await().until(() -> consumer.poll(TIMEOUT).size() == 1);
            int leader = cluster.awaitLeader();
            cluster.stopBroker(leader);
            try {
                producer.send(
                        Message.builder("moving", new byte[2]).queueIndex(0).build());

                assertThat(consumer.poll(TIMEOUT))
                        .singleElement()
                        .satisfies(
                                message -> assertThat(message.bodySizeBytes()).isEqualTo(2));
            } finally {
                cluster.startBroker(leader);
            }
        }
    }

    private static FetchRequest.Builder request(String topic, int queue, long offset, int waitMillis, int bytesMax) {
        return FetchRequest.newBuilder()
                .setTopic(topic)
                .setQueueId(queue)
                .setOffset(offset)
                .setWaitMillis(waitMillis)
                .setBytesMax(bytesMax);
    }

    /** A stream as the generated code speaks it. */
    private static final class Stream implements AutoCloseable {

        private final ManagedChannel channel;
        private final StreamObserver<FetchRequest> requests;
        private final BlockingQueue<FetchResponse> responses = new LinkedBlockingQueue<>();
        private long correlationId;

        Stream(int broker) {
            var address = cluster.broker(broker).clientAddress();
            channel = ManagedChannelBuilder.forAddress(address.host(), address.port())
                    .usePlaintext()
                    .build();
            requests = BulkGrpc.newStub(channel).fetch(new StreamObserver<>() {
                @Override
                public void onNext(FetchResponse response) {
                    responses.add(response);
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {}
            });
        }

        FetchResponse fetch(FetchRequest.Builder request) throws InterruptedException {
            send(request);
            FetchResponse response = takeResponse();
            assertThat(response.getCorrelation()).isEqualTo(correlationId);
            return response;
        }

        void send(FetchRequest.Builder request) {
            requests.onNext(request.setCorrelation(++correlationId).build());
        }

        FetchResponse takeResponse() throws InterruptedException {
            FetchResponse response = responses.poll(60, TimeUnit.SECONDS);
            assertThat(response).isNotNull();
            return response;
        }

        @Override
        public void close() {
            channel.shutdownNow();
        }
    }
}
