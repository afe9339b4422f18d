import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Prints what an application of Kafka's Java client sees. Arguments: the bootstrap servers, and a new topic. */
public record Application(String servers, String topic) {
    private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");
    private static final Duration POLL = Duration.ofMillis(50);
    private static final long START = System.currentTimeMillis();
    private static final byte[] BINARY = {0, -1, -128};
    private static final boolean CLASSIC = System.getenv("GROUP_PROTOCOL").equals("classic");

    public static void main(String[] arguments) throws Exception {
        Application application = new Application(arguments[0], arguments[1]);
        application.produce();
        application.consumeAndResume();
        application.seek();
        application.rebalance("Range", "range");
        application.rebalance("CooperativeSticky", "uniform");
        if (CLASSIC) {
            application.replaceStaticMember();
        }
        application.readForeignMessages();
        application.produceWithFewerAcks();
        application.provokeErrors();
    }

    private void produce() throws Exception {
        long time = START;
        for (String codec : CODECS) {
            List<Future<RecordMetadata>> sends = new ArrayList<>();
            try (var producer = producer("compression.type", codec, "enable.idempotence", true, "linger.ms", 60_000)) {
                var large = new ProducerRecord<>(topic, 0, time++, BINARY, "x".repeat(1000).getBytes(UTF_8));
                large.headers().add("a", BINARY).add("a", new byte[0]).add("b", null);
                sends.add(producer.send(large));
                sends.add(producer.send(new ProducerRecord<>(topic, 0, time++, null, new byte[0])));
                sends.add(producer.send(new ProducerRecord<>(topic, 0, time++, new byte[0], (byte[]) null)));
            }
            show("last offset sent with " + codec, sends.get(2).get().offset());
        }
    }

    private void consumeAndResume() {
        try (var consumer = consumer("resume")) {
            consumer.subscribe(List.of(topic));
            var records = poll(consumer, 3 * CODECS.size());
            for (int i = 0; i < CODECS.size(); i++) {
                show("received with " + CODECS.get(i), records.subList(3 * i, 3 * i + 3).stream().map(Application::describe).toList());
            }
            show("commit of a new group", consumer.committed(Set.of(first())).get(first()));
            consumer.commitSync();
            consumer.commitSync(Map.of(first(), new OffsetAndMetadata(4, "inside a batch")));
        }
        try (var consumer = consumer("resume", "isolation.level", "read_committed")) {
            consumer.subscribe(Pattern.compile(Pattern.quote(topic)));
            show("resumed at", poll(consumer, 1).get(0).offset());
            show("commit metadata", consumer.committed(Set.of(first())).get(first()).metadata());
        }
    }

    private void seek() {
        try (var consumer = consumer("seek")) {
            consumer.assign(List.of(first()));
            show("end offset", consumer.endOffsets(List.of(first())).get(first()));
            show("offset by time", consumer.offsetsForTimes(Map.of(first(), START + 7)).get(first()).offset());
            show("offset after the last time", consumer.offsetsForTimes(Map.of(first(), START + 99)).get(first()));
            consumer.seek(first(), 1000);
            show("reset from beyond the end to", poll(consumer, 1).get(0).offset());
        }
    }

    private void rebalance(String assignor, String remoteAssignor) {
        Object[] settings = CLASSIC
                ? new Object[] {"partition.assignment.strategy", "org.apache.kafka.clients.consumer." + assignor + "Assignor"}
                : new Object[] {"group.remote.assignor", remoteAssignor};
        try (var staying = consumer(assignor, settings)) {
            staying.subscribe(List.of(topic));
            poll(staying, 1);
            int partitions = staying.assignment().size();
            try (var leaving = consumer(assignor, settings)) {
                leaving.subscribe(List.of(topic));
                while (leaving.assignment().isEmpty() || staying.assignment().isEmpty()) {
                    staying.poll(POLL);
                    leaving.poll(POLL);
                }
                show(assignor + " partitions of two members", Stream.of(staying, leaving)
                        .flatMap(member -> member.assignment().stream()).map(TopicPartition::partition).sorted().toList());
            }
            while (staying.assignment().size() < partitions) {
                staying.poll(POLL);
            }
            show(assignor + " partitions after one left", staying.assignment().size());
        }
    }

    private void replaceStaticMember() {
        try (var old = consumer("static", "group.instance.id", "host-1", "heartbeat.interval.ms", 200_000);
                var successor = consumer("static", "group.instance.id", "host-1")) {
            old.subscribe(List.of(topic));
            poll(old, 1);
            int generation = old.groupMetadata().generationId();
            successor.subscribe(List.of(topic));
            poll(successor, 1);
            show("rebalances for a static member", successor.groupMetadata().generationId() - generation);
            attempt("commit of the replaced member", () -> {
                old.commitSync();
                return null;
            });
        }
    }

    private void readForeignMessages() {
        // With the smallest limit, each response has one batch, which may be empty.
        try (var consumer = consumer("foreign", "max.partition.fetch.bytes", 1)) {
            consumer.subscribe(List.of("foreign"));
            show("foreign messages", poll(consumer, 2).stream().map(record -> new String(record.value(), UTF_8)).toList());
        }
    }

    private void produceWithFewerAcks() throws Exception {
        try (var consumer = consumer("acks")) {
            consumer.assign(List.of(new TopicPartition(topic, 1)));
            for (String acks : List.of("0", "1")) {
                try (var producer = producer("acks", acks)) {
                    long reported = producer.send(new ProducerRecord<>(topic, 1, null, BINARY)).get().offset();
                    show("reported and stored offset with acks=" + acks, List.of(reported, poll(consumer, 1).get(0).offset()));
                }
            }
        }
    }

    private void provokeErrors() {
        try (var producer = producer("max.request.size", 10 << 20, "enable.idempotence", true)) {
            attempt("oversized record", () -> producer.send(new ProducerRecord<>(topic, 1, null, new byte[6 << 20])).get());
            attempt("record of tomorrow", () -> producer.send(new ProducerRecord<>(topic, 1, START + 86_400_000, null, BINARY)).get());
            attempt("send after an error", () -> producer.send(new ProducerRecord<>(topic, 1, null, BINARY)).get());
            attempt("illegal topic", () -> producer.send(new ProducerRecord<>("no spaces", BINARY)).get());
        }
        try (var producer = producer("transactional.id", topic)) {
            attempt("transactions", () -> {
                producer.initTransactions();
                return null;
            });
        }
        if (ConsumerConfig.configNames().contains("group.protocol")) {
            attempt("group.protocol=consumer", () -> {
                try (var consumer = consumer("new", "group.protocol", "consumer")) {
                    consumer.subscribe(List.of(topic));
                    return poll(consumer, 1);
                }
            });
        }
    }

    private TopicPartition first() {
        return new TopicPartition(topic, 0);
    }

    private KafkaProducer<byte[], byte[]> producer(Object... settings) {
        return new KafkaProducer<>(configuration(settings), new ByteArraySerializer(), new ByteArraySerializer());
    }

    private KafkaConsumer<byte[], byte[]> consumer(String group, Object... settings) {
        Map<String, Object> all = configuration(settings);
        all.putAll(Map.of("group.id", topic + "." + group, "auto.offset.reset", "earliest", "enable.auto.commit", false));
        if (!CLASSIC) {
            all.put("group.protocol", "consumer");
        }
        if (!all.containsKey("group.protocol")) {
            // No session expires during the test, so a member that is gone must have left.
            all.put("session.timeout.ms", 300_000);
            all.putIfAbsent("heartbeat.interval.ms", 200);
        }
        return new KafkaConsumer<>(all, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private Map<String, Object> configuration(Object... settings) {
        Map<String, Object> all = new HashMap<>(Map.of("bootstrap.servers", servers));
        for (int i = 0; i < settings.length; i += 2) {
            all.put((String) settings[i], settings[i + 1]);
        }
        return all;
    }

    private static List<ConsumerRecord<byte[], byte[]>> poll(KafkaConsumer<byte[], byte[]> consumer, int count) {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        while (records.size() < count) {
            consumer.poll(POLL).forEach(records::add);
        }
        return records;
    }

    private static String describe(ConsumerRecord<byte[], byte[]> record) {
        StringBuilder text = new StringBuilder("%d +%dms %s=%s"
                .formatted(record.offset(), record.timestamp() - START, describe(record.key()), describe(record.value())));
        record.headers().forEach(header -> text.append(" " + header.key() + ":" + describe(header.value())));
        return text.toString();
    }

    private static String describe(byte[] bytes) {
        return bytes == null ? "null" : "<" + HexFormat.of().formatHex(bytes).replace("78".repeat(1000), "1000 x") + ">";
    }

    private static void attempt(String label, Callable<?> action) {
        try {
            action.call();
            show(label, "accepted");
        } catch (Exception e) {
            e.printStackTrace();
            Throwable cause = e;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            show(label, cause.getClass().getSimpleName());
        }
    }

    private static void show(String label, Object value) {
        System.out.println("> " + label + ": " + value);
    }
}
