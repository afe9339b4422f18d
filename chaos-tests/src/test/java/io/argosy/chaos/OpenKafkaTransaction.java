package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A Kafka transaction that follows an aborted one, and stays open while a test restarts servers. */
final class OpenKafkaTransaction implements AutoCloseable {

    private static final TopicPartition PARTITION = new TopicPartition("transfers", 0);

    private final KafkaProducer<String, String> producer;
    private final KafkaConsumer<String, String> consumer;
    private final List<String> sent = new ArrayList<>();

    OpenKafkaTransaction(ProcessCluster cluster, String superuser, String secret) {
        cluster.runCli("topic", "create", PARTITION.topic(), "--queues", "1", "--broker-group", "g1");
        Map<String, Object> settings = new HashMap<>(KafkaRoundTrips.loginSettings(cluster, superuser, secret));
        settings.putAll(Map.of("transactional.id", "bank", "transaction.timeout.ms", 3_600_000));
        producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        settings.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
        consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    void begin() {
        producer.initTransactions();
        producer.beginTransaction();
        send(PARTITION.topic(), "aborted");
        producer.abortTransaction();
        producer.beginTransaction();
    }

    /** Sends a record, and checks that the transaction still holds back all its records. */
    void addRecord() {
        String value = "transfer " + sent.size();
        send(PARTITION.topic(), value);
        sent.add(value);
        assertThat(consumer.endOffsets(List.of(PARTITION))).containsEntry(PARTITION, 1L);
    }

    /** Sends the value to each partition of another topic, as a part of the open transaction. */
    void addToEachPartition(String topic, String value) {
        for (var partition : producer.partitionsFor(topic)) {
            assertThat(producer.send(new ProducerRecord<>(topic, partition.partition(), null, value)))
                    .succeedsWithin(TestCluster.REQUEST_TIMEOUT);
        }
    }

    /** Commits, and checks that exactly the transaction's records arrive. */
    void commitAndReceive() {
        producer.commitTransaction();
        consumer.assign(List.of(PARTITION));
        List<String> received = new ArrayList<>();
        await().pollInSameThread().untilAsserted(() -> {
            consumer.poll(Duration.ofSeconds(1)).forEach(each -> received.add(each.value()));
            assertThat(received).isNotEmpty().isEqualTo(sent);
        });
    }

    /** Runs another transaction with the same producer, which sends the value to each topic. */
    void sendAtomically(List<String> topics, String value, boolean commits) {
        producer.beginTransaction();
        topics.forEach(topic -> send(topic, value));
        if (commits) {
            producer.commitTransaction();
        } else {
            producer.abortTransaction();
        }
    }

    private void send(String topic, String value) {
        assertThat(producer.send(new ProducerRecord<>(topic, value))).succeedsWithin(TestCluster.REQUEST_TIMEOUT);
    }

    @Override
    public void close() {
        try (consumer) {
            producer.close(Duration.ZERO);
        }
    }
}
