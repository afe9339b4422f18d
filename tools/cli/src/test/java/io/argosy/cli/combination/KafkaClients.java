package io.argosy.cli.combination;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.cli.combination.TopicModel.Content;
import io.argosy.cli.combination.TopicModel.Entry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/** Apache Kafka's Java clients for one topic. They send a batch only on request, and retry without a noticeable delay. */
final class KafkaClients implements AutoCloseable {

    final Admin admin;

    /** The producers of the open transactions, by transactional ID. */
    final NavigableMap<String, KafkaProducer<String, String>> transactions = new TreeMap<>();

    private final Map<IsolationLevel, KafkaConsumer<String, String>> consumers = new EnumMap<>(IsolationLevel.class);
    private final String servers;
    private final String topic;

    private final List<Integer> queues;

    KafkaClients(String servers, String topic, List<Integer> queues) {
        this.queues = queues;
        this.servers = servers;
        this.topic = topic;
        this.admin = Admin.create(config(Map.of()));
    }

    private Map<String, Object> config(Map<String, ?> specific) {
        Map<String, Object> config = new HashMap<>(specific);
        config.put("bootstrap.servers", servers);
        config.put("retry.backoff.ms", 5);
        config.put("reconnect.backoff.ms", 5);
        config.put("reconnect.backoff.max.ms", 100);
        config.put("metric.reporters", "");
        config.put("enable.metrics.push", false);
        return config;
    }

    TopicPartition partition(int queue) {
        return new TopicPartition(topic, queue);
    }

    KafkaProducer<String, String> newProducer(String codec, @Nullable String transactionalId) {
        var config = config(Map.of("linger.ms", 60_000, "compression.type", codec, "transaction.timeout.ms", 900_000));
        config.put("batch.size", 2 * ClientOperations.LARGE_VALUE_BYTES);
        if (transactionalId != null) {
            config.put("transactional.id", transactionalId);
        }
        var serializer = new StringSerializer();
        serializer.configure(Map.of("serializer.encoding", ISO_8859_1.name()), false);
        return new KafkaProducer<>(config, serializer, serializer);
    }

    /** Sends one batch per queue, and checks the offsets in the response. */
    void send(KafkaProducer<String, String> producer, List<Entry> entries) throws Exception {
        List<Future<RecordMetadata>> results = new ArrayList<>();
        for (Entry entry : entries) {
            var record = new ProducerRecord<String, String>(
                    topic, entry.queue, entry.recordMillis, entry.content.key(), entry.content.value());
            entry.content.headerValues().forEach(value -> record.headers().add("h", value.getBytes(ISO_8859_1)));
            results.add(producer.send(record));
        }
        producer.flush();
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            RecordMetadata result = results.get(i).get();
            assertThat(result.offset()).isEqualTo(entry.offset);
            if (entry.hasAppendTime) {
                assertThat(result.timestamp() - entry.sentMillis)
                        .isStrictlyBetween(0L, Duration.ofMinutes(10).toMillis());
                entry.recordMillis = result.timestamp();
            }
            entry.isKafkaRecord = true;
        }
    }

    KafkaConsumer<String, String> consumer(IsolationLevel isolation) {
        return consumers.computeIfAbsent(isolation, level -> newConsumer(level, ""));
    }

    KafkaConsumer<String, String> newConsumer(IsolationLevel level, String rack) {
        var consumer = newConsumer(level, Map.of("auto.offset.reset", "none", "client.rack", rack));
        consumer.assign(queues.stream().map(this::partition).toList());
        consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
        return consumer;
    }

    /** Returns a member of a consumer group that reads committed records, and commits only on request. */
    KafkaConsumer<String, String> newMember(String group, GroupProtocol protocol) {
        var member = newConsumer(
                IsolationLevel.READ_COMMITTED,
                Map.of(
                        "group.id",
                        group,
                        "group.protocol",
                        protocol.name,
                        "auto.offset.reset",
                        "earliest",
                        "enable.auto.commit",
                        false));
        member.subscribe(List.of(topic));
        return member;
    }

    /** Returns a share consumer that must acknowledge each record. */
    KafkaShareConsumer<String, String> newShareConsumer(String group) {
        var config =
                config(Map.of("group.id", group, "share.acknowledgement.mode", "explicit", "fetch.max.wait.ms", 20));
        var consumer = new KafkaShareConsumer<>(config, newDeserializer(), newDeserializer());
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    private static StringDeserializer newDeserializer() {
        var deserializer = new StringDeserializer();
        deserializer.configure(Map.of("deserializer.encoding", ISO_8859_1.name()), false);
        return deserializer;
    }

    private KafkaConsumer<String, String> newConsumer(IsolationLevel level, Map<String, ?> specific) {
        var config = config(specific);
        config.put("isolation.level", level.toString());
        config.put("fetch.max.wait.ms", 0);
        return new KafkaConsumer<>(config, newDeserializer(), newDeserializer());
    }

    /** Polls until the consumer's position has reached the end. */
    List<ConsumerRecord<String, String>> read(int queue, long from, long end, IsolationLevel isolation) {
        return read(consumer(isolation), queue, from, end);
    }

    List<ConsumerRecord<String, String>> read(KafkaConsumer<String, String> consumer, int queue, long from, long end) {
        consumer.pause(consumer.assignment());
        consumer.resume(List.of(partition(queue)));
        consumer.seek(partition(queue), from);
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        Scenario.repeatUntil(
                () -> consumer.position(partition(queue)) >= end,
                () -> consumer.poll(Duration.ofMillis(20)).forEach(records::add));
        return records;
    }

    static Content contentOf(ConsumerRecord<String, String> record) {
        return new Content(
                record.key(),
                record.value(),
                Stream.of(record.headers().toArray())
                        .map(header -> new String(header.value(), ISO_8859_1))
                        .toList());
    }

    /** Returns the result of each queue as "offset@timestamp". */
    List<String> listOffsets(OffsetSpec spec, IsolationLevel isolation) throws Exception {
        var results = admin.listOffsets(
                queues.stream().collect(Collectors.toMap(this::partition, queue -> spec)),
                new ListOffsetsOptions(isolation));
        List<String> found = new ArrayList<>();
        for (int queue : queues) {
            var result = results.partitionResult(partition(queue)).get();
            found.add(result.offset() + "@" + result.timestamp());
        }
        return found;
    }

    /** Returns whether no transaction holds back a record. */
    boolean isStable() throws Exception {
        return listOffsets(OffsetSpec.latest(), IsolationLevel.READ_COMMITTED)
                .equals(listOffsets(OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED));
    }

    /** Leaves the transactions open. */
    @Override
    public void close() {
        transactions.values().forEach(producer -> producer.close(Duration.ZERO));
        consumers.values().forEach(consumer -> consumer.close(CloseOptions.timeout(Duration.ZERO)));
        admin.close(Duration.ZERO);
    }
}
