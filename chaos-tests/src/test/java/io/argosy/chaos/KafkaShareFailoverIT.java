package io.argosy.chaos;

import static java.lang.Integer.parseInt;
import static java.lang.Long.parseLong;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.embedded.topology.Topology;
import io.argosy.wire.testing.Background;
import io.argosy.wire.testing.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills leaders {@code -Dargosy.kills} times under share consumers of two client versions. The coordinator's broker group
 * and the other one take turns.
 *
 * <p>A workload is a program whose arguments are the bootstrap servers and a topic, which is also its share group. It has
 * a consumer in each acquire mode. An idempotent producer sends 0, 1, 2 and so on to each partition until a byte of input
 * arrives, so every value must equal its offset. Any line of output but these is a failure:
 *
 * <pre>
 * stored|received|accepted PARTITION OFFSET VALUE MILLISECONDS
 * stopped
 * </pre>
 */
@LongRun
class KafkaShareFailoverIT {
    private static final int PARTITIONS = 2;
    private static final Duration PAUSE_LIMIT = Duration.ofSeconds(5);
    private static final String SOURCE = "java/ShareFailover.java";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void leaderKillsCauseNoLossNoReturnOfAnAcceptedRecordAndNoLongPause() throws Exception {
        ProcessBuilder pinnedProgram = KafkaPrograms.javaOfBroker(SOURCE, "ShareFailover");
        ProcessBuilder newestProgram = KafkaPrograms.java(KafkaPrograms.NEWEST_JAVA_CLIENT, SOURCE, "ShareFailover");
        try (var cluster = new KafkaBrokerGroups(Topology.ofReplicas(3, 3), directory, KafkaFailoverIT.SETTINGS)) {
            cluster.start();
            ProcessRunner runner = cluster.runner;
            String servers = runner.kafkaBootstrapServers();
            try (var pinned = new Workload("java-" + ApacheKafka.VERSION, pinnedProgram, servers);
                    var newest = new Workload(KafkaPrograms.NEWEST_JAVA_CLIENT, newestProgram, servers)) {
                List<Workload> workloads = List.of(pinned, newest);
                workloads.forEach(Workload::awaitNewRecords);
                workloads.forEach(Workload::forgetStart);
                for (int kill = 0; kill < KafkaFailoverIT.KILLS; kill++) {
                    String group = runner.topology().groupNames().get(kill % 2);
                    int leader = runner.leader(group);
                    runner.kill(group, leader);
                    workloads.forEach(Workload::awaitNewRecords);
                    runner.start(group, leader);
                    runner.awaitReady();
                    workloads.forEach(Workload::awaitNewRecords);
                    System.out.printf(
                            "kill %d, replica %d of %s: %s; %s%n",
                            kill + 1, leader, group, pinned.endRound(), newest.endRound());
                }
                for (Workload workload : workloads) {
                    workload.finish();
                }
                workloads.forEach(Workload::assertShortPauses);
            }
        }
    }

    /** The offsets of one partition. */
    private static final class Partition {
        final BitSet received = new BitSet();
        final BitSet accepted = new BitSet();
        int storedCount;
        int redeliveries;
        long lastReceiptMillis;
    }

    private static final class Workload implements AutoCloseable {
        /** Leaves room for the records that were in flight at the kill. */
        private static final int NEW_RECORDS = 100;

        private final String topic;
        private final String servers;
        private final Process process;
        private final CompletableFuture<Void> outputReader;
        private final List<Partition> partitions =
                Stream.generate(Partition::new).limit(PARTITIONS).toList();
        private final List<Long> pausesMillis = new ArrayList<>();
        private long longestPauseMillis;
        private boolean isStopped;

        Workload(String topic, ProcessBuilder program, String servers)
                throws IOException, ExecutionException, InterruptedException {
            this.topic = topic;
            this.servers = servers;
            KafkaTopics.create(servers, topic, PARTITIONS);
            assertThat(Set.copyOf(KafkaTopics.leaderPorts(servers, topic))).hasSize(PARTITIONS);
            try (Admin admin = newAdmin()) {
                var start = new AlterConfigOp(
                        new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
                admin.incrementalAlterConfigs(
                                Map.of(new ConfigResource(ConfigResource.Type.GROUP, topic), List.of(start)))
                        .all()
                        .get();
            }
            program.command().addAll(List.of(servers, topic));
            process = program.redirectError(KafkaPrograms.logDirectory("kafka-share-failover-clients")
                            .resolve(topic + ".err")
                            .toFile())
                    .start();
            outputReader = CompletableFuture.runAsync(
                    () -> process.inputReader().lines().forEach(this::check), Background.THREADS);
        }

        private Admin newAdmin() {
            return Admin.create(Map.of("bootstrap.servers", servers));
        }

        private synchronized void check(String line) {
            if (line.equals("stopped")) {
                isStopped = true;
                return;
            }
            assertThat(line).matches("(stored|received|accepted) \\d+ (\\d+) \\2 -?\\d+");
            String[] words = line.split(" ", -1);
            Partition partition = partitions.get(parseInt(words[1]));
            int offset = parseInt(words[2]);
            if (words[0].equals("stored")) {
                assertThat(offset).as(line).isEqualTo(partition.storedCount++);
                return;
            }
            assertThat(partition.accepted.get(offset))
                    .as("'%s' is about a record that was already accepted", line)
                    .isFalse();
            if (words[0].equals("accepted")) {
                partition.accepted.set(offset);
                return;
            }
            partition.redeliveries += partition.received.get(offset) ? 1 : 0;
            partition.received.set(offset);
            long millis = parseLong(words[4]);
            longestPauseMillis = Math.max(longestPauseMillis, millis - partition.lastReceiptMillis);
            partition.lastReceiptMillis = millis;
        }

        void awaitNewRecords() {
            int wanted = highestStoredCount() + NEW_RECORDS;
            awaitOutput(
                    "accepted records",
                    () -> partitions.stream().allMatch(partition -> partition.accepted.length() >= wanted));
        }

        private synchronized int highestStoredCount() {
            return partitions.stream()
                    .mapToInt(partition -> partition.storedCount)
                    .max()
                    .orElseThrow();
        }

        private void awaitOutput(String subject, BooleanSupplier condition) {
            await(subject + " of " + topic).pollDelay(Duration.ZERO).until(() -> {
                synchronized (this) {
                    return outputReader.isDone() || condition.getAsBoolean();
                }
            });
            assertThat(outputReader).as("the check of the workload %s", topic).isNotDone();
        }

        synchronized void forgetStart() {
            longestPauseMillis = 0;
        }

        synchronized String endRound() {
            pausesMillis.add(longestPauseMillis);
            String text = topic + " paused for " + longestPauseMillis + " ms";
            longestPauseMillis = 0;
            return text;
        }

        /** A failed acknowledgement may have taken effect, so only the broker knows that no record is left. */
        void finish() throws IOException {
            process.getOutputStream().write(0);
            process.getOutputStream().flush();
            awaitOutput("the last send", () -> isStopped);
            long count = highestStoredCount();
            try (Admin admin = newAdmin()) {
                await().untilAsserted(() -> assertThat(
                                admin.listShareGroupOffsets(Map.of(topic, new ListShareGroupOffsetsSpec()))
                                        .partitionsToOffsetInfo(topic)
                                        .get()
                                        .values())
                        .hasSize(PARTITIONS)
                        .allSatisfy(offsets -> assertThat(offsets.startOffset()).isEqualTo(count)));
            }
            awaitOutput(
                    "all records",
                    () -> partitions.stream().allMatch(partition -> partition.received.nextClearBit(0) == count));
            printSummary(count * PARTITIONS);
        }

        private synchronized void printSummary(long records) {
            List<Long> sorted = pausesMillis.stream().sorted().toList();
            System.out.printf(
                    "%s, %d kills, %d records, %d redeliveries. Pauses: median %d ms, maximum %d ms.%n",
                    topic,
                    sorted.size(),
                    records,
                    partitions.stream()
                            .mapToInt(partition -> partition.redeliveries)
                            .sum(),
                    sorted.get(sorted.size() / 2),
                    Collections.max(sorted));
        }

        synchronized void assertShortPauses() {
            assertThat(pausesMillis)
                    .as("the longest pause of a partition of %s after each kill", topic)
                    .allMatch(millis -> millis <= PAUSE_LIMIT.toMillis());
        }

        @Override
        public void close() {
            process.destroyForcibly().onExit().join();
        }
    }
}
