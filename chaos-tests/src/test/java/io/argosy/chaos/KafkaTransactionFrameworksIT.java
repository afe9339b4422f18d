package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kills the leader and the exactly-once applications of Kafka Streams and Flink. */
@LongRun
@Timeout(value = 1, unit = TimeUnit.HOURS)
class KafkaTransactionFrameworksIT {
    private static final int RECORDS = Integer.getInteger("argosy.records", LongRun.RELEASE ? 1_000_000 : 100_000);
    private static final int LEADER_KILLS = Integer.getInteger("argosy.kills", LongRun.RELEASE ? 20 : 4);
    private static final int APPLICATION_KILLS =
            Integer.getInteger("argosy.applicationKills", LongRun.RELEASE ? 10 : 2);

    @AutoClose
    private static TestCluster cluster;

    private static String servers;

    @TempDir
    private Path directory;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(
                "kafka-transaction-frameworks",
                Map.of("ARGOSY_CLIENT_KAFKA_LOCAL_ADMIN", "true", "ARGOSY_RAFT_SEGMENT_SIZE", "4MiB"));
        servers = KafkaTopics.bootstrapServers(cluster);
    }

    @Test
    void streamsCountsEachWordExactlyOnce() throws Exception {
        KafkaTopics.create(servers, "lines", 2);
        KafkaTopics.create(servers, "counts", 2);
        int kills = LEADER_KILLS + APPLICATION_KILLS;
        BackgroundProgram streams = startWordCount(0);
        try (Lines lines = new Lines();
                CommittedRecords counts = new CommittedRecords(servers, "counts")) {
            for (int kill = 1; kill <= kills; kill++) {
                // The first lines of a round show that Streams has recovered. The kill interrupts its work on the
                // others.
                lines.sendUpTo(lines.count + 100);
                awaitExactCounts(streams, counts, lines);
                int before = counts.read().size();
                lines.sendUpTo((int) ((long) RECORDS * kill / kills));
                streams.awaitAsserted(
                        Duration.ofMillis(10), () -> assertThat(counts.read()).hasSizeGreaterThan(before));
                if (kill * APPLICATION_KILLS % kills < APPLICATION_KILLS) {
                    streams.close();
                    streams = startWordCount(kill);
                } else {
                    cluster.killAndRestartLeader();
                }
            }
            // Duplicates of the last round would be counted before this line.
            lines.sendUpTo(lines.count + 100);
            awaitExactCounts(streams, counts, lines);
        } finally {
            streams.close();
        }
    }

    private BackgroundProgram startWordCount(int round) throws IOException {
        ProcessBuilder program = KafkaPrograms.java("frameworks", "frameworks/ExactWordCount.java", "ExactWordCount");
        return new BackgroundProgram("exact-word-count-" + round, program, servers, directory.toString());
    }

    private static void awaitExactCounts(BackgroundProgram streams, CommittedRecords counts, Lines lines) {
        streams.awaitAsserted(() -> {
            Map<String, Integer> newest = new HashMap<>();
            for (ConsumerRecord<String, String> record : counts.read()) {
                int count = Integer.parseInt(record.value());
                assertThat(count).as("the count in %s", record).isGreaterThan(newest.getOrDefault(record.key(), 0));
                newest.put(record.key(), count);
            }
            assertThat(newest).isEqualTo(lines.wordCounts);
        });
    }

    /** Sends lines of two words, and counts the words. */
    private static final class Lines implements AutoCloseable {
        private final KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer());
        private final Map<String, Integer> wordCounts = new HashMap<>();
        private int count;

        void sendUpTo(int total) {
            for (; count < total; count++) {
                String first = "a" + count % 97;
                String second = "b" + count % 7;
                var unused = producer.send(new ProducerRecord<>("lines", count % 2, null, first + " " + second));
                wordCounts.merge(first, 1, Integer::sum);
                wordCounts.merge(second, 1, Integer::sum);
            }
        }

        @Override
        public void close() {
            producer.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"INCREMENTING", "POOLING"})
    void flinkCommitsThePreparedTransactionOfACheckpointAfterACrash(String naming) throws Exception {
        int limit = 2000 * (APPLICATION_KILLS + 1);
        KafkaTopics.create(servers, naming, 1);
        try (CommittedRecords committed = new CommittedRecords(servers, naming)) {
            for (int kill = 1; kill <= APPLICATION_KILLS; kill++) {
                int prepared = Integer.parseInt(runFlink(naming, limit, kill, "crashed before"));
                assertThat(KafkaTopics.readAll(servers, naming)).hasSize(prepared);
                assertThat(committed.read()).hasSizeLessThan(prepared);
                if (kill % 2 == 0) {
                    cluster.killAndRestartLeader();
                }
            }
            assertThat(runFlink(naming, limit, 0, "finished at")).isEqualTo(Integer.toString(limit));

            assertThat(committed.read())
                    .map(record -> Integer.valueOf(record.value()))
                    .isEqualTo(IntStream.range(0, limit).boxed().toList());
        }
    }

    /** Returns the number that the job reports at its end. Kill 0 lets it finish. */
    private String runFlink(String naming, int limit, int kill, String label) throws IOException {
        try (var flink = new BackgroundProgram(
                "flink-" + naming + "-" + kill,
                KafkaPrograms.java("flink", "flink/Numbers.java", "Numbers"),
                servers,
                naming,
                Integer.toString(limit),
                directory.toString(),
                Boolean.toString(kill > 0))) {
            flink.awaitEnd();
            assertThat(flink.reported(label)).as("%s; see %s", label, flink).hasSize(1);
            return flink.reported(label).get(0);
        }
    }
}
