package io.argosy.broker;

import static io.argosy.proto.v1.AdminCode.ADMIN_CODE_OK;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ArgosyException;
import io.argosy.client.Compression;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import io.argosy.client.SimpleConsumer;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.CompactionSettings;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeadLetter;
import io.argosy.proto.v1.ListDeadLettersRequest;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.RedriveResponse;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.WhenFull;
import io.argosy.proto.v2.Code;
import io.argosy.server.remoting.RemotingResponseCode;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.server.remoting.RemotingSocket.ReceivedFrame;
import io.argosy.server.remoting.RemotingSocket.Stored;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keys, tombstones and redrives of compacted topics, with each client family. */
final class CompactedTopicSendsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int QUEUES = 7;
    private static final int SEND_BACK = 36;
    private static final byte[] VALUE = "value".getBytes(UTF_8);
    private static final String NEEDS_KEY = "is compacted, so each message needs a key";
    private static final String NO_TTL = "is compacted, so a message cannot have a time to live";
    private static final CompactionSettings COMPACT = CompactionSettings.newBuilder()
            .setCleanupPolicy(CleanupPolicy.CLEANUP_POLICY_COMPACT)
            .build();

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;
    private static AdminGrpc.AdminBlockingStub admin;
    private static ArgosyClient client;
    private static Producer producer;
    private static RemotingSocket remoting;
    private static KafkaProducer<String, String> kafka;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(directory, 1);
        admin = cluster.admin(1).withDeadline(null);
        client = cluster.client();
        producer = client.producer().name("app").compression(Compression.LZ4).build();
        remoting = new RemotingSocket(cluster.broker(1).clientAddress().port(), "", "");
        kafka = new KafkaProducer<>(kafkaConfig(), new StringSerializer(), new StringSerializer());
    }

    @AfterAll
    static void stop() throws IOException {
        kafka.close();
        remoting.close();
        client.close();
        cluster.close();
    }

    @Test
    void keyReachesTheSameQueueFromKafkaGrpcAndEveryKindOfArgosySend() throws Exception {
        String topic = createCompacted("routed", QUEUES);
        try (var grpc = grpcProducer()) {
            for (int length = 0; length < 9; length++) {
                String key = "k".repeat(length) + "é" + length;
                int queue =
                        kafka.send(new ProducerRecord<>(topic, key, "v")).get().partition();
                Supplier<Message.Builder> keyed =
                        () -> Message.builder(topic, VALUE).keys(key, "second");

                List<SendReceipt> receipts = List.of(
                        producer.send(keyed.get().build()),
                        producer.send(Message.tombstone(topic, key).build()),
                        producer.send(keyed.get().id(key).build()),
                        producer.send(
                                keyed.get().deliverAfter(Duration.ofDays(1)).build()),
                        producer.sendInTransaction(keyed.get().build()).receipt(),
                        producer.atomicSend().add(keyed.get().build()).send().get(0));
                grpc.send(grpcMessage(topic)
                        .setKeys(key, "second")
                        .setBody(key.getBytes(UTF_8))
                        .build());

                assertThat(receipts)
                        .extracting(receipt -> receipt.queue().queueId())
                        .containsOnly(queue);
                assertThat(pull(topic, queue)).extracting(Stored::body).contains(key);
            }
        }
    }

    @Test
    void queueIndexOfTheApplicationTakesPrecedenceOverTheKey() throws Exception {
        String topic = createCompacted("chosen", 2);
        for (int queue = 0; queue < 2; queue++) {
            var message = Message.builder(topic, VALUE).keys("k").queueIndex(queue);
            producer.send(message.build());
            producer.send(message.id("id" + queue).build());
            assertThat(sendRemoting(topic, queue, "v", Map.of("KEYS", "k")).code())
                    .isZero();

            assertThat(pull(topic, queue)).hasSize(3);
        }
    }

    @Test
    void argosyProducerFailsOnlyTheInvalidMessagesOfABatch() {
        String topic = createCompacted("batched", 1);
        List<CompletableFuture<SendReceipt>> stored = new ArrayList<>();
        try (Producer lingering = client.producer().linger(Duration.ofHours(1)).build()) {
            for (int i = 0; i < 20; i++) {
                var keyed = Message.builder(topic, VALUE).keys("k");
                stored.add(lingering.sendAsync(keyed.build()));
                assertRejected(() -> lingering.send(Message.of(topic, VALUE)), NEEDS_KEY);
                assertRejected(
                        () -> lingering.send(keyed.ttl(Duration.ofDays(1)).build()), NO_TTL);
            }
        }
        assertThat(stored)
                .extracting(send -> (int) send.join().queueOffset())
                .isEqualTo(IntStream.range(0, 20).boxed().toList());
    }

    @Test
    void brokerRejectsKeylessSendsOfAProducerWhoseRouteIsOutdated() {
        Map<String, Consumer<Message.Builder>> sends = Map.of(
                "plain", message -> producer.send(message.build()),
                "delayed",
                        message -> producer.send(
                                message.deliverAfter(Duration.ofDays(1)).build()),
                "half", message -> producer.sendInTransaction(message.build()),
                "named", message -> producer.send(message.id("id").build()),
                "atomic", message -> producer.atomicSend().add(message.build()).send());
        sends.forEach((topic, action) -> {
            create(CreateTopicRequest.newBuilder().setName(topic).setQueueCount(1));
            action.accept(Message.builder(topic, VALUE));
            var alter = AlterTopicRequest.newBuilder().setName(topic).setCompaction(COMPACT);
            assertThat(admin.alterTopic(alter.build()).getStatus().getCode()).isEqualTo(ADMIN_CODE_OK);

            assertThatThrownBy(() -> action.accept(Message.builder(topic, VALUE)))
                    .isInstanceOfSatisfying(
                            ArgosyException.Refused.class,
                            e -> assertThat(e.code()).isEqualTo(Code.ILLEGAL_MESSAGE_KEY_VALUE))
                    .hasMessageContaining(NEEDS_KEY);
        });
    }

    @Test
    void kafkaGrpcAndRemotingSendsNeedAKeyAndNoTimeToLive() throws Exception {
        String topic = createCompacted("strict", 1);

        assertThatThrownBy(() -> kafka.send(new ProducerRecord<>(topic, "v")).get())
                .hasCauseInstanceOf(InvalidRecordException.class)
                .hasMessageContaining("is compacted, so each record needs a key");
        try (var grpc = grpcProducer()) {
            assertThatThrownBy(() -> grpc.send(grpcMessage(topic).build())).hasMessageContaining(NEEDS_KEY);
            var expiring = grpcMessage(topic).setKeys("k").addProperty("ARGOSY_TTL_MS", "1000");
            assertThatThrownBy(() -> grpc.send(expiring.build())).hasMessageContaining(NO_TTL);
        }
        ReceivedFrame keyless = sendRemoting(topic, 0, "v", Map.of());
        assertThat(keyless.code()).isEqualTo(RemotingResponseCode.INVALID_REQUEST);
        assertThat(keyless.remark()).contains(NEEDS_KEY);
        assertThat(sendRemoting(topic, 0, "v", Map.of("DELAY", "1")).remark()).contains(NEEDS_KEY);
        assertThat(sendRemoting(topic, 0, "v", Map.of("KEYS", "k", "ARGOSY_TTL_MS", "1000"))
                        .remark())
                .contains(NO_TTL);
        assertThat(kafka.send(new ProducerRecord<>(topic, "", "v")).get().offset())
                .as("an empty key is a key, and nothing else was stored")
                .isZero();
    }

    @Test
    void messageGroupIsTheKeyInAFifoTopic() {
        create(BrokerFixtures.compactedTopicRequest("fifo", QUEUES).setType(TopicType.TOPIC_TYPE_FIFO));
        // The first sends are individual, and later ones are batches.
        for (int i = 0; i < 3; i++) {
            var value = Message.builder("fifo", VALUE).messageGroup("g");
            var tombstone = Message.tombstone("fifo", "other" + i).messageGroup("g");
            assertThat(producer.send(value.build()).queueOffset()).isEqualTo(2L * i);
            assertThat(producer.send(tombstone.build()).queueOffset()).isEqualTo(2 * i + 1);
        }
    }

    @Test
    void tombstonesOfAllClientsAreNullValuesForKafkaAndTombstonesForArgosy() throws Exception {
        String topic = createCompacted("deleted", 1);
        producer.send(Message.tombstone(topic, "batch").build());
        producer.send(Message.tombstone(topic, "named").id("id").build());
        producer.atomicSend().add(Message.tombstone(topic, "atomic").build()).send();
        producer.sendInTransaction(Message.tombstone(topic, "half").build()).commit();
        kafka.send(new ProducerRecord<>(topic, "kafka", null)).get();
        sendRemoting(topic, 0, "", Map.of("KEYS", "remoting", "kafka.null", "true"));
        try (var grpc = grpcProducer()) {
            grpc.send(new GrpcTombstone(topic, "grpc"));
        }
        kafka.send(new ProducerRecord<>(topic, "empty", "")).get();
        producer.send(Message.builder(topic, VALUE)
                .keys("marked")
                .property("kafka.null", "true")
                .build());
        List<String> deleted = List.of("batch", "named", "atomic", "half", "kafka", "remoting", "grpc");

        try (var consumer = new KafkaConsumer<>(kafkaConfig(), new StringDeserializer(), new StringDeserializer())) {
            var partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            assertThat(readAll(9, () -> consumer.poll(Duration.ofSeconds(1)).records(partition)))
                    .filteredOn(record -> record.value() == null)
                    .extracting(record -> record.key())
                    .containsExactlyInAnyOrderElementsOf(deleted);
        }
        try (PullConsumer pull = client.pullConsumer("pull").build();
                SimpleConsumer simple =
                        client.simpleConsumer("simple").subscribe(topic).build()) {
            pull.assign(client.queues(topic).get(0), 0);
            for (var read : List.of(
                    readAll(9, () -> pull.poll(Duration.ofSeconds(1))), readAll(9, () -> simple.receive(9, TIMEOUT)))) {
                assertThat(read)
                        .filteredOn(ReceivedMessage::isTombstone)
                        .flatExtracting(ReceivedMessage::keys)
                        .containsExactlyInAnyOrderElementsOf(deleted);
            }
        }
    }

    @Test
    void fullTopicAcceptsTheTombstonesOfAllClients() throws Exception {
        String topic = "full";
        create(BrokerFixtures.compactedTopicRequest(topic, 1)
                .setWhenFull(WhenFull.WHEN_FULL_REFUSE)
                .setReserveBytes(1 << 20));
        // This value fills the reserve, and no tombstone deletes it.
        byte[] large = new byte[2 << 20];
        new Random(1).nextBytes(large);
        producer.send(Message.builder(topic, large).keys("large").build());
        await().until(() -> sendRemoting(topic, 0, "v", Map.of("KEYS", "k")).code() != 0);
        producer.send(Message.tombstone(topic, "batch").build());
        producer.atomicSend()
                .add(Message.tombstone(topic, "atomic").build())
                .add(Message.of("beside-full", VALUE))
                .send();
        producer.sendInTransaction(Message.tombstone(topic, "half").build()).commit();
        assertThat(sendRemoting(topic, 0, "", Map.of("KEYS", "remoting", "kafka.null", "true"))
                        .code())
                .isZero();
        try (var grpc = grpcProducer()) {
            grpc.send(new GrpcTombstone(topic, "grpc"));
        }
        Map<String, Object> config = new HashMap<>(kafkaConfig());
        config.put("transactional.id", "deleter");
        try (var transactional = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            transactional.initTransactions();
            transactional.beginTransaction();
            transactional.send(new ProducerRecord<>(topic, "kafka", null)).get();
            transactional.commitTransaction();
        }
        assertThat(sendRemoting(topic, 0, "v", Map.of("KEYS", "k")).remark()).contains("rejects new messages");
    }

    /** The builder of RocketMQ's gRPC client rejects an empty body, but its producer accepts any implementation. */
    private record GrpcTombstone(String getTopic, String key)
            implements org.apache.rocketmq.client.apis.message.Message {
        @Override
        public ByteBuffer getBody() {
            return ByteBuffer.allocate(0);
        }

        @Override
        public Map<String, String> getProperties() {
            return Map.of("kafka.null", "true");
        }

        @Override
        public Collection<String> getKeys() {
            return List.of(key);
        }

        @Override
        public Optional<String> getTag() {
            return Optional.empty();
        }

        @Override
        public Optional<String> getMessageGroup() {
            return Optional.empty();
        }

        @Override
        public Optional<String> getLiteTopic() {
            return Optional.empty();
        }

        @Override
        public Optional<Long> getDeliveryTimestamp() {
            return Optional.empty();
        }

        @Override
        public Optional<Integer> getPriority() {
            return Optional.empty();
        }
    }

    @Test
    void failedMessagesAreRetriedAndDeadLetteredButNotRedrivenToACompactedTopic() throws Exception {
        String topic = createCompacted("failing", 1);
        create(CreateTopicRequest.newBuilder().setName("a-plain").setQueueCount(1));
        producer.send(Message.of("a-plain", VALUE));
        producer.send(Message.tombstone(topic, "k").build());
        Stored tombstone = pull(topic, 0).get(0);

        sendBack(tombstone, "1");
        cluster.advanceTime(Duration.ofSeconds(10));
        await().untilAsserted(() -> assertThat(pull("%RETRY%app", 0))
                .singleElement()
                .satisfies(retry -> assertThat(retry.properties()).containsEntry("kafka.null", "true")));
        sendBack(pull("a-plain", 0).get(0), "-1");
        sendBack(tombstone, "-1");
        List<DeadLetter> letters = admin.listDeadLetters(
                        ListDeadLettersRequest.newBuilder().setGroup("app").build())
                .getLettersList();
        assertThat(letters).extracting(DeadLetter::getOriginTopic).containsExactly("a-plain", topic);

        var all = RedriveRequest.newBuilder().setGroup("app").build();
        var misnamed = all.toBuilder().addLetters(letters.get(1).toBuilder().setOriginTopic("a-plain"));
        for (RedriveResponse response :
                List.of(admin.redrive(all), admin.redriveToGroup(all), admin.redrive(misnamed.build()))) {
            assertThat(response.getStatus().getMessage()).startsWith("topic failing is compacted");
            assertThat(response.getMoved()).isZero();
        }
        var others = all.toBuilder().setSql("DLQ_ORIGIN_TOPIC <> 'failing'");
        assertThat(admin.redrive(others.build()).getMoved()).isEqualTo(1);
        assertThat(pull(topic, 0)).hasSize(1);
    }

    private static String createCompacted(String name, int queues) {
        create(BrokerFixtures.compactedTopicRequest(name, queues));
        return name;
    }

    private static void create(CreateTopicRequest.Builder request) {
        assertThat(admin.createTopic(request.build()).getStatus().getCode()).isEqualTo(ADMIN_CODE_OK);
        // A new client for each attempt, because a client caches the route that it gets for an unknown topic.
        await().ignoreExceptions().until(() -> {
            try (ArgosyClient fresh = cluster.client()) {
                return fresh.queues(request.getName()).size() == request.getQueueCount();
            }
        });
    }

    private static void assertRejected(ThrowingCallable send, String cause) {
        assertThatThrownBy(send).isInstanceOf(ArgosyException.Refused.class).hasMessageContaining(cause);
    }

    private static <T> List<T> readAll(int count, Supplier<List<T>> poll) {
        List<T> read = new ArrayList<>();
        await().atMost(TIMEOUT).pollInSameThread().until(() -> {
            read.addAll(poll.get());
            return read.size() >= count;
        });
        return read;
    }

    private static Map<String, Object> kafkaConfig() {
        return Map.of("bootstrap.servers", cluster.broker(1).clientAddress().toString(), "fetch.max.wait.ms", 50);
    }

    private static org.apache.rocketmq.client.apis.producer.Producer grpcProducer() throws Exception {
        return ClientServiceProvider.loadService()
                .newProducerBuilder()
                .setClientConfiguration(
                        RocketMqGrpcOrders.configuration(cluster.endpoints()).build())
                .setMaxAttempts(1)
                .build();
    }

    private static org.apache.rocketmq.client.apis.message.MessageBuilder grpcMessage(String topic) {
        return ClientServiceProvider.loadService()
                .newMessageBuilder()
                .setTopic(topic)
                .setBody(VALUE);
    }

    private static ReceivedFrame sendRemoting(String topic, int queue, String body, Map<String, String> properties)
            throws IOException {
        var fields = RemotingSocket.sendRequestFields(
                topic, "queueId", "" + queue, "properties", RemotingSocket.properties(properties));
        return remoting.call(RemotingSocket.SEND_CODE, fields, body);
    }

    private static List<Stored> pull(String topic, int queue) throws IOException {
        var fields = Map.of(
                "consumerGroup", "app", "topic", topic, "queueId", "" + queue, "queueOffset", "0", "maxMsgNums", "100");
        return remoting.call(RemotingSocket.PULL_CODE, fields, "").messages();
    }

    /** @param delayLevel -1 for the dead-letter queue */
    private static void sendBack(Stored message, String delayLevel) throws IOException {
        var fields = Map.of("group", "app", "offset", "" + message.commitLogOffset(), "delayLevel", delayLevel);
        ReceivedFrame response = remoting.call(SEND_BACK, fields, "");
        assertThat(response.code()).as(response.remark()).isZero();
    }
}
