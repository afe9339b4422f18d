package io.argosy.broker;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.PullConsumer;
import io.argosy.client.PushConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SendReceipt;
import io.argosy.client.SimpleConsumer;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.TopicSpace;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.storage.FileSystemDisk;
import io.argosy.server.remoting.RemotingSocket;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.java.message.MessageViewImpl;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All client families read the same table from a compacted topic. */
final class CompactedTopicClusterTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(LongRun.ENABLED ? 600 : 60);
    private static final String TOPIC = "table";
    private static final String TAG = "wanted";
    private static final String ALL_TAGS = "*";
    private static final int QUEUES = 4;
    private static final int VALUE_BYTES = 100;

    /** A message as a consumer sees it. The value of a tombstone is null. */
    private record Update(String key, long offset, @Nullable String value) {}

    @TempDir
    private Path directory;

    private LocalCluster cluster;
    private ArgosyClient client;
    private final SplittableRandom random = new SplittableRandom(1);
    private final Map<String, Update> newestByKey = new ConcurrentHashMap<>();
    private final Set<Update> tagged = new HashSet<>();

    /** The message ID that was first seen with each update. */
    private final Map<Update, String> ids = new HashMap<>();

    @BeforeEach
    void start() throws Exception {
        var storage = new RaftConfig.StorageConfig(RaftConfig.FlushMode.FSYNC, 8 << 20, 1L << 30);
        cluster = LocalCluster.create(
                directory,
                LongRun.ENABLED ? 3 : 1,
                RaftConfig.ReplicationLimits.DEFAULT,
                storage,
                new FileSystemDisk());
        client = cluster.client();
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void passLeavesTheNewestMessageOfEachKeyWithItsOffsetAndId() throws Exception {
        CreateTopicRequest.Builder topic = BrokerFixtures.compactedTopicRequest(TOPIC, QUEUES);
        topic.getCompactionBuilder().setMinLagMillis(Duration.ofHours(1).toMillis());
        create(topic);
        int keys = LongRun.ENABLED ? 500 : 150;
        for (String codec : List.of("none", "lz4")) {
            sendWithKafka(2 * keys, keys, 10, codec);
            sendWithArgosy(2 * keys, keys);
        }
        sendWithKafka(200, keys, 10, "gzip");
        assertThat(readWithArgosyPull(ALL_TAGS)).hasSize(8 * keys + 200);

        cluster.advanceTime(Duration.ofHours(3));

        await().atMost(TIMEOUT).until(() -> readWithKafka().size() == newestByKey.size());
        for (String tag : List.of(ALL_TAGS, TAG)) {
            readers(tag)
                    .forEach((name, reader) -> assertThat(call(reader))
                            .as("%s with tag %s", name, tag)
                            .containsExactlyInAnyOrderElementsOf(expected(tag)));
        }
    }

    @Test
    @LongRun
    void tenMillionUpdatesShrinkToLessThanThreeTimesTheLiveSize() throws Exception {
        create(BrokerFixtures.compactedTopicRequest(TOPIC, QUEUES));
        sendWithKafka(10_000_000, 100_000, 0, "none");
        long liveBytes = newestByKey.keySet().stream()
                .mapToLong(key -> key.length() + VALUE_BYTES)
                .sum();
        printSpace("sent", liveBytes);

        await().atMost(TIMEOUT).until(() -> space().getRetainedBytes() < 3 * liveBytes);
        printSpace("compacted", liveBytes);
        // The replaced messages occupy the log until its next trim.
        cluster.advanceTime(Duration.ofDays(4));
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(space().getStoredBytes()).isLessThan(3 * liveBytes));
        printSpace("trimmed", liveBytes);

        readers(ALL_TAGS).forEach((name, reader) -> {
            List<Update> read = call(reader);
            System.out.printf("%s read %d messages of %d keys%n", name, read.size(), newestByKey.size());
            Map<String, Update> table = new HashMap<>();
            read.forEach(update -> keepNewest(table, update));
            assertThat(table.equals(newestByKey)).as("%s reads the table", name).isTrue();
        });
    }

    private void create(CreateTopicRequest.Builder topic) throws Exception {
        var response = cluster.admin(cluster.awaitLeader()).createTopic(topic.build());
        assertThat(response.getStatus().getCode()).isEqualTo(AdminCode.ADMIN_CODE_OK);
        await().ignoreExceptions().until(() -> {
            try (ArgosyClient uncached = cluster.client()) {
                return uncached.isCompacted(TOPIC);
            }
        });
    }

    private TopicSpace space() throws Exception {
        var request = DescribeTopicRequest.newBuilder().setName(TOPIC).setWithSpace(true);
        return cluster.admin(cluster.awaitLeader())
                .describeTopic(request.build())
                .getSpace();
    }

    private void printSpace(String phase, long liveBytes) throws Exception {
        TopicSpace space = space();
        System.out.printf(
                "%s: %d bytes live, %d retained, %d stored%n",
                phase, liveBytes, space.getRetainedBytes(), space.getStoredBytes());
    }

    private @Nullable String randomValue(int tombstonePercent) {
        byte[] bytes = new byte[VALUE_BYTES / 2];
        random.nextBytes(bytes);
        return random.nextInt(100) < tombstonePercent ? null : HexFormat.of().formatHex(bytes);
    }

    private static void keepNewest(Map<String, Update> table, Update update) {
        table.merge(update.key, update, (one, other) -> one.offset > other.offset ? one : other);
    }

    private void sendWithKafka(int count, int keys, int tombstonePercent, String codec) {
        Queue<Exception> failures = new ConcurrentLinkedQueue<>();
        Map<String, Object> config = kafkaConfig();
        config.put("compression.type", codec);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < count && failures.isEmpty(); i++) {
                String key = "key-" + random.nextInt(keys);
                String value = randomValue(tombstonePercent);
                var _ = producer.send(new ProducerRecord<>(TOPIC, key, value), (stored, failure) -> {
                    if (failure == null) {
                        keepNewest(newestByKey, new Update(key, stored.offset(), value));
                    } else {
                        failures.add(failure);
                    }
                });
            }
        }
        assertThat(failures).isEmpty();
    }

    /** Every tenth message has a chosen ID, and is therefore stored in RocketMQ's format instead of in a batch. */
    private void sendWithArgosy(int count, int keys) {
        List<Runnable> results = new ArrayList<>();
        try (Producer producer = client.producer().name("app").build()) {
            for (int i = 0; i < count; i++) {
                String key = "key-" + random.nextInt(keys);
                String value = randomValue(10);
                Message.Builder message = value == null
                        ? Message.tombstone(TOPIC, key)
                        : Message.builder(TOPIC, value.getBytes(US_ASCII)).keys(key);
                if (i % 10 == 0) {
                    message.id("id-" + random.nextLong());
                }
                boolean wanted = random.nextBoolean();
                CompletableFuture<SendReceipt> receipt =
                        producer.sendAsync(message.tag(wanted ? TAG : "other").build());
                results.add(() -> {
                    Update update = new Update(key, receipt.join().queueOffset(), value);
                    keepNewest(newestByKey, withId(update, receipt.join().messageId()));
                    if (wanted) {
                        tagged.add(update);
                    }
                });
            }
        }
        results.forEach(Runnable::run);
    }

    private Update withId(Update update, String id) {
        assertThat(id).as("the ID of %s", update).isEqualTo(ids.computeIfAbsent(update, first -> id));
        return update;
    }

    private Set<Update> expected(String tag) {
        return newestByKey.values().stream()
                .filter(update -> tag.equals(ALL_TAGS) || tagged.contains(update))
                .collect(Collectors.toCollection(HashSet::new));
    }

    private Map<String, Callable<List<Update>>> readers(String tag) {
        Map<String, Callable<List<Update>>> readers = new HashMap<>(Map.of(
                "Argosy pull", () -> readWithArgosyPull(tag),
                "Argosy push", () -> readWithArgosyPush(tag),
                "Argosy simple", () -> readWithArgosySimple(tag),
                "RocketMQ remoting", () -> readWithRemoting(tag),
                "RocketMQ gRPC", () -> readWithGrpc(tag)));
        if (tag.equals(ALL_TAGS)) {
            readers.put("Kafka", this::readWithKafka);
        }
        return readers;
    }

    private static List<Update> call(Callable<List<Update>> reader) {
        try {
            return reader.call();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @FunctionalInterface
    private interface Poll {
        void into(Consumer<Update> sink) throws Exception;
    }

    /** Polls until the newest message of every key has arrived, and returns all messages. */
    private List<Update> readAll(String tag, Poll poll) {
        Set<Update> missing = expected(tag);
        List<Update> read = new ArrayList<>();
        await().atMost(TIMEOUT)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .untilAsserted(() -> {
                    poll.into(update -> {
                        read.add(update);
                        missing.remove(update);
                    });
                    assertThat(missing.stream().limit(5))
                            .as("some of %d missing messages", missing.size())
                            .isEmpty();
                });
        return read;
    }

    private static String groupOf(String reader, String tag) {
        return reader + (tag.equals(ALL_TAGS) ? "" : "-" + tag);
    }

    private static Filter filterOf(String tag) {
        return tag.equals(ALL_TAGS) ? Filter.ALL : Filter.tags(tag);
    }

    private Update toUpdate(ReceivedMessage message) {
        String value = message.isTombstone() ? null : new String(message.body(), US_ASCII);
        return withId(new Update(message.keys().get(0), message.queueOffset(), value), message.messageId());
    }

    private List<Update> readWithArgosyPull(String tag) {
        try (PullConsumer consumer =
                client.pullConsumer(groupOf("pull", tag)).filter(filterOf(tag)).build()) {
            client.queues(TOPIC).forEach(queue -> consumer.assign(queue, 0));
            return readAll(
                    tag,
                    sink -> consumer.poll(Duration.ofSeconds(1)).stream()
                            .map(this::toUpdate)
                            .forEach(sink));
        }
    }

    @SuppressWarnings("try") // The consumer works in the background.
    private List<Update> readWithArgosyPush(String tag) {
        Queue<ReceivedMessage> received = new ConcurrentLinkedQueue<>();
        try (PushConsumer consumer = client.pushConsumer(groupOf("push", tag))
                .subscribe(TOPIC, filterOf(tag))
                .listener(message -> {
                    received.add(message);
                    return ConsumeResult.SUCCESS;
                })
                .build()) {
            return readAll(
                    tag,
                    sink -> Stream.generate(received::remove)
                            .limit(received.size())
                            .map(this::toUpdate)
                            .forEach(sink));
        }
    }

    private List<Update> readWithArgosySimple(String tag) {
        try (SimpleConsumer consumer = client.simpleConsumer(groupOf("simple", tag))
                .subscribe(TOPIC, filterOf(tag))
                .build()) {
            return readAll(tag, sink -> {
                List<ReceivedMessage> messages = consumer.receive(256, TIMEOUT);
                messages.stream().map(this::toUpdate).forEach(sink);
                consumer.ack(messages);
            });
        }
    }

    private Map<String, Object> kafkaConfig() {
        return new HashMap<>(Map.of(
                "bootstrap.servers",
                cluster.broker(1).clientAddress().toString(),
                "fetch.max.wait.ms",
                50,
                "enable.metrics.push",
                false));
    }

    private List<Update> readWithKafka() {
        try (var consumer = new KafkaConsumer<>(kafkaConfig(), new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(IntStream.range(0, QUEUES)
                    .mapToObj(queue -> new TopicPartition(TOPIC, queue))
                    .toList());
            consumer.seekToBeginning(consumer.assignment());
            return readAll(
                    ALL_TAGS,
                    sink -> consumer.poll(Duration.ofSeconds(1))
                            .forEach(record -> sink.accept(new Update(record.key(), record.offset(), record.value()))));
        }
    }

    private List<Update> readWithRemoting(String tag) throws IOException {
        String[] offsets = Stream.generate(() -> "0").limit(QUEUES).toArray(String[]::new);
        try (var socket = new RemotingSocket(
                cluster.broker(cluster.awaitLeader()).clientAddress().port(), "", "")) {
            return readAll(tag, sink -> {
                for (int queue = 0; queue < QUEUES; queue++) {
                    var fields = Map.of(
                            "consumerGroup",
                            groupOf("remoting", tag),
                            "topic",
                            TOPIC,
                            "queueId",
                            "" + queue,
                            "queueOffset",
                            offsets[queue],
                            "sysFlag",
                            "4",
                            "subscription",
                            tag);
                    var reply = socket.call(RemotingSocket.PULL_CODE, fields, "");
                    offsets[queue] = reply.field("nextBeginOffset");
                    for (RemotingSocket.Stored message : reply.messages()) {
                        String value = message.properties().containsKey("kafka.null") ? null : message.body();
                        var update =
                                new Update(message.properties().getOrDefault("KEYS", ""), message.queueOffset(), value);
                        sink.accept(withId(update, message.id()));
                    }
                }
            });
        }
    }

    private List<Update> readWithGrpc(String tag) throws Exception {
        try (var consumer = ClientServiceProvider.loadService()
                .newSimpleConsumerBuilder()
                .setClientConfiguration(
                        RocketMqGrpcOrders.configuration(cluster.endpoints()).build())
                .setConsumerGroup(groupOf("grpc", tag))
                .setAwaitDuration(Duration.ofSeconds(1))
                .setSubscriptionExpressions(Map.of(TOPIC, new FilterExpression(tag)))
                .build()) {
            return readAll(tag, sink -> {
                for (var view : consumer.receive(32, TIMEOUT)) {
                    String value = view.getProperties().containsKey("kafka.null")
                            ? null
                            : US_ASCII.decode(view.getBody()).toString();
                    var update =
                            new Update(view.getKeys().iterator().next(), ((MessageViewImpl) view).getOffset(), value);
                    sink.accept(withId(update, view.getMessageId().toString()));
                    var _ = consumer.ackAsync(view);
                }
            });
        }
    }
}
