package io.argosy.chaos;

import io.argosy.client.ArgosyClient;
import io.argosy.client.Message;
import io.argosy.client.Producer;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Fills the log, replaces every replica under a steady load, and counts failed and lost sends. */
@Command(name = "catchup", mixinStandardHelpOptions = true)
public final class Catchup implements Callable<Integer> {

    private static final int REPLICAS = 3;
    private static final String FILL_TOPIC = "fill";
    private static final String LOAD_TOPIC = "load";
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(5);
    private static final Duration SETTLE_TIME = Duration.ofSeconds(2);

    /** The fraction of the log's maximum size at which retention starts to delete the oldest segments. */
    private static final double TRIM_THRESHOLD = 0.75;

    private static final int SEGMENT_MIB_MAX = 256;

    /**
     * The number of oldest retained messages that the check for lost messages skips. Messages are not stored exactly in
     * send order. Retention may therefore have deleted a few messages that were sent slightly after the oldest retained
     * message.
     */
    private static final int UNCHECKED_OLDEST_MESSAGES = 1000;

    private final PrintStream out = System.out;

    @Mixin
    private TestClusterOptions clusterOptions = new TestClusterOptions();

    @Option(names = "--mib", defaultValue = "5120", description = "Size of the log in MiB")
    private int logMib;

    @Option(
            names = "--body",
            defaultValue = "4096",
            description = "Body size in bytes of the messages that fill the log")
    private int bodyBytes;

    @Option(names = "--rate", defaultValue = "200", description = "Messages per second of the steady load")
    private int rate;

    @Option(
            names = "--trimmed",
            description = "Fill the log until it is trimmed, so that a new replica needs a snapshot")
    private boolean fillUntilTrimmed;

    private final AckTimestampRecorder acknowledgements = new AckTimestampRecorder();
    private final Set<Integer> ackedMessageNumbers = new ConcurrentSkipListSet<>();
    private final Set<String> failures = new ConcurrentSkipListSet<>();
    private final AtomicInteger failedSends = new AtomicInteger();
    private int sentCount;
    private long startedNanos;

    public static void main(String[] args) {
        System.exit(new CommandLine(new Catchup()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        Map<String, String> settings = new HashMap<>(Map.of("ARGOSY_TOPIC_QUEUES", "1"));
        if (fillUntilTrimmed) {
            settings.put("ARGOSY_RAFT_MAX_BYTES", (int) (logMib / TRIM_THRESHOLD) + "MiB");
            // Retention deletes only whole segments, so large segments would let the log fill up first.
            settings.put("ARGOSY_RAFT_SEGMENT_SIZE", Math.max(1, Math.min(SEGMENT_MIB_MAX, logMib / 32)) + "MiB");
        }
        try (ProcessCluster cluster = clusterOptions.cluster(settings)) {
            cluster.start();
            startedNanos = System.nanoTime();
            try (ArgosyClient client = ArgosyClient.builder()
                            .endpoints(cluster.endpoints())
                            .build();
                    Producer producer = client.producer().build()) {
                fillLog(cluster, producer);
                ScheduledExecutorService pace = Executors.newSingleThreadScheduledExecutor();
                try {
                    var _ = pace.scheduleAtFixedRate(
                            () -> send(producer), 0, TimeUnit.SECONDS.toNanos(1) / rate, TimeUnit.NANOSECONDS);
                    replaceReplicas(cluster);
                } finally {
                    pace.shutdown();
                    pace.awaitTermination(10, TimeUnit.SECONDS);
                    producer.flush();
                }
            }
            return verifyAndPrintResult(cluster) ? 0 : 1;
        }
    }

    private void fillLog(ProcessCluster cluster, Producer producer) throws Exception {
        byte[] body = "x".repeat(bodyBytes).getBytes(StandardCharsets.UTF_8);
        int leader = cluster.leader().orElseThrow();
        long wantedBytes = (long) logMib << 20;
        long bytes = 0;
        long saidNanos = System.nanoTime();
        List<CompletableFuture<?>> inFlight = new ArrayList<>();
        while (bytes < wantedBytes
                || (fillUntilTrimmed && !cluster.readLog(leader).contains("trimmed the log"))) {
            for (int i = 0; i < 256; i++) {
                inFlight.add(producer.sendAsync(Message.of(FILL_TOPIC, body)));
                bytes += bodyBytes;
            }
            CompletableFuture.allOf(inFlight.toArray(CompletableFuture[]::new)).join();
            inFlight.clear();
            long now = System.nanoTime();
            if (now - saidNanos > REPORT_INTERVAL.toNanos()) {
                saidNanos = now;
                print("filled %,d of %,d MiB", bytes >> 20, logMib);
            }
        }
        print("filled %,d MiB", bytes >> 20);
    }

    private void send(Producer producer) {
        int number = sentCount++;
        var _ = producer.sendAsync(
                        Message.of(LOAD_TOPIC, Integer.toString(number).getBytes(StandardCharsets.UTF_8)))
                .whenComplete((receipt, failure) -> {
                    if (failure == null) {
                        acknowledgements.record(System.nanoTime());
                        ackedMessageNumbers.add(number);
                    } else {
                        failedSends.incrementAndGet();
                        failures.add(String.valueOf(failure.getMessage()));
                    }
                });
    }

    private void replaceReplicas(ProcessCluster cluster) throws Exception {
        runStep(cluster, "load without faults", () -> PollingWaiter.pause(SETTLE_TIME.toMillis()));
        int wiped = cluster.leader().orElseThrow() % REPLICAS + 1;
        runStep(cluster, "replica " + wiped + " is killed, wiped and restarted as a non-member", () -> {
            cluster.kill(wiped);
            cluster.wipeData(wiped);
            cluster.restart(wiped);
            if (!cluster.readLog(wiped).contains("store is empty and belongs to no group")) {
                throw new IllegalStateException("replica " + wiped + " does not report that it is not a member");
            }
        });
        runStep(cluster, "replica 4 replaces it", () -> cluster.replaceReplica(wiped, 4));
        runStep(cluster, "it becomes the leader, which requires a complete log", () -> transferLeadership(cluster, 4));
        runStep(cluster, "replica 5 is added", () -> cluster.addReplica(5));
        runStep(cluster, "replica 6 is added", () -> cluster.addReplica(6));
        int leader = wiped % REPLICAS + 1;
        runStep(cluster, "replica " + leader + " is the leader again", () -> transferLeadership(cluster, leader));
        runStep(cluster, "the leader, replica " + leader + ", is removed", () -> removeReplica(cluster, leader));
        int last = leader % REPLICAS + 1;
        runStep(
                cluster,
                "replica " + last + " is removed, the last of the three original replicas",
                () -> removeReplica(cluster, last));
    }

    private static void transferLeadership(ProcessCluster cluster, int to) {
        if (cluster.leader().orElse(0) != to) {
            cluster.runCli("raft", "transfer", "--to", Integer.toString(to));
        }
    }

    /** Removes a replica and deletes its data directory, which is as large as the log. */
    private static void removeReplica(ProcessCluster cluster, int replica) {
        cluster.removeReplica(replica);
        RunDirectoryCleaner.delete(cluster.replicaDirectory(replica));
    }

    /**
     * Runs one step of the test and prints the replicas' catch-up progress meanwhile. Afterwards, prints the longest
     * pause in acknowledged sends and the number of failed sends.
     */
    private void runStep(ProcessCluster cluster, String what, Runnable step) throws Exception {
        print("%s", what);
        long startNanos = System.nanoTime();
        CompletableFuture<Void> running = CompletableFuture.runAsync(step);
        while (true) {
            try {
                running.get(REPORT_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
                break;
            } catch (TimeoutException e) {
                cluster.cliResult("cluster", "status")
                        .output()
                        .lines()
                        .filter(line -> line.startsWith("!!"))
                        .forEach(line -> print("    %s", line));
            }
        }
        long doneNanos = System.nanoTime();
        TimeUnit.NANOSECONDS.sleep(SETTLE_TIME.toNanos());
        print(
                "    took %,.1f s; longest write gap %,d ms; %,d sends failed so far",
                (doneNanos - startNanos) / 1e9,
                acknowledgements.longestGapNanos(startNanos, System.nanoTime()) / 1_000_000,
                failedSends.get());
    }

    private boolean verifyAndPrintResult(ProcessCluster cluster) {
        TreeSet<Integer> stored = new TreeSet<>();
        try (var reader =
                new RawGrpcClient(cluster.replicaAddress(cluster.leader().orElseThrow()), "catchup-reader")) {
            reader.readBodies(LOAD_TOPIC, 0).forEach(body -> stored.add(Integer.valueOf(body)));
        }
        int from = stored.isEmpty() ? 0 : stored.first();
        // Messages that retention deleted during the test do not count as lost.
        int judgedFrom = from == 0 ? 0 : from + UNCHECKED_OLDEST_MESSAGES;
        long lost = ackedMessageNumbers.stream()
                .filter(number -> number >= judgedFrom && !stored.contains(number))
                .count();
        print(
                "sent %,d, acknowledged %,d, failed %,d, lost %,d of those from %,d on",
                sentCount, ackedMessageNumbers.size(), failedSends.get(), lost, judgedFrom);
        failures.forEach(failure -> print("    failed: %s", failure));
        return failedSends.get() == 0 && lost == 0 && !ackedMessageNumbers.isEmpty();
    }

    @SuppressWarnings("AnnotateFormatMethod")
    private void print(String format, Object... arguments) {
        out.printf(
                Locale.ROOT,
                "%7.1f s  %s%n",
                (System.nanoTime() - startedNanos) / 1e9,
                String.format(Locale.ROOT, format, arguments));
    }
}
