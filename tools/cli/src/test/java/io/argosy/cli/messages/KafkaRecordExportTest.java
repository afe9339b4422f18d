package io.argosy.cli.messages;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.admin.CliExitCodes;
import io.argosy.cli.ClusterPerClass;
import io.argosy.cli.Run;
import io.argosy.cli.TestClusters;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Copies records with an export and an import, and compares what a Kafka consumer reads. Texts stand for Latin-1 bytes. */
final class KafkaRecordExportTest extends ClusterPerClass {
    private static final List<String> NAMES = List.of(
            "a",
            "b",
            "c",
            "",
            " ",
            "ü\n",
            "KEYS",
            "ARGOSY_TTL_MS",
            "kafka.null",
            "kafka.truncated",
            "kafka.base64.a",
            "argosy.tag");
    private static final List<String> TEXTS = List.of(
            "",
            " ",
            " a b ",
            "null",
            "true",
            "1.10",
            "\0\0\0*",
            "ÿþ",
            "Ã¼",
            "ï»¿a",
            "\r\n\"\\",
            "x".repeat(9000),
            "y".repeat(17_000));

    private record Row(@Nullable String key, @Nullable String value, List<Header> headers) {}

    private static Row row(@Nullable String key, @Nullable String value, Header... headers) {
        return new Row(key, value, List.of(headers));
    }

    private static Header header(String name, @Nullable String value) {
        return new RecordHeader(name, bytes(value));
    }

    @Test
    void recordsThatAreEasilyConfusedStayDistinct() throws Exception {
        assertCopyIsIdentical(
                "cases",
                List.of(
                        row("ordered", "v", header("z", "1"), header("a", "2"), header("m", "3"), header("b", "4")),
                        row("k", null),
                        row("k", null, header("kafka.null", "true")),
                        row("k", "null"),
                        row("k", ""),
                        row(null, null),
                        row("", "v"),
                        row("null", "v"),
                        row("\0\0\0\0\0\0\0È", null, header("why", "ÿ")),
                        row("k", "v", header("a", null), header("b", "")),
                        row("k", "v", header("a", "1"), header("b", "2"), header("a", "1")),
                        row("k".repeat(16_320), null),
                        row("k".repeat(1_000_000), "v"),
                        new Row("k", "v", Collections.nCopies(3000, header("retry", "1"))),
                        new Row(
                                "k",
                                null,
                                IntStream.range(100, 300)
                                        .mapToObj(i -> header("h" + i, "v".repeat(125)))
                                        .toList())));
    }

    @Test
    void randomRecordsStayIdenticalAndInOrder() throws Exception {
        int first = Integer.getInteger("argosy.firstSeed", 1);
        for (int seed = first; seed < first + (LongRun.ENABLED ? 20 : 1); seed++) {
            Random random = new Random(seed);
            Supplier<Header> headers = () -> header(NAMES.get(random.nextInt(NAMES.size())), pick(random));
            assertCopyIsIdentical(
                    "seed" + seed,
                    IntStream.range(0, 300)
                            .mapToObj(i -> i < 20 || random.nextInt(3) == 0
                                    ? row("plain", "v" + i)
                                    : new Row(
                                            pick(random),
                                            pick(random),
                                            Stream.generate(headers)
                                                    .limit(random.nextInt(5))
                                                    .toList()))
                            .toList());
        }
    }

    private static @Nullable String pick(Random random) {
        byte[] noise = new byte[random.nextInt(200)];
        random.nextBytes(noise);
        return switch (random.nextInt(6)) {
            case 0 -> null;
            case 1 -> text(noise);
            default -> TEXTS.get(random.nextInt(TEXTS.size()));
        };
    }

    /** Copies twice, because an imported record is stored in another format than its original. */
    private void assertCopyIsIdentical(String topic, List<Row> rows) throws Exception {
        runOk("topic create --queues 1", topic);
        send(topic, null, rows);
        for (String source : List.of(topic, topic + "-copy")) {
            runOk("topic create --queues 1", source + "-copy");
            copy(source, source + "-copy");
            assertThat(read(source + "-copy")).as("copy of %s", source).isEqualTo(Map.of(0, rows));
        }
    }

    @Test
    void importedKeysArePartitionedCompactedAndFoundLikeTheOriginals() throws Exception {
        runOk("topic create changes --queues 3");
        runOk("topic create table --queues 3 --cleanup-policy compact --max-compaction-lag 1ms");
        List<String> keys = List.of("", " ", "text", "\0\1", "\0\2", "\0\3", "ÿ", "z".repeat(20_000));
        send("table", null, keys.stream().map(key -> row(key, "old")).toList());
        send(
                "changes",
                null,
                keys.stream()
                        .map(key -> row(key, key.equals("ÿ") ? null : "new"))
                        .toList());

        copy("changes", "table");

        var expected = read("changes");
        await().atMost(TestClusters.TIMEOUT)
                .untilAsserted(() -> assertThat(read("table")).isEqualTo(expected));
        for (String key : List.of("", "AAE=")) {
            JsonNode found = runOk("message query -o json --key-base64", key).items();
            assertThat(found).map(item -> item.get("topic").asText()).startsWith("table", "changes");
            assertThat(found.get(0).get("keyBase64").asText()).isEqualTo(key);
        }
        runOk("produce table --tombstone --key-base64 base64:AAE=");
        runOk("tail table -n 1 --no-follow").assertOutContains("base64:AAE=  (tombstone of key base64:AAE=)");
        assertThat(runOk("tail table -n 1 --no-follow --format [%v]").lines()).containsExactly("[]");
        runOk("consume table --until-end").assertOutContains("(tombstone of key base64:AAE=)");
        assertThat(read("table").values()).anyMatch(rows -> rows.contains(row("\0\1", null)));
        run("message query table --key base64:AAE=").assertErrContains("--key-base64");
        runOk("produce table --tombstone --key base64:AAE=").assertErrContains("--key-base64");
        run("produce table -m v --key-base64 ?").assertFailed(CliExitCodes.USAGE, "not valid Base64");
    }

    @Test
    void tombstoneInAMessageGroupIsShownWithTheKeyThatItDeletes() throws Exception {
        runOk("topic create steps --queues 1 --type fifo");
        runOk("produce deletions --tombstone --key-base64 base64:AAE=");

        copy("deletions", "steps --message-group all");

        assertThat(read("steps")).isEqualTo(Map.of(0, List.of(row("\0\1", null))));
        runOk("consume steps --until-end").assertOutContains("(tombstone of key base64:AAE=)");
    }

    @Test
    void recordsOfAnotherPartitionerCanKeepTheirQueues() throws Exception {
        runOk("topic create custom --queues 3");
        runOk("topic create custom-copy --queues 3 --cleanup-policy compact");
        List<Row> rows =
                IntStream.range(0, 10).mapToObj(i -> row("\0" + i, "v")).toList();
        send("custom", 2, rows);

        copy("custom", "custom-copy --keep-queue-ids");

        assertThat(read("custom-copy")).isEqualTo(Map.of(2, rows));
    }

    @Test
    void recordsBeyondTheLimitsFailBothCommands() throws Exception {
        runOk("topic create huge --queues 1");
        send(
                "huge",
                null,
                List.of(
                        row("k".repeat((1 << 20) + 1), "v"),
                        new Row("k", "v", Collections.nCopies(10_001, header("a", ""))),
                        row("k", "v")));

        Run export = run("consume huge --until-end -o jsonl");

        export.assertFailed(CliExitCodes.PARTIAL, "2 messages", "incomplete");
        importInto("huge-copy", export).assertFailed(CliExitCodes.PARTIAL, "2 of 3", "incomplete");
    }

    private void copy(String source, String target) throws IOException {
        assertThat(importInto(target, runOk("consume --until-end -o jsonl", source))
                        .assertSucceeded()
                        .err())
                .doesNotContain("not imported");
    }

    private Run importInto(String target, Run export) throws IOException {
        Path file = Files.writeString(directory.resolve("export.jsonl"), export.out());
        return run("produce " + target + " --format json --file", file.toString());
    }

    private void send(String topic, @Nullable Integer partition, List<Row> rows) throws Exception {
        try (var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.kafkaBootstrapServers(), "max.request.size", 2 << 20),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            for (var sent : rows.stream()
                    .map(row -> producer.send(
                            new ProducerRecord<>(topic, partition, bytes(row.key), bytes(row.value), row.headers)))
                    .toList()) {
                sent.get();
            }
        }
    }

    private Map<Integer, List<Row>> read(String topic) {
        Map<Integer, List<Row>> byPartition = new TreeMap<>();
        try (var consumer = new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        cluster.kafkaBootstrapServers(),
                        "auto.offset.reset",
                        "earliest",
                        "fetch.max.wait.ms",
                        10),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.assign(consumer.partitionsFor(topic).stream()
                    .map(info -> new TopicPartition(topic, info.partition()))
                    .toList());
            var ends = consumer.endOffsets(consumer.assignment());
            await().atMost(TestClusters.TIMEOUT).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> byPartition
                                .computeIfAbsent(record.partition(), partition -> new ArrayList<>())
                                .add(row(
                                        text(record.key()),
                                        text(record.value()),
                                        record.headers().toArray())));
                return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
            });
        }
        return byPartition;
    }

    private static byte @Nullable [] bytes(@Nullable String text) {
        return text == null ? null : text.getBytes(ISO_8859_1);
    }

    private static @Nullable String text(byte @Nullable [] bytes) {
        return bytes == null ? null : new String(bytes, ISO_8859_1);
    }
}
