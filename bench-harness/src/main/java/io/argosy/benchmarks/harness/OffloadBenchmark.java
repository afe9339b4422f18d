package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.BackupBenchmark.print;
import static io.argosy.benchmarks.harness.BackupBenchmarkCluster.REPLICAS;

import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.MedianAndRange;
import java.util.ArrayList;
import java.util.List;

/**
 * Compares the send rate of a cluster that offloads every byte with that of a cluster without a backup, which deletes its oldest
 * messages. benchmarks/README.md describes the method.
 *
 * @param dataSizeFactor the factor by which the bytes per round are multiplied
 */
record OffloadBenchmark(BackupBenchmarkCluster.Setup setup, double dataSizeFactor) {

    private static final String TOPIC = "history";
    private static final int QUEUES = 8;
    private static final int LIMIT_MEBIBYTES = 512;

    /** Twice the limit, so that a round cannot leave most of its work for later. */
    private static final long ROUND_BYTES = (2L * LIMIT_MEBIBYTES) << 20;

    private static final int WARM_UP_ROUNDS = 2;

    private record Round(double megabytesPerSecond, double cpuSecondsPerGibibyte) {}

    void measure(int rounds) throws Exception {
        String limit = LIMIT_MEBIBYTES + "MiB";
        try (var offloading = BackupBenchmarkCluster.start(setup, limit, REPLICAS);
                var plain = BackupBenchmarkCluster.start(setup.forSecondCluster(), limit, REPLICAS)) {
            offloading.enableBackup();
            offloading.primary().runCli("backup", "offload", "on", "--yes");
            offloading.primary().runCli("topic", "create", TOPIC, "--queues", "" + QUEUES, "--retention", "365d");
            plain.primary().runCli("topic", "create", TOPIC, "--queues", "" + QUEUES);
            List<Double> ratios = new ArrayList<>();
            for (int round = 1 - WARM_UP_ROUNDS; round <= rounds; round++) {
                Round without = send(plain);
                Round with = send(offloading);
                print(
                        "%s: plain %.0f MB/s and %.1f CPU s/GiB, offloading %.0f MB/s and %.1f CPU s/GiB",
                        round > 0 ? "round " + round : "warm-up",
                        without.megabytesPerSecond,
                        without.cpuSecondsPerGibibyte,
                        with.megabytesPerSecond,
                        with.cpuSecondsPerGibibyte);
                if (round > 0) {
                    ratios.add(with.megabytesPerSecond / without.megabytesPerSecond);
                }
            }
            var ratio = MedianAndRange.of(ratios);
            print(
                    "offloading against plain: median %.2f, range %.2f to %.2f",
                    ratio.median(), ratio.min(), ratio.max());
        }
    }

    private long roundBytes() {
        return (long) (ROUND_BYTES * dataSizeFactor);
    }

    private Round send(BackupBenchmarkCluster cluster) throws Exception {
        try (Driver driver = cluster.primary().openDriver();
                Driver.Sender sender = driver.sender()) {
            double cpuSeconds = cluster.serverCpuSeconds();
            long startNanos = System.nanoTime();
            BulkLoad.send(sender, List.of(TOPIC), QUEUES, roundBytes());
            double megabytesPerSecond = roundBytes() * 1000.0 / (System.nanoTime() - startNanos);
            // This also fails after a gap in the backup. The other cluster must not pay for the rest of this round.
            MeasuredCluster.await(
                    "the end of offloading", () -> cluster.leaderMetric("argosy_offload_waiting_bytes") == 0);
            return new Round(megabytesPerSecond, (cluster.serverCpuSeconds() - cpuSeconds) * (1 << 30) / roundBytes());
        }
    }
}
