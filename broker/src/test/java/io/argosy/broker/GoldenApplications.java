package io.argosy.broker;

import static io.argosy.broker.GoldenFeatures.receive;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.client.ArgosyClient;
import io.argosy.client.GroupOptions;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import io.argosy.client.SendReceipt;
import io.argosy.client.SimpleConsumer;
import io.argosy.client.TopicOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * An Argosy and a Kafka application that leave unfinished work in the data of {@link GoldenWriter}, and resume it on a
 * later release. Both log in as {@link GoldenFeatures#USER}.
 */
record GoldenApplications(LocalCluster cluster, ArgosyClient client) {

    private static final String PRIORITY_TOPIC = "pages";
    private static final String GROUP = "oncall";
    private static final String KAFKA_GROUP = "shop.statistics";
    private static final String KAFKA_INSTANCE = "counter-1";
    private static final TopicPartition PARTITION = new TopicPartition("shop.visits", 0);
    private static final OffsetAndMetadata COMMITTED = new OffsetAndMetadata(2, "two visits counted");
    private static final int RECORD_COUNT = 4;

    void writeSampleData() throws Exception {
        TopicOptions priorities =
                new TopicOptions().type(TopicOptions.Type.PRIORITY).queues(3).dedupWindow(Duration.ofDays(1));
        client.admin().createTopic(PRIORITY_TOPIC, priorities);
        client.admin().createGroup(GROUP, new GroupOptions());
        try (Producer producer = namedProducer()) {
            producer.send(page("low", 0).build());
            producer.send(page("expired", 2).ttl(Duration.ofHours(1)).build());
            producer.send(page("high", 2).ttl(Duration.ofDays(1)).build());
            producer.send(page("medium", 1).id("page-1").build());
        }

        client.admin().createTopic(PARTITION.topic(), new TopicOptions().queues(1));
        sendRecords(0, RECORD_COUNT);
        try (var consumer = kafkaConsumer()) {
            assertRecordsArrive(consumer, 0, RECORD_COUNT);
            consumer.commitSync(Map.of(PARTITION, COMMITTED));
        }
    }

    /** The cluster's clock must be between one hour and one day after {@link #writeSampleData}. */
    void assertWorkResumes() throws Exception {
        assertChosenIdIsDeduplicated();
        assertThat(receiveBodies(GROUP, PRIORITY_TOPIC, 3)).containsExactly("high", "medium", "low");
        assertThat(receiveBodies("reviewers", "%DLQ%" + GROUP, 1)).containsExactly("expired");
        assertKafkaConsumerGroupResumes();
    }

    private void assertChosenIdIsDeduplicated() {
        try (Producer producer = namedProducer()) {
            SendReceipt receipt =
                    producer.send(page("duplicate", 1).id("page-1").build());

            assertThat(receipt.queueOffset()).as("offset of the original").isZero();
        }
    }

    /** Does not hold after a restore, which starts another coordinator epoch and so keeps only the offsets. */
    static void assertKafkaMemberKeepsItsAssignment(LocalCluster cluster) throws Exception {
        try (KafkaAdminClient admin = KafkaAdminClient.logIn(
                cluster.broker(cluster.awaitLeader()), GoldenFeatures.USER, GoldenFeatures.SECRET)) {
            assertThat(admin.describeGroup(KAFKA_GROUP).members())
                    .singleElement()
                    .satisfies(member -> {
                        assertThat(member.groupInstanceId()).contains(KAFKA_INSTANCE);
                        assertThat(member.assignment().topicPartitions()).containsExactly(PARTITION);
                    });
        }
    }

    private void assertKafkaConsumerGroupResumes() throws Exception {
        sendRecords(RECORD_COUNT, RECORD_COUNT + 1);
        try (var consumer = kafkaConsumer()) {
            assertThat(consumer.committed(Set.of(PARTITION))).containsEntry(PARTITION, COMMITTED);
            assertRecordsArrive(consumer, (int) COMMITTED.offset(), RECORD_COUNT + 1);
            consumer.commitSync();
        }
    }

    /** Receives messages one at a time, without acknowledging them. */
    List<String> receiveBodies(String group, String topic, int count) {
        try (SimpleConsumer consumer =
                client.simpleConsumer(group).subscribe(topic).build()) {
            return IntStream.range(0, count)
                    .mapToObj(i -> new String(receive(consumer, 1).get(0).body(), UTF_8))
                    .toList();
        }
    }

    private Producer namedProducer() {
        return client.producer().name("pager").build();
    }

    private static Message.Builder page(String body, int priority) {
        return Message.builder(PRIORITY_TOPIC, body.getBytes(UTF_8)).priority(priority);
    }

    private static ProducerRecord<String, String> visit(int number) {
        List<Header> headers = List.of(new RecordHeader("page", new byte[] {(byte) number}));
        return new ProducerRecord<>(
                PARTITION.topic(), 0, 1000L + number, "visitor " + number, "visit " + number, headers);
    }

    private void sendRecords(int from, int to) throws Exception {
        var settings = kafkaSettings(Map.of("compression.type", "gzip"));
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int number = from; number < to; number++) {
                assertThat(producer.send(visit(number)).get().offset()).isEqualTo(number);
            }
        }
    }

    private static void assertRecordsArrive(KafkaConsumer<String, String> consumer, int from, int to) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        await().pollInSameThread().until(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(records::add);
            return records.size() >= to - from;
        });
        assertThat(records)
                .map(each -> new ProducerRecord<>(
                        each.topic(), each.partition(), each.timestamp(), each.key(), each.value(), each.headers()))
                .isEqualTo(IntStream.range(from, to)
                        .mapToObj(GoldenApplications::visit)
                        .toList());
    }

    /** Returns a static member, which stays in the stored generation after it is closed. */
    private KafkaConsumer<String, String> kafkaConsumer() {
        var settings = kafkaSettings(Map.of(
                "group.id", KAFKA_GROUP,
                "group.instance.id", KAFKA_INSTANCE,
                "session.timeout.ms", "1800000",
                "enable.auto.commit", "false",
                "auto.offset.reset", "earliest"));
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(PARTITION.topic()));
        return consumer;
    }

    private Map<String, Object> kafkaSettings(Map<String, String> additional) {
        Map<String, Object> settings = new HashMap<>(additional);
        settings.putAll(KafkaAdminClient.loginSettings(
                cluster.broker(cluster.awaitLeader()), GoldenFeatures.USER, GoldenFeatures.SECRET));
        return settings;
    }
}
