package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.BackupBenchmark.print;
import static io.argosy.benchmarks.harness.NumberedTopic.ALL_QUEUES;
import static io.argosy.benchmarks.harness.NumberedTopic.QUEUES;

import io.argosy.benchmarks.DeadlineSleeper;
import io.argosy.benchmarks.MedianAndRange;
import io.argosy.benchmarks.ProcStatReader;
import io.argosy.chaos.ProcessCluster;
import io.argosy.client.ArgosyClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Measures reads of offloaded messages from a slow store: replays in comparison with a broker that has the same messages on its disk,
 * many readers at once, and tail reads during an outage. benchmarks/README.md describes the method.
 *
 * @param dataSizeFactor the factor by which the replayed bytes and the durations are multiplied
 */
record OffloadedReadBenchmark(BackupBenchmarkCluster.Setup setup, double dataSizeFactor) {

    private static final Duration STORE_LATENCY = Duration.ofMillis(50);
    private static final int LIMIT_MEBIBYTES = 512;

    /** Several times the cache, so that a replay finds almost none of its files there. */
    private static final long REPLAY_BYTES = 2L << 30;

    /** These bytes follow the replayed ones, and push them out of the local log. */
    private static final long TRAILING_BYTES = (LIMIT_MEBIBYTES / 2L) << 20;

    private static final int READERS = 64;
    private static final long REPLAY_BUFFER_BYTES = 64 << 20;
    private static final long READER_BUFFER_BYTES = 2 << 20;
    private static final double SAMPLE_SECONDS = 0.25;
    private static final String DOWNLOADED_BYTES = "argosy_offload_downloaded_bytes_total";

    private enum Order {
        TOGETHER("all queues together", List.of(ALL_QUEUES)),
        IN_SEQUENCE("one queue at a time", ALL_QUEUES.stream().map(List::of).toList());

        final String description;

        @SuppressWarnings("ImmutableEnumChecker") // The lists are unmodifiable.
        final List<List<Integer>> passes;

        Order(String description, List<List<Integer>> passes) {
            this.description = description;
            this.passes = passes;
        }
    }

    private record Replay(double megabytesPerSecond, double cpuSecondsPerGibibyte, double downloadRatio) {}

    void measure(int rounds) throws Exception {
        String localLimit = ((2 * (replayBytes() + TRAILING_BYTES)) >> 20) + "MiB";
        try (var store = new SlowS3Server(setup.backupDirectory());
                var offloading =
                        BackupBenchmarkCluster.start(setup, LIMIT_MEBIBYTES + "MiB", 1, store.brokerSettings());
                ArgosyClient client = clientOf(offloading)) {
            offloading.enableBackup();
            offloading.primary().runCli("backup", "offload", "on", "--yes");
            NumberedTopic topic = fill(offloading, client);
            MeasuredCluster.await(
                    "the end of offloading",
                    () -> offloading.leaderMetric("argosy_offload_waiting_bytes") == 0
                            && offloading.leaderMetric("argosy_offload_bytes") >= replayBytes());
            print(
                    "%.0f MiB in %.0f offloaded files, %d ms per store request",
                    offloading.leaderMetric("argosy_offload_bytes") / (1 << 20),
                    offloading.leaderMetric("argosy_offload_files"),
                    STORE_LATENCY.toMillis());
            store.setLatency(STORE_LATENCY);
            try (var local = BackupBenchmarkCluster.start(setup.forSecondCluster(), localLimit, 1);
                    ArgosyClient localClient = clientOf(local)) {
                compareReplays(local, fill(local, localClient), offloading, topic, rounds);
            }
            // The last replay has left only the end of the topic in the cache.
            new StoreOutageBenchmark(offloading, store, dataSizeFactor).measure(topic, replayOffsets() / 2, rounds);
            measureManyReaders(offloading, topic);
        }
    }

    private static ArgosyClient clientOf(BackupBenchmarkCluster cluster) {
        return ProcessCluster.client(cluster.primary().endpoints()).build();
    }

    private long replayBytes() {
        return (long) (REPLAY_BYTES * dataSizeFactor);
    }

    private long replayOffsets() {
        return NumberedTopic.offsetsFor(replayBytes());
    }

    private NumberedTopic fill(BackupBenchmarkCluster cluster, ArgosyClient client) throws IOException {
        NumberedTopic topic = NumberedTopic.create(client, cluster.primary()::runCli);
        topic.send(replayBytes() + TRAILING_BYTES);
        return topic;
    }

    private void compareReplays(
            BackupBenchmarkCluster local,
            NumberedTopic localTopic,
            BackupBenchmarkCluster offloading,
            NumberedTopic offloadedTopic,
            int rounds)
            throws Exception {
        Map<Order, List<Double>> rateRatios = new EnumMap<>(Order.class);
        double downloadRatioMax = 0;
        for (int round = 0; round <= rounds; round++) {
            for (Order order : Order.values()) {
                Replay fromDisk = replay(local, localTopic, order);
                Replay fromStore = replay(offloading, offloadedTopic, order);
                print(
                        "%s, %s: local %.0f MB/s and %.1f CPU s/GiB, offloaded %.0f MB/s and %.1f CPU s/GiB, downloaded %.2f times",
                        round > 0 ? "round " + round : "warm-up",
                        order.description,
                        fromDisk.megabytesPerSecond,
                        fromDisk.cpuSecondsPerGibibyte,
                        fromStore.megabytesPerSecond,
                        fromStore.cpuSecondsPerGibibyte,
                        fromStore.downloadRatio);
                downloadRatioMax = Math.max(downloadRatioMax, fromStore.downloadRatio);
                if (round > 0) {
                    rateRatios
                            .computeIfAbsent(order, _ -> new ArrayList<>())
                            .add(fromStore.megabytesPerSecond / fromDisk.megabytesPerSecond);
                }
            }
        }
        rateRatios.forEach((order, ratios) -> {
            var ratio = MedianAndRange.of(ratios);
            print(
                    "offloaded against local, %s: median %.2f, range %.2f to %.2f",
                    order.description, ratio.median(), ratio.min(), ratio.max());
        });
        print("a replay downloaded at most %.2f times its bytes", downloadRatioMax);
    }

    private Replay replay(BackupBenchmarkCluster cluster, NumberedTopic topic, Order order) throws Exception {
        double downloadedBytes = cluster.leaderMetric(DOWNLOADED_BYTES);
        double cpuSeconds = cluster.serverCpuSeconds();
        long startNanos = System.nanoTime();
        for (List<Integer> queues : order.passes) {
            var _ = topic.read(queues, 0, replayOffsets(), REPLAY_BUFFER_BYTES);
        }
        return new Replay(
                replayBytes() * 1000.0 / (System.nanoTime() - startNanos),
                (cluster.serverCpuSeconds() - cpuSeconds) * (1 << 30) / replayBytes(),
                (cluster.leaderMetric(DOWNLOADED_BYTES) - downloadedBytes) / replayBytes());
    }

    /** Each reader has its own part of the replayed messages. */
    private void measureManyReaders(BackupBenchmarkCluster cluster, NumberedTopic topic) throws Exception {
        long offsetsPerReader = replayOffsets() / (READERS / QUEUES);
        long pid = cluster.primary().leaderPid();
        double mebibytesBefore = residentMebibytes(pid);
        double peakMebibytes = mebibytesBefore;
        double peakCacheBytes = 0;
        double downloadedBytes = cluster.leaderMetric(DOWNLOADED_BYTES);
        long startNanos = System.nanoTime();
        List<Future<Duration>> longestWaits = new ArrayList<>();
        try (ExecutorService readers = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int reader = 0; reader < READERS; reader++) {
                List<Integer> queue = List.of(reader % QUEUES);
                long from = (long) (reader / QUEUES) * offsetsPerReader;
                longestWaits.add(
                        readers.submit(() -> topic.read(queue, from, from + offsetsPerReader, READER_BUFFER_BYTES)));
            }
            while (!longestWaits.stream().allMatch(Future::isDone)) {
                peakMebibytes = Math.max(peakMebibytes, residentMebibytes(pid));
                peakCacheBytes = Math.max(peakCacheBytes, cluster.leaderMetric("argosy_offload_cached_bytes"));
                DeadlineSleeper.sleepSeconds(SAMPLE_SECONDS);
            }
        }
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        List<Double> waitSeconds = new ArrayList<>();
        for (Future<Duration> wait : longestWaits) {
            waitSeconds.add(wait.get().toMillis() / 1e3);
        }
        print(
                "%d readers finished in %.1f s, at %.0f MB/s together, and downloaded %.2f times their bytes",
                READERS,
                seconds,
                replayBytes() / 1e6 / seconds,
                (cluster.leaderMetric(DOWNLOADED_BYTES) - downloadedBytes) / replayBytes());
        BackupBenchmark.printMedianAndRange("a reader's longest wait, s", waitSeconds, Double::doubleValue);
        print(
                "the broker's resident memory: %.0f MiB before, at most %.0f MiB; its cache: at most %.0f MiB",
                mebibytesBefore, peakMebibytes, peakCacheBytes / (1 << 20));
    }

    private static double residentMebibytes(long pid) {
        return ProcStatReader.ofThisMachine().residentMebibytes(pid).orElseThrow();
    }
}
