package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.ConsumeResult;
import io.argosy.client.Filter;
import io.argosy.client.Message;
import io.argosy.client.PullConsumer;
import io.argosy.client.ReceivedMessage;
import io.argosy.client.SimpleConsumer;
import io.argosy.wire.testing.LongRun;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's Java client exchanges messages with the Argosy client, both kinds of RocketMQ clients, and the CLI. */
@LongRun
class KafkaInteroperabilityIT {
    private static final String SAMPLES = "samples";
    private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");
    private static final Duration POLL = Duration.ofSeconds(1);
    private static final Duration INVISIBLE = Duration.ofHours(1);

    /** The keys, bodies and properties of the topic {@link #SAMPLES}. */
    private static final List<String> CONVERTED_SAMPLES = Collections.nCopies(
                    CODECS.size(),
                    List.of(
                            "[user-1] 686f6d65 {price=7}",
                            "[gone]  {kafka.null=true}",
                            "[]  {}",
                            "[] 00ff {kafka.base64.id=/w==}"))
            .stream()
            .flatMap(List::stream)
            .toList();

    /** Headers that properties cannot represent. */
    private static final Header[] INEXACT_HEADERS = {header("a", "1"), header("a", "ÿ"), new RecordHeader("b", null)};

    @AutoClose
    private static TestCluster cluster;

    @AutoClose
    private static ArgosyClient client;

    @BeforeAll
    static void start() throws Exception {
        cluster = TestCluster.start("kafka-interoperability", 1, Map.of("ARGOSY_TOPIC_QUEUES", "1"));
        client = cluster.newClient();
        cluster.runCli("topic", "create", SAMPLES);
        for (String codec : CODECS) {
            produce(
                    codec,
                    List.of(
                            new ProducerRecord<>(
                                    SAMPLES, 0, 5000L, bytes("user-1"), bytes("home"), List.of(header("price", "7"))),
                            new ProducerRecord<>(SAMPLES, bytes("gone"), null),
                            new ProducerRecord<>(SAMPLES, bytes(""), bytes("")),
                            new ProducerRecord<>(SAMPLES, 0, bytes("\0"), bytes("\0ÿ"), List.of(header("id", "ÿ")))));
        }
    }

    @Test
    void allArgosyConsumersReadKafkaRecords() {
        List<ReceivedMessage> pushed = new CopyOnWriteArrayList<>();
        var _ = client.pushConsumer("pushed")
                .subscribe(SAMPLES)
                .listener(message -> {
                    pushed.add(message);
                    return ConsumeResult.SUCCESS;
                })
                .build();
        int count = CONVERTED_SAMPLES.size();
        List<ReceivedMessage> pulled = pull(SAMPLES, count);
        await().until(() -> pushed.size() >= count);

        assertThat(pulled.get(0).bornAt().toEpochMilli()).isEqualTo(5000);
        for (List<ReceivedMessage> messages : List.of(pulled, pushed, receive("simple", SAMPLES, Filter.ALL, count))) {
            assertThat(messages)
                    .map(message -> describe(message.keys(), message.bodyBuffer(), message.properties()))
                    .containsExactlyInAnyOrderElementsOf(CONVERTED_SAMPLES);
            assertThat(messages)
                    .map(ReceivedMessage::messageId)
                    .doesNotHaveDuplicates()
                    .contains(pulled.get(0).messageId());
        }
    }

    @Test
    void sqlFiltersSeeHeaders() {
        assertThat(receive("filtered", SAMPLES, Filter.sql("price > 5"), CODECS.size()))
                .map(ReceivedMessage::queueOffset)
                .containsExactlyInAnyOrder(0L, 4L, 8L, 12L, 16L);
    }

    @Test
    void rocketMqGrpcClientReadsKafkaRecords() throws Exception {
        try (var consumer = cluster.grpcClient().simpleConsumer("grpc", SAMPLES, POLL)) {
            assertThat(collect(CONVERTED_SAMPLES.size(), () -> consumer.receive(3, INVISIBLE)))
                    .map(message -> describe(message.getKeys(), message.getBody(), message.getProperties()))
                    .containsExactlyInAnyOrderElementsOf(CONVERTED_SAMPLES);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"4.9.8", "5.3.3"})
    void remotingClientReadsKafkaRecordsAndRetriesANullValue(String version) throws Exception {
        String group = "remoting-" + version.charAt(0);
        String failing = group + "-failing";
        cluster.runCli("topic", "create", failing);
        cluster.runCli("group", "create", failing, "--attempts", "2", "--delays", "1s");
        produce("lz4", List.of(new ProducerRecord<>(failing, 0, bytes("poison"), null, List.of(INEXACT_HEADERS))));

        try (RemotingClientProcess remoting = cluster.remotingClient(version, "attempts=1")) {
            remoting.request("consuming", "consume", group, SAMPLES);
            remoting.request("consuming", "consume", failing, failing);

            await().untilAsserted(() -> assertThat(remoting.linesStartingWith("got", group))
                    .map(line -> String.join(" ", line.fields())
                            .replaceFirst(".*keys=(?:null)?(.*) body=(.*) own=", "[$1] $2 "))
                    .containsExactlyInAnyOrderElementsOf(CONVERTED_SAMPLES));
            awaitDeadLetter(failing);
            await().until(() -> remoting.linesStartingWith("got", failing).size() >= 2);
        }
        assertIsCopyOfNullRecord(fetch("%DLQ%" + failing, 1).get(0), "poison");
    }

    @Test
    void expiredAndRedrivenRecordKeepsItsKeyHeadersAndNullValue() throws Exception {
        cluster.runCli("topic", "create", "expiring", "--ttl", "1ms");
        produce("zstd", List.of(new ProducerRecord<>("expiring", 0, bytes("\0ÿ"), null, List.of(INEXACT_HEADERS))));
        try (SimpleConsumer late = client.simpleConsumer("late")
                .subscribe("expiring")
                .awaitDuration(POLL)
                .build()) {
            await().until(() -> late.receive(1, INVISIBLE).isEmpty()
                    && !cluster.deadLetterBodies("late").isEmpty());
        }
        assertIsCopyOfNullRecord(fetch("%DLQ%late", 1).get(0), "\0ÿ");

        cluster.runCli("dlq", "redrive", "late");

        assertIsCopyOfNullRecord(fetch("expiring", 2).get(1), "\0ÿ");
    }

    @Test
    void recordThatIsRedrivenToOneConsumerGroupIsSkippedByKafkaConsumers() throws Exception {
        cluster.runCli("topic", "create", "claims");
        cluster.runCli("group", "create", "clerks", "--attempts", "1");
        produce("gzip", List.of(new ProducerRecord<>("claims", 0, bytes("\0"), null, List.of(INEXACT_HEADERS))));
        try (SimpleConsumer clerks =
                client.simpleConsumer("clerks").subscribe("claims").build()) {
            clerks.changeInvisible(
                    collect(1, () -> clerks.receive(1, INVISIBLE)).get(0), Duration.ofMillis(10));
            awaitDeadLetter("clerks");
        }
        assertIsCopyOfNullRecord(fetch("%DLQ%clerks", 1).get(0), "\0");

        cluster.runCli("dlq", "redrive", "clerks", "--only-this-group");

        assertThat(receive("clerks", "claims", Filter.ALL, 1).get(0).properties())
                .containsEntry("kafka.null", "true");
        assertThat(fetch("claims", 2)).map(ConsumerRecord::offset).containsExactly(0L);
    }

    @Test
    void batchThatExpandsToManyMegabytesIsReadInOrder() throws Exception {
        int count = 60_000;
        cluster.runCli("topic", "create", "large");
        produce(
                "zstd",
                IntStream.range(0, count)
                        .mapToObj(i -> new ProducerRecord<byte[], byte[]>(
                                "large", ByteBuffer.allocate(200).putInt(i).array()))
                        .toList());

        for (List<ReceivedMessage> messages :
                List.of(pull("large", count), receive("bulk", "large", Filter.ALL, count))) {
            assertThat(messages.stream()
                            .mapToInt(message -> message.bodyBuffer().getInt())
                            .toArray())
                    .isEqualTo(IntStream.range(0, count).toArray());
        }
    }

    @Test
    void kafkaConsumerReadsTheMessagesOfAllOtherClients() throws Exception {
        cluster.runCli("topic", "create", "mixed");
        try (var argosy = client.producer().build();
                var grpc = cluster.grpcClient().producer("mixed");
                RemotingClientProcess remoting = cluster.remotingClient("4.9.8")) {
            argosy.send(Message.builder("mixed", bytes("argosy"))
                    .keys("k1", "k2")
                    .property("p", "v")
                    .build());
            grpc.send(RocketMqClientFactory.message("mixed", "grpc"));
            remoting.request("sent", "send", "p", "mixed", "red", "k3", "remoting");
            argosy.send(Message.builder("mixed", bytes("delayed"))
                    .deliverAfter(POLL)
                    .build());
        }

        List<ConsumerRecord<byte[], byte[]>> records = fetch("mixed", 4);

        assertThat(records)
                .map(record -> new String(record.value(), ISO_8859_1))
                .containsExactly("argosy", "grpc", "remoting", "delayed");
        assertThat(records).map(ConsumerRecord::key).containsExactly(bytes("k1"), null, bytes("k3"), null);
        assertThat(records.get(0).headers()).containsExactly(header("p", "v"));
        assertThat(records.get(2).headers()).contains(header("argosy.tag", "red"));
    }

    @Test
    void cliFindsShowsAndExportsKafkaRecords() {
        String id = pull(SAMPLES, 2).get(1).messageId();

        assertThat(cluster.runCli("message", "query", SAMPLES, "--key", "gone")).contains(id);
        assertThat(cluster.runCli("message", "get", id)).contains("gone", "kafka.null");
        assertThat(cluster.runCli("message", "list", SAMPLES, "--where", "price > 5"))
                .contains("home")
                .doesNotContain(id);
        assertThat(cluster.runCli("consume", SAMPLES, "--group", "export", "--count", "20", "-o", "jsonl"))
                .contains(id, "\"body\":\"\"", "\"bodyBase64\":\"AP8=\"");
    }

    private static void awaitDeadLetter(String group) {
        await().until(() -> !cluster.deadLetterBodies(group).isEmpty());
    }

    private static void assertIsCopyOfNullRecord(ConsumerRecord<byte[], byte[]> copy, String key) {
        assertThat(copy.key()).isEqualTo(bytes(key));
        assertThat(copy.value()).isNull();
        assertThat(copy.headers())
                .filteredOn(header -> !header.key().startsWith("DLQ_"))
                .containsExactly(INEXACT_HEADERS);
    }

    /** Sends the records as one batch. */
    private static void produce(String codec, List<ProducerRecord<byte[], byte[]>> records) throws Exception {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                cluster.replicaAddress(1),
                "compression.type",
                codec,
                "batch.size",
                15 << 20,
                "linger.ms",
                60_000);
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            var results = records.stream().map(producer::send).toList();
            producer.flush();
            for (var result : results) {
                result.get();
            }
        }
    }

    /** Reads with Kafka's consumer until its position reaches the offset. */
    private static List<ConsumerRecord<byte[], byte[]>> fetch(String topic, long endOffset) {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", cluster.replicaAddress(1), "isolation.level", "read_committed");
        TopicPartition partition = new TopicPartition(topic, 0);
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            await().until(() -> {
                consumer.poll(POLL).forEach(records::add);
                return consumer.position(partition) >= endOffset;
            });
        }
        return records;
    }

    private static List<ReceivedMessage> pull(String topic, int count) {
        try (PullConsumer consumer = client.pullConsumer("pulled").build()) {
            consumer.assign(client.queues(topic).get(0), 0);
            return collect(count, () -> consumer.poll(POLL));
        }
    }

    private static List<ReceivedMessage> receive(String group, String topic, Filter filter, int count) {
        try (SimpleConsumer consumer =
                client.simpleConsumer(group).subscribe(topic, filter).build()) {
            return collect(count, () -> {
                List<ReceivedMessage> messages = consumer.receive(32, INVISIBLE);
                consumer.ack(messages);
                return messages;
            });
        }
    }

    private static <T> List<T> collect(int count, Callable<List<T>> source) {
        List<T> all = new ArrayList<>();
        while (all.size() < count) {
            all.addAll(await().pollInSameThread().pollDelay(Duration.ZERO).until(source, next -> !next.isEmpty()));
        }
        return all;
    }

    private static String describe(Iterable<String> keys, ByteBuffer body, Map<String, String> properties) {
        byte[] bytes = new byte[body.remaining()];
        body.get(bytes);
        return "[" + String.join(" ", keys) + "] " + HexFormat.of().formatHex(bytes) + " " + new TreeMap<>(properties);
    }

    private static Header header(String name, String value) {
        return new RecordHeader(name, bytes(value));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(ISO_8859_1);
    }
}
