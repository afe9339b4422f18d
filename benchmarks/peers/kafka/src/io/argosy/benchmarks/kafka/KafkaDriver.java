package io.argosy.benchmarks.kafka;

import io.argosy.benchmarks.Driver;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The benchmark driver for Apache Kafka, using Kafka's client with {@code acks=all} and idempotence. Options:
 * {@code lingerMillis} (5), {@code batchBytes} (128 KiB), {@code bufferBytes} (64 MiB), {@code requestBytes} (1 MiB),
 * {@code pollRecords} (500), {@code receiveBufferBytes} (64 KiB; -1 lets the kernel size the consumer's socket buffer),
 * {@code assign} (false; true assigns all partitions to the consumer, which then does not wait for a group rebalance),
 * {@code sendBufferBytes} (128 KiB), {@code consumer} (push selects the share consumer, which acknowledges the messages
 * of each poll with the next one), {@code retention} (segment keeps only the newest segment of each partition of a new
 * topic), {@code shareHeartbeatMillis} (the heartbeat interval of a share group, whose assignment is then not delayed).
 */
public final class KafkaDriver implements Driver {

    private static final short REPLICAS = 3;
    /** The retention size of a topic on each replica, so that three replicas do not fill their shared disk. */
    private static final long KEPT_BYTES = 4L << 30;

    private static final long SEGMENT_BYTES_MIN = 16L << 20;
    private static final long SEGMENT_BYTES_MAX = 1L << 30;
    /**
     * Sizes the index to fit one 12-byte entry per 4 KiB of log. With a large kernel read-ahead, the first entry
     * zero-fills Kafka's default index of 10 MB, which dominates a run with thousands of partitions.
     */
    private static final long SEGMENT_BYTES_PER_INDEX_BYTE = 256;

    private final Setup setup;
    private final Admin admin;

    KafkaDriver(Setup setup) {
        this.setup = setup;
        Properties properties = new Properties();
        properties.put("bootstrap.servers", setup.endpoints());
        this.admin = Admin.create(properties);
    }

    /** Provides this driver under the name {@code kafka}. */
    public static final class Found implements Provider {

        public Found() {}

        @Override
        public String name() {
            return "kafka";
        }

        @Override
        public Driver open(Setup setup) {
            return new KafkaDriver(setup);
        }
    }

    @Override
    public void createTopic(String topic, int queues) throws Exception {
        if (setup.isDoneByControl("create-topic", topic, Integer.toString(queues))) {
            return;
        }
        long perQueue = KEPT_BYTES / queues;
        long segmentBytes = Math.max(SEGMENT_BYTES_MIN, Math.min(SEGMENT_BYTES_MAX, perQueue));
        long retentionBytes =
                setup.option("retention", "").equals("segment") ? 1 : Math.max(SEGMENT_BYTES_MIN, perQueue);
        Map<String, String> settings = Map.of(
                "retention.bytes", Long.toString(retentionBytes),
                "segment.bytes", Long.toString(segmentBytes),
                "segment.index.bytes", Long.toString(segmentBytes / SEGMENT_BYTES_PER_INDEX_BYTE));
        admin.createTopics(List.of(new NewTopic(topic, queues, REPLICAS).configs(settings)))
                .all()
                .get();
        for (int i = 0; i < 600; i++) {
            try {
                TopicDescription description = describe(topic);
                if (description.partitions().size() == queues
                        && description.partitions().stream()
                                .allMatch(each -> each.leader() != null
                                        && !each.leader().isEmpty()
                                        && each.isr().size() == REPLICAS)) {
                    awaitLeaders(topic, queues);
                    return;
                }
            } catch (ExecutionException notYet) {
                // The topic's metadata has not propagated yet, so the loop retries.
            }
            Thread.sleep(200);
        }
        throw new IllegalStateException("topic " + topic + " is not ready");
    }

    /**
     * The metadata names a leader before that leader has created the partition. If it rejects a producer's first batch
     * and stores the second, the producer retries the first until its delivery timeout.
     */
    private void awaitLeaders(String topic, int queues) throws Exception {
        Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
        for (int queue = 0; queue < queues; queue++) {
            ends.put(new TopicPartition(topic, queue), OffsetSpec.latest());
        }
        admin.listOffsets(ends).all().get();
    }

    private TopicDescription describe(String topic) throws Exception {
        return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
    }

    @Override
    public void deleteTopic(String topic) throws Exception {
        if (!setup.isDoneByControl("delete-topic", topic)) {
            admin.deleteTopics(List.of(topic)).all().get();
        }
    }

    @Override
    public Optional<Tools> tools() {
        return Optional.of(new KafkaTools(setup, this::newShareGroup));
    }

    @Override
    public int leader(String topic) throws Exception {
        return describe(topic).partitions().get(0).leader().id();
    }

    @Override
    public Sender sender() {
        Properties properties = new Properties();
        properties.put("bootstrap.servers", setup.endpoints());
        properties.put("acks", "all");
        properties.put("enable.idempotence", "true");
        properties.put("linger.ms", setup.option("lingerMillis", 5));
        properties.put("batch.size", setup.option("batchBytes", 131_072));
        properties.put("buffer.memory", setup.option("bufferBytes", "67108864"));
        properties.put("max.request.size", setup.option("requestBytes", 1_048_576));
        properties.put("send.buffer.bytes", setup.option("sendBufferBytes", 131_072));
        properties.put("max.block.ms", "120000");
        properties.put("compression.type", "none");
        KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
        return new Sender() {
            @Override
            public void send(String topic, int queue, byte[] body, Completion completion) {
                ProducerRecord<byte[], byte[]> message = queue == ANY_QUEUE
                        ? new ProducerRecord<>(topic, body)
                        : new ProducerRecord<>(topic, queue, null, body);
                producer.send(message, (metadata, failure) -> completion.done(1, failure));
            }

            @Override
            public void sendAndWait(String topic, byte[] body) throws Exception {
                producer.send(new ProducerRecord<>(topic, body)).get();
            }

            @Override
            public void flush() {
                producer.flush();
            }

            @Override
            public void close() {
                producer.close(Duration.ofSeconds(5));
            }
        };
    }

    @Override
    public Closeable consumer(String topic, boolean fromStart, Consumer<ByteBuffer> receiver) throws Exception {
        String start = fromStart ? "earliest" : "latest";
        Properties properties = new Properties();
        properties.put("bootstrap.servers", setup.endpoints());
        properties.put("max.poll.records", setup.option("pollRecords", 500));
        properties.put("receive.buffer.bytes", setup.option("receiveBufferBytes", 65_536));
        if (setup.option("consumer", "").equals("push")) {
            properties.put("group.id", newShareGroup(start));
            var shared = new KafkaShareConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            shared.subscribe(List.of(topic));
            return startPolling(shared::poll, shared::close, receiver);
        }
        properties.put("group.id", "bench-" + UUID.randomUUID());
        properties.put("auto.offset.reset", start);
        var consumer = new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        if (Boolean.parseBoolean(setup.option("assign", "false"))) {
            consumer.assign(consumer.partitionsFor(topic).stream()
                    .map(each -> new TopicPartition(topic, each.partition()))
                    .toList());
        } else {
            consumer.subscribe(List.of(topic));
        }
        return startPolling(consumer::poll, consumer::close, receiver);
    }

    private String newShareGroup(String start) throws Exception {
        String group = "bench-" + UUID.randomUUID();
        Map<String, String> settings = new HashMap<>(Map.of("share.auto.offset.reset", start));
        String heartbeatMillis = setup.option("shareHeartbeatMillis", "");
        if (!heartbeatMillis.isEmpty()) {
            settings.put("share.heartbeat.interval.ms", heartbeatMillis);
            settings.put("share.assignment.interval.ms", "0");
        }
        List<AlterConfigOp> changes = settings.entrySet().stream()
                .map(each ->
                        new AlterConfigOp(new ConfigEntry(each.getKey(), each.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), changes))
                .all()
                .get();
        if (!heartbeatMillis.isEmpty()) {
            // The controller responds before the coordinator has the settings, which the first heartbeat needs.
            Thread.sleep(Long.parseLong(heartbeatMillis));
        }
        return group;
    }

    private static Closeable startPolling(
            Function<Duration, ConsumerRecords<byte[], byte[]>> poll, Runnable close, Consumer<ByteBuffer> receiver) {
        AtomicBoolean over = new AtomicBoolean();
        Thread thread = new Thread(
                () -> {
                    try {
                        while (!over.get()) {
                            for (ConsumerRecord<byte[], byte[]> message : poll.apply(Duration.ofMillis(200))) {
                                receiver.accept(ByteBuffer.wrap(message.value()));
                            }
                        }
                    } finally {
                        close.run();
                    }
                },
                "bench-consumer");
        thread.setDaemon(true);
        thread.start();
        return () -> {
            over.set(true);
            try {
                thread.join(Duration.ofSeconds(10).toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted", e);
            }
        };
    }

    @Override
    public boolean retryable(Throwable failure) {
        return Optional.ofNullable(failure instanceof ExecutionException ? failure.getCause() : failure)
                .filter(RetriableException.class::isInstance)
                .isPresent();
    }

    @Override
    public void close() {
        admin.close(Duration.ofSeconds(5));
    }
}
