package io.argosy.chaos;

import static io.argosy.chaos.SharedProcessCluster.MACHINES;
import static io.argosy.chaos.SharedProcessCluster.patiently;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.LongRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real processes that each run all replicas of a machine. */
@LongRun
@Timeout(900)
class SharedProcessIT {

    private static final int FLOODING_PRODUCERS = 6;
    private static final String LARGE_VALUE = "x".repeat(500_000);

    @TempDir
    Path directory;

    @Test
    void nineProcessesOfLevel22ChangeOverUnderLoad() throws Exception {
        Path release = Release.LEVEL_22.unpack();
        try (var cluster = new SharedProcessCluster(directory, 3, "raft.maxBytes: 256MiB")) {
            for (String machine : MACHINES) {
                cluster.startEachReplica(machine, release);
            }
            cluster.awaitHealthy();
            try (var load = new NumberedSends(cluster, cluster.brokerGroups, Duration.ofMinutes(2))) {
                for (String machine : MACHINES) {
                    load.awaitProgress();
                    cluster.cli.runCli("raft", "drain", "--machine=" + machine);
                    cluster.stop(machine);
                    cluster.start(machine);
                    cluster.awaitHealthy();
                }
                cluster.kill(MACHINES.get(1));
                load.awaitProgress();
                cluster.start(MACHINES.get(1));
                cluster.awaitHealthy();
                cluster.replica("restart", "g2");
                load.awaitProgress();
                load.assertEachWasStoredOnce();
            }
        } finally {
            Files.delete(release);
        }
    }

    /** Ten times 153 MiB leave 512 MiB of 2 GiB for the name server and the system. */
    @Test
    void tenBrokerGroupsFitIntoTwoGibibytesAndSurviveAFloodAndAFullShare() throws Exception {
        try (var cluster =
                new SharedProcessCluster(directory, 10, "memory.replicaBytes: 153MiB", "raft.maxBytes: 128MiB")) {
            for (String machine : MACHINES) {
                cluster.start(machine);
            }
            cluster.awaitHealthy();
            createTopic(cluster, "flood", "g1", "--when-full=delete-oldest");
            createTopic(cluster, "kept", "g2", "--when-full=refuse");

            try (var load = new NumberedSends(cluster, cluster.brokerGroups.subList(2, 10), Duration.ofSeconds(15))) {
                load.awaitProgress();
                try (var flood = new Flood(cluster.addresses("g1"), "flood");
                        var filling = new Flood(cluster.addresses("g2"), "kept")) {
                    // The flood must exceed the replica's storage, so that it runs against retention and flow control.
                    patiently()
                            .untilAtomic(
                                    flood.storedBytes,
                                    bytes -> assertThat(bytes).isGreaterThan(192 << 20));
                    patiently()
                            .untilAsserted(() -> assertThat(cluster.cli
                                            .cliResult("cluster", "status")
                                            .output())
                                    .contains("kept"));
                    load.awaitProgress();
                    assertThat(filling.storedBytes.get()).isLessThan(128 << 20);
                }
                load.assertEachWasStoredOnce();
            }

            assertThat(cluster.replica("list")).doesNotContain("failed");
            for (String machine : MACHINES) {
                System.out.println(machine + ": " + cluster.peakResidentMebibytes(machine) + " MiB at most");
                assertThat(cluster.peakResidentMebibytes(machine)).isLessThan(2048);
            }
        }
    }

    private static void createTopic(SharedProcessCluster cluster, String name, String group, String... options) {
        List<String> command =
                new ArrayList<>(List.of("topic", "create", name, "--queues=1", "--broker-group=" + group));
        command.addAll(List.of(options));
        cluster.cli.runCli(command.toArray(String[]::new));
    }

    private static KafkaProducer<String, String> newProducer(String servers, Duration deliveryTimeout) {
        Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", servers, "linger.ms", 0));
        settings.put("delivery.timeout.ms", (int) deliveryTimeout.toMillis());
        settings.put("request.timeout.ms", (int) Math.min(30_000, deliveryTimeout.toMillis()));
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    /** Sends numbers to one partition in each of some broker groups. A send fails if it takes longer than the timeout. */
    private static final class NumberedSends implements AutoCloseable {

        private final String servers;
        private final List<String> topics;
        private final KafkaProducer<String, String> producer;
        private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        private final List<List<Future<RecordMetadata>>> rounds = new CopyOnWriteArrayList<>();
        private final Future<?> sender;

        NumberedSends(SharedProcessCluster cluster, List<String> groups, Duration timeout) {
            servers = cluster.addresses(groups.get(0));
            topics = groups.stream().map(group -> "numbers-" + group).toList();
            groups.forEach(group -> createTopic(cluster, "numbers-" + group, group));
            producer = newProducer(servers, timeout);
            sender = timer.scheduleWithFixedDelay(this::sendRound, 0, 50, MILLISECONDS);
        }

        private void sendRound() {
            String number = Integer.toString(rounds.size());
            rounds.add(topics.stream()
                    .map(topic -> producer.send(new ProducerRecord<>(topic, number)))
                    .toList());
        }

        void awaitProgress() throws Exception {
            int awaited = rounds.size() + 20;
            patiently().until(() -> rounds.size() > awaited || sender.isDone());
            assertThat(sender).isNotDone();
            for (Future<RecordMetadata> send : rounds.get(awaited)) {
                send.get();
            }
        }

        void assertEachWasStoredOnce() throws Exception {
            timer.shutdown();
            patiently().until(timer::isTerminated);
            for (List<Future<RecordMetadata>> round : rounds) {
                for (Future<RecordMetadata> send : round) {
                    send.get();
                }
            }
            List<String> sent = IntStream.range(0, rounds.size())
                    .mapToObj(Integer::toString)
                    .toList();
            for (String topic : topics) {
                assertThat(KafkaTopics.readAll(servers, topic))
                        .map(ConsumerRecord::value)
                        .as(topic)
                        .isEqualTo(sent);
            }
            producer.metrics().forEach((name, metric) -> {
                if (name.group().equals("producer-metrics") && name.name().equals("request-latency-max")) {
                    System.out.println(
                            sent.size() + " rounds; longest recent request: " + metric.metricValue() + " ms");
                }
            });
        }

        @Override
        public void close() {
            timer.shutdownNow();
            producer.close(Duration.ZERO);
        }
    }

    /** Sends large records from several producers, as fast as they are accepted. */
    private static final class Flood implements AutoCloseable {

        /** Follows the offsets, because many sends of an overloaded producer time out although they are stored. */
        final AtomicLong storedBytes = new AtomicLong();

        private final AtomicBoolean stopped = new AtomicBoolean();
        private final ExecutorService threads = Executors.newCachedThreadPool();

        Flood(String servers, String topic) {
            for (int i = 0; i < FLOODING_PRODUCERS; i++) {
                threads.execute(() -> sendUntilStopped(servers, topic));
            }
        }

        private void sendUntilStopped(String servers, String topic) {
            KafkaProducer<String, String> producer = newProducer(servers, Duration.ofSeconds(10));
            try {
                while (!stopped.get()) {
                    var _ = producer.send(new ProducerRecord<>(topic, LARGE_VALUE), (stored, failure) -> {
                        if (failure == null) {
                            storedBytes.accumulateAndGet((stored.offset() + 1) * LARGE_VALUE.length(), Math::max);
                        }
                    });
                }
            } finally {
                producer.close(Duration.ZERO);
            }
        }

        @Override
        public void close() {
            stopped.set(true);
            threads.shutdown();
            patiently().until(threads::isTerminated);
        }
    }
}
