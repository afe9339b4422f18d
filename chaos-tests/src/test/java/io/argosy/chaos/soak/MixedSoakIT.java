package io.argosy.chaos.soak;

import static io.argosy.chaos.SharedProcessCluster.MACHINES;
import static io.argosy.chaos.soak.KafkaSoakClients.POLL_TIMEOUT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.argosy.chaos.PollingWaiter;
import io.argosy.chaos.SharedProcessCluster;
import io.argosy.chaos.soak.MachineUsage.Resource;
import io.argosy.wire.testing.LongRun;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.LongConsumer;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three broker groups on three machines with all client families, a share group, offloading and a backup, while topics, consumer
 * groups and clients come and go. No resource of a machine may grow between the first and the last third after the warm-up.
 */
@LongRun
class MixedSoakIT {

    private static final int MINUTES = Integer.getInteger("argosy.soakMinutes", 6);

    /** Exceeds the retention and the backup window, after which the stored data stops growing. */
    private static final int WARM_UP_MINUTES = 5;

    private static final int CONCURRENT_APPLICATIONS = 4;
    private static final int SAMPLES = 30;
    private static final String KAFKA_TOPIC = "kafka";
    private static final int PARTITIONS = 6;
    private static final int MESSAGES_PER_SECOND = 600;

    @TempDir
    private Path directory;

    private final Path results = Path.of(System.getProperty("argosy.work"), "mixed-soak");
    private final Map<String, List<Map<Resource, Double>>> samplesByMachine = new LinkedHashMap<>();
    private final AtomicInteger applicationCount = new AtomicInteger();

    /** A sample pauses a broker, and commands do not retry as clients do. Each command holds the read lock. */
    private final ReadWriteLock samplingLock = new ReentrantReadWriteLock(/* fair= */ true);

    private volatile boolean isEnding;

    @Test
    @Timeout(value = 25, unit = TimeUnit.HOURS)
    void resourcesStayLevelWhileApplicationsComeAndGo() throws Exception {
        Files.createDirectories(results);
        Files.createDirectories(directory.resolve("logs"));
        Path backup = Files.createDirectory(directory.resolve("backup"));
        try (var cluster = new SharedProcessCluster(
                directory,
                3,
                // Exceeds the pause of a heap sample, which takes seconds on a saturated machine.
                "raft.electionMin: 10s",
                "raft.electionMax: 20s",
                "raft.maxBytes: 128MiB",
                "topic.retention: 3m",
                "backup.url: file:" + backup,
                "backup.checkpointInterval: 1m")) {
            for (String machine : MACHINES) {
                cluster.start(machine);
            }
            cluster.awaitHealthy();
            cluster.cli.runCli("backup", "enable", "--window=1m");
            await().atMost(Duration.ofMinutes(2))
                    .ignoreExceptionsInstanceOf(IllegalStateException.class)
                    .untilAsserted(() -> cluster.cli.runCli("backup", "offload", "on", "--local-log=16MiB", "--yes"));
            var kafka = new KafkaSoakClients(cluster.addresses("g1"));
            SoakClients clients = new SoakClients(cluster.cli);
            try {
                clients.startRemotingClients(Path.of(System.getProperty("argosy.home")));
                clients.startArgosyClients();
                clients.startGrpcClients();
                cluster.cli.runCli("topic", "create", KAFKA_TOPIC, "--queues=" + PARTITIONS, "--groups=3");
                cluster.cli.runCli("group", "create", "shared", "--from=earliest");
                startKafkaClients(clients, kafka);
                try (ExecutorService threads = Executors.newFixedThreadPool(CONCURRENT_APPLICATIONS)) {
                    List<Future<?>> lanes = new ArrayList<>();
                    for (int i = 0; i < CONCURRENT_APPLICATIONS; i++) {
                        lanes.add(threads.submit(() -> runApplications(
                                new ShortLivedApplications(cluster.cli, samplingLock.readLock(), kafka, KAFKA_TOPIC))));
                    }
                    try {
                        takeSamples(cluster, clients, () -> lanes.stream().anyMatch(Future::isDone));
                    } finally {
                        isEnding = true;
                    }
                    for (Future<?> lane : lanes) {
                        lane.get();
                    }
                }
                assertThat(clients.finish()).isEmpty();
                clients.trackers().forEach(System.out::println);
            } finally {
                clients.close();
            }
            JsonNode status = cluster.cli.cliJson("backup", "status");
            System.out.println(status);
            assertThat(status.findValues("offloadedBytes")).hasSize(3).allMatch(bytes -> bytes.asLong() > 0);
            cluster.awaitHealthy();
        }
        assertThat(growingResources()).isEmpty();
    }

    private static void startKafkaClients(SoakClients clients, KafkaSoakClients kafka) {
        MessageTracker tracker = clients.track(KAFKA_TOPIC, PARTITIONS);
        for (GroupProtocol protocol : GroupProtocol.values()) {
            String group = protocol.name.toLowerCase(Locale.ROOT);
            LongConsumer consumed = tracker.addConsumerGroup(group, true);
            var consumer = kafka.consumer(group, KAFKA_TOPIC, protocol);
            clients.consumeRepeatedly(
                    tracker,
                    consumer,
                    () -> consumer.poll(POLL_TIMEOUT)
                            .forEach(each -> consumed.accept(clients.messageNumberOf(ByteBuffer.wrap(each.value())))));
        }
        LongConsumer shared = tracker.addConsumerGroup("shared", false);
        for (int i = 0; i < 2; i++) {
            var consumer = kafka.shareConsumer("shared", KAFKA_TOPIC);
            clients.consumeRepeatedly(
                    tracker,
                    consumer,
                    () -> consumer.poll(POLL_TIMEOUT)
                            .forEach(each -> shared.accept(clients.messageNumberOf(ByteBuffer.wrap(each.value())))));
        }
        var producer = kafka.producer(Map.of("linger.ms", 100));
        long startNanos = System.nanoTime();
        clients.sendRepeatedly(tracker, producer, () -> {
            long number = tracker.beginSend();
            long dueNanos = startNanos + TimeUnit.SECONDS.toNanos(number) / MESSAGES_PER_SECOND;
            while (System.nanoTime() - dueNanos < 0) {
                PollingWaiter.pause(10);
            }
            var record = new ProducerRecord<byte[], byte[]>(
                    KAFKA_TOPIC, (int) (number % PARTITIONS), null, clients.body(number));
            var _ = producer.send(record, (stored, failure) -> {
                if (failure == null) {
                    tracker.onSendAcked(number, stored.offset());
                } else {
                    tracker.onSendFailed(number, failure);
                }
            });
        });
    }

    private boolean runApplications(ShortLivedApplications applications) throws Exception {
        while (!isEnding) {
            applications.run(applicationCount.getAndIncrement());
        }
        return true;
    }

    private void takeSamples(SharedProcessCluster cluster, SoakClients clients, Callable<Boolean> hasFailed)
            throws Exception {
        Map<String, MachineUsage> machines = new LinkedHashMap<>();
        for (String machine : MACHINES) {
            List<Path> stateDirectories = cluster.brokerGroups.stream()
                    .map(group -> cluster.dataDirectory(machine, group).resolve("state"))
                    .toList();
            machines.put(machine, new MachineUsage(cluster.process(machine), stateDirectories));
        }
        long warmNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(WARM_UP_MINUTES);
        for (int sample = 0; sample <= SAMPLES; sample++) {
            long dueNanos = warmNanos + TimeUnit.MINUTES.toNanos(MINUTES) * sample / SAMPLES;
            if (PollingWaiter.waitUntil(Duration.ofNanos(dueNanos - System.nanoTime()), hasFailed)) {
                return;
            }
            samplingLock.writeLock().lock();
            try {
                takeSample(sample, machines, clients);
            } finally {
                samplingLock.writeLock().unlock();
            }
        }
    }

    private void takeSample(int sample, Map<String, MachineUsage> machines, SoakClients clients) throws Exception {
        long messageCount = clients.trackers().stream()
                .flatMap(tracker -> tracker.completedMessageCounts().values().stream())
                .mapToLong(Long::longValue)
                .sum();
        for (var machine : machines.entrySet()) {
            var usage = machine.getValue()
                    .sample(messageCount, results.resolve("heap-" + machine.getKey() + "-" + sample + ".txt"));
            System.out.println(machine.getKey() + " after " + applicationCount + " applications: " + usage);
            // The first sample has the CPU time of the warm-up.
            if (sample > 0) {
                samplesByMachine
                        .computeIfAbsent(machine.getKey(), _ -> new ArrayList<>())
                        .add(usage);
            }
        }
    }

    private List<String> growingResources() {
        List<String> growing = new ArrayList<>();
        samplesByMachine.forEach((machine, samples) -> {
            for (Resource resource : Resource.values()) {
                double first = typicalValue(samples.subList(0, SAMPLES / 3), resource);
                double last = typicalValue(samples.subList(SAMPLES - SAMPLES / 3, SAMPLES), resource);
                String comparison =
                        String.format(Locale.ROOT, "%s, %s: from %.1f to %.1f", machine, resource, first, last);
                System.out.println(comparison);
                if (last > resource.limitAfter(first)) {
                    growing.add(comparison);
                }
            }
        });
        return growing;
    }

    /** CPU time is averaged, because short intervals alternate between high and low values, between which a median jumps. */
    private static double typicalValue(List<Map<Resource, Double>> samples, Resource resource) {
        double[] values = samples.stream()
                .mapToDouble(sample -> requireNonNull(sample.get(resource)))
                .sorted()
                .toArray();
        if (resource == Resource.CPU_MICROS_PER_MESSAGE) {
            return Arrays.stream(values).average().orElseThrow();
        }
        return values[values.length / 2];
    }
}
