package io.argosy.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.broker.protocol.kafka.KafkaTestClient;
import io.argosy.broker.state.records.RecordCodec;
import io.argosy.broker.state.records.TestRecordBatch;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Kafka connection together with all request handlers. */
final class KafkaRequestsTest {
    private static final long SEED = Long.getLong("argosy.firstSeed", 1);

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.start(directory, 1);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static int port() {
        return cluster.broker(1).clientAddress().port();
    }

    /** librdkafka compresses only if Produce has version 0, and uses LZ4 only if FindCoordinator has too. */
    @Test
    void advertisedVersionsLetLibrdkafkaUseEveryCodec() {
        try (var client = new KafkaTestClient(port())) {
            assertThat(client.<ApiVersionsResponseData>call(new ApiVersionsRequestData(), 0)
                            .apiKeys())
                    .extracting(api -> ApiMessageType.fromApiKey(api.apiKey()).name + " " + api.minVersion() + "-"
                            + api.maxVersion())
                    .contains("Produce 0-12", "Fetch 4-17", "FindCoordinator 0-4");
        }
    }

    @Test
    void pipelinedRequestsOfAllCodecsRunInOrderAndListEveryPartitionInOrder() {
        List<Integer> partitions = List.of(2, 999, 0, 1);
        try (var client = new KafkaTestClient(port())) {
            KafkaFrameFuzzer.createTopic(client, "ordered");
            RecordCodec[] codecs = RecordCodec.values();
            int count = 4 * codecs.length;
            for (int i = 0; i < count; i++) {
                client.send(produce("ordered", partitions, codecs[i % codecs.length]), 11);
            }
            client.send(fetch("ordered", partitions, 0), 12);
            for (int i = 0; i < count; i++) {
                assertThat(client.<ProduceResponseData>receive()
                                .responses()
                                .iterator()
                                .next()
                                .partitionResponses())
                        .extracting(partition -> partition.index() + "@" + partition.baseOffset())
                        .containsExactly("2@" + i, "999@-1", "0@" + i, "1@" + i);
            }
            assertThat(client.<FetchResponseData>receive().responses().get(0).partitions())
                    .extracting(partition -> partition.partitionIndex() + "@" + partition.highWatermark())
                    .containsExactly("2@" + count, "999@-1", "0@" + count, "1@" + count);
        }
    }

    @Test
    void mutatedFramesDisturbNoOtherClient() throws Exception {
        fuzz(port(), cluster.broker(1).opsAddress().port(), 100, 0);
    }

    @LongRun
    @Test
    void mutatedAndWideFramesCrashNothingOnA256MiBHeap(@TempDir Path own) throws Exception {
        Path output = Path.of("target", "kafka-small-heap.log");
        Process broker = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        BrokerProcess.class.getName(),
                        own.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            var ports = await().until(
                            () -> Pattern.compile("ports (\\d+) (\\d+);")
                                    .matcher(Files.readString(output))
                                    .results()
                                    .findFirst(),
                            Optional::isPresent)
                    .orElseThrow();
            fuzz(
                    Integer.parseInt(ports.group(1)),
                    Integer.parseInt(ports.group(2)),
                    Integer.getInteger("argosy.kafka.rounds", 10_000),
                    2);
        } finally {
            broker.destroyForcibly().waitFor();
        }
        assertThat(Files.readAllLines(output))
                .filteredOn(line ->
                        line.contains(" ERROR ") || line.contains("OutOf") || line.contains("Exception in thread"))
                .isEmpty();
    }

    /** Runs a broker until it is killed or its parent has ended. */
    static final class BrokerProcess {
        public static void main(String[] args) throws Exception {
            try (LocalCluster own = LocalCluster.start(Path.of(args[0]), 1)) {
                System.out.println("ports " + own.broker(1).clientAddress().port() + " "
                        + own.broker(1).opsAddress().port() + ";");
                System.in.readAllBytes();
            }
        }
    }

    private static void fuzz(int port, int opsPort, int mutatedRounds, int wideRounds) throws Exception {
        try (var other = new KafkaTestClient(port)) {
            KafkaFrameFuzzer.createTopic(other, "other");
            var fuzzer = new KafkaFrameFuzzer(port, SEED);
            for (int round = 1; round <= mutatedRounds; round++) {
                fuzzer.sendMutatedFrames();
                if (round % 50 == 0) {
                    assertServed(other);
                }
            }
            for (int round = 0; round < wideRounds; round++) {
                fuzzer.sendWideFrames(24, round, () -> assertServed(other));
            }
        }
        assertThat(KafkaFrameFuzzer.rejectionMetrics(opsPort))
                .contains("INVALID_FRAME")
                .doesNotContain("INTERNAL_ERROR");
        await().untilAsserted(() -> assertThat(KafkaFrameFuzzer.metrics(opsPort).lines())
                .filteredOn(line -> line.matches("argosy_client_(request|answer)_bytes\\b.*"))
                .hasSize(2)
                .allMatch(line -> line.endsWith(" 0.0")));
    }

    /** Retries like a client, because an overloaded broker may reject a batch or return no records. */
    private static void assertServed(KafkaTestClient client) {
        await().untilAsserted(() -> {
            ProduceResponseData produced = client.call(produce("other", List.of(0), RecordCodec.GZIP), 11);
            var stored =
                    produced.responses().iterator().next().partitionResponses().get(0);
            assertThat(stored.errorCode()).isZero();
            FetchResponseData fetched = client.call(fetch("other", List.of(0), stored.baseOffset()), 12);
            assertThat(fetched.responses().get(0).partitions().get(0).records().sizeInBytes())
                    .isPositive();
        });
    }

    private static ProduceRequestData produce(String topic, List<Integer> partitions, RecordCodec codec) {
        var records = MemoryRecords.readableRecords(
                TestRecordBatch.of("value").codec(codec).bytes());
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(topic)
                        .setPartitionData(partitions.stream()
                                .map(index -> new PartitionProduceData()
                                        .setIndex(index)
                                        .setRecords(records))
                                .toList()));
        return request;
    }

    private static FetchRequestData fetch(String topic, List<Integer> partitions, long offset) {
        return new FetchRequestData()
                .setTopics(List.of(new FetchTopic()
                        .setTopic(topic)
                        .setPartitions(partitions.stream()
                                .map(index -> new FetchPartition()
                                        .setPartition(index)
                                        .setFetchOffset(offset)
                                        .setPartitionMaxBytes(1 << 20))
                                .toList())));
    }
}
