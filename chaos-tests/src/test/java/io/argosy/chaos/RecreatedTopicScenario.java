package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.chaos.RecreatedTopicCase.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs one {@link RecreatedTopicCase} with Kafka's Java clients. One producer writes to both topics. */
final class RecreatedTopicScenario implements AutoCloseable {

    private static final int OLD_RECORD_COUNT = 3;

    /** Argosy or Apache Kafka. */
    interface Brokers {
        String bootstrapServers();

        /** Creates a topic whose partition 0 is on the first leader, or else on one with a lower epoch. */
        void createTopic(Admin admin, String topic, boolean onFirstLeader) throws Exception;

        /** Restarts the first leader, which raises the epoch of its partitions. */
        void restartFirstLeader() throws Exception;
    }

    private final Brokers brokers;
    private final RecreatedTopicCase testCase;
    private final TopicPartition partition;
    private final Admin admin;
    private final KafkaProducer<String, String> producer;
    private KafkaConsumer<String, String> consumer;

    private RecreatedTopicScenario(Brokers brokers, RecreatedTopicCase testCase) {
        this.brokers = brokers;
        this.testCase = testCase;
        this.partition = new TopicPartition(testCase.name().toLowerCase(Locale.ROOT), 0);
        this.admin = Admin.create(config());
        this.producer = new KafkaProducer<>(config(), new StringSerializer(), new StringSerializer());
        this.consumer = newConsumer();
    }

    /** Returns the offsets that the consumer reads from the new topic. */
    static List<Long> run(Brokers brokers, RecreatedTopicCase testCase) throws Exception {
        try (var scenario = new RecreatedTopicScenario(brokers, testCase)) {
            scenario.readOldTopic();
            return scenario.readNewTopic();
        }
    }

    private void readOldTopic() throws Exception {
        brokers.createTopic(admin, partition.topic(), /* onFirstLeader= */ true);
        if (testCase.event == Event.LEADER_RESTARTS_BEFORE_THE_READ) {
            brokers.restartFirstLeader();
        }
        send(OLD_RECORD_COUNT);
        startReading();
        assertThat(readUntil(OLD_RECORD_COUNT)).hasSize(OLD_RECORD_COUNT);
        if (testCase.event == Event.LEADER_RESTARTS_AFTER_THE_READ) {
            restartLeaderAndAwaitItsEpoch();
        }
    }

    /** A lookup of the end offset succeeds only with the current epoch. */
    private void restartLeaderAndAwaitItsEpoch() throws Exception {
        brokers.restartFirstLeader();
        assertThat(consumer.endOffsets(List.of(partition))).containsEntry(partition, (long) OLD_RECORD_COUNT);
        assertThat(readUntil(OLD_RECORD_COUNT)).isEmpty();
    }

    private List<Long> readNewTopic() throws Exception {
        if (testCase.event == Event.MEMBER_CLOSES_BEFORE_THE_DELETION) {
            consumer.close();
        }
        admin.deleteTopics(List.of(partition.topic())).all().get();
        brokers.createTopic(admin, partition.topic(), !testCase.event.restartsLeader());
        send(testCase.newRecordCount);
        if (testCase.event == Event.MEMBER_CLOSES_AFTER_THE_CREATION) {
            consumer.close();
        }

        if (testCase.event.closesMember()) {
            consumer = newConsumer();
            startReading();
        }
        return readUntil(testCase.newRecordCount);
    }

    private void send(int count) throws Exception {
        for (long offset = 0; offset < count; offset++) {
            var record = new ProducerRecord<String, String>(partition.topic(), partition.partition(), null, "record");
            assertThat(producer.send(record).get().offset()).isEqualTo(offset);
        }
    }

    private void startReading() {
        if (testCase.event.closesMember()) {
            consumer.subscribe(List.of(partition.topic()));
        } else {
            consumer.assign(List.of(partition));
        }
    }

    private List<Long> readUntil(long position) {
        List<Long> offsets = new ArrayList<>();
        await().pollInSameThread().pollDelay(Duration.ZERO).until(() -> {
            consumer.poll(Duration.ofMillis(50)).forEach(record -> offsets.add(record.offset()));
            return consumer.assignment().contains(partition) && consumer.position(partition) == position;
        });
        return offsets;
    }

    private KafkaConsumer<String, String> newConsumer() {
        Map<String, Object> config = config();
        config.put("auto.offset.reset", "earliest");
        config.put("fetch.max.wait.ms", 50);
        if (testCase.event.closesMember()) {
            config.put("group.id", partition.topic());
        }
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private Map<String, Object> config() {
        return new HashMap<>(Map.of("bootstrap.servers", brokers.bootstrapServers(), "reconnect.backoff.max.ms", 100));
    }

    @Override
    public void close() {
        consumer.close(CloseOptions.timeout(Duration.ZERO));
        producer.close(Duration.ZERO);
        admin.close(Duration.ZERO);
    }
}
