package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.BackupBenchmarkCluster.REPLICAS;
import static io.argosy.benchmarks.harness.MeasuredCluster.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.benchmarks.DeadlineSleeper;
import io.argosy.benchmarks.Driver;
import io.argosy.benchmarks.MedianAndRange;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import org.HdrHistogram.Histogram;

/**
 * Measures the cost of the continuous backup, the speed of replaying a backup, and the time to promote a standby
 * cluster to primary. Each of these benchmarks starts its own cluster, and prints the result of every round and a
 * summary. benchmarks/README.md describes the method.
 */
final class BackupBenchmark {

    /** Small, so that all replicas fit on one disk and retention runs in every round. */
    private static final String LOG_SIZE = "1GiB";

    private static final double SAMPLE_SECONDS = 0.2;

    /** The memory benchmarks compare a backup of this size with one a tenth as large. */
    private static final double BACKUP_BYTES = 5e9;

    /** Also roughly the initial size of the backup, because enabling the backup uploads the whole log. */
    private static final String MEMORY_LOG_SIZE = "512MiB";

    private static final double MEMORY_BASELINE_SECONDS = 45;
    private static final double STANDBY_FOLLOW_SECONDS = 15;

    /** The maximum lag at which a standby cluster counts as caught up with the backup that it replays. */
    private static final int STANDBY_LAG_SECONDS_MAX = 5;

    private final BackupBenchmarkCluster.Setup setup;
    private final double megabytesPerSecond;
    private final int rounds;
    private final double durationAndSizeFactor;

    /** @param durationAndSizeFactor the factor by which durations and data sizes are multiplied */
    BackupBenchmark(
            BackupBenchmarkCluster.Setup setup, double megabytesPerSecond, int rounds, double durationAndSizeFactor) {
        this.setup = setup;
        this.megabytesPerSecond = megabytesPerSecond;
        this.rounds = rounds;
        this.durationAndSizeFactor = durationAndSizeFactor;
    }

    /** Compares the latency of sends with and without the backup. */
    void measureLatency(int replicas) throws Exception {
        new BackupLatencyBenchmark(megabytesPerSecond, durationAndSizeFactor).run(setup, LOG_SIZE, replicas, rounds);
    }

    private static void printRecoveryPoint(Histogram lagMillis) {
        print(
                "recovery point: p99 %.2f s, maximum %.2f s, %d samples",
                lagMillis.getValueAtPercentile(99) / 1e3, lagMillis.getMaxValue() / 1e3, lagMillis.getTotalCount());
    }

    /** Measures the leader's peak memory without a backup, and then while the backup grows tenfold, and the recovery point. */
    void measureMemory() throws Exception {
        try (BackupBenchmarkCluster cluster = BackupBenchmarkCluster.start(setup, MEMORY_LOG_SIZE, REPLICAS);
                FixedRateLoad load = new FixedRateLoad(cluster.primary()).start(megabytesPerSecond)) {
            DeadlineSleeper.sleepSeconds(MEMORY_BASELINE_SECONDS * durationAndSizeFactor);
            double without = cluster.leaderPeakMebibytes();
            print("leader's peak memory without backup: %.0f MiB", without);
            cluster.enableBackup();
            Histogram lagMillis = new Histogram(3);
            for (int tenths = 1; tenths <= 10; tenths++) {
                double bytes =
                        awaitBackupSize(cluster, load, BACKUP_BYTES * durationAndSizeFactor * tenths / 10, lagMillis);
                double peak = cluster.leaderPeakMebibytes();
                print("with %.2f GB in the backup: %.0f MiB (%+.0f MiB)", bytes / 1e9, peak, peak - without);
            }
            printRecoveryPoint(lagMillis);
        }
    }

    /** Writes a backup, and measures the rate and the peak memory with which three replicas replay it at once. */
    void measureReplay() throws Exception {
        List<ReplicaReplay> replays = new ArrayList<>();
        try (BackupBenchmarkCluster cluster = BackupBenchmarkCluster.start(setup, LOG_SIZE, REPLICAS)) {
            cluster.enableBackup();
            double bytes;
            try (FixedRateLoad load = new FixedRateLoad(cluster.primary()).start(megabytesPerSecond)) {
                bytes = awaitBackupSize(cluster, load, BACKUP_BYTES * durationAndSizeFactor, new Histogram(3));
            }
            cluster.killPrimary();
            print("the backup has %.2f GB", bytes / 1e9);
            for (int round = 1; round <= rounds; round++) {
                replays.addAll(replayRound(round, cluster, bytes));
                cluster.deleteStandby();
            }
        }
        printMedianAndRange("replay per replica, MB/s", replays, ReplicaReplay::megabytesPerSecond);
        printMedianAndRange(
                "peak memory after a tenth of the replay, MiB", replays, ReplicaReplay::peakMebibytesAtTenPercent);
        printMedianAndRange("peak memory after the whole replay, MiB", replays, ReplicaReplay::peakMebibytesAtEnd);
    }

    private record ReplicaReplay(
            double megabytesPerSecond, double peakMebibytesAtTenPercent, double peakMebibytesAtEnd) {}

    private List<ReplicaReplay> replayRound(int round, BackupBenchmarkCluster cluster, double bytes) throws Exception {
        Map<Integer, Double> tenthMebibytes = new HashMap<>();
        Map<Integer, ReplicaReplay> finished = new HashMap<>();
        long startNanos = System.nanoTime();
        cluster.startStandby(LOG_SIZE);
        await("the replay", () -> {
            for (int replica = 1; replica <= REPLICAS; replica++) {
                int percent = cluster.standbyProgress(replica)
                        .map(ReplayProgress::percent)
                        .orElse(0);
                if (percent < 10 || finished.containsKey(replica)) {
                    continue;
                }
                double peak = cluster.standbyPeakMebibytes(replica);
                double tenth = tenthMebibytes.computeIfAbsent(replica, any -> peak);
                if (percent == 100) {
                    double seconds = secondsSince(startNanos);
                    finished.put(replica, new ReplicaReplay(bytes / 1e6 / seconds, tenth, peak));
                    print(
                            "round %d replica %d: %.1f s, %.0f MB/s, peak memory %.0f MiB at 10 %%, %.0f MiB at the end",
                            round, replica, seconds, bytes / 1e6 / seconds, tenth, peak);
                }
            }
            return finished.size() == REPLICAS;
        });
        return List.copyOf(finished.values());
    }

    private record Failover(double dataLossSeconds, double promoteCommandSeconds, double firstSendSeconds) {}

    /** Kills the primary cluster under load, and measures the time to promote its standby cluster. */
    void measurePromotion() throws Exception {
        List<Failover> failovers = new ArrayList<>();
        for (int round = 1; round <= rounds; round++) {
            Failover failover = measureFailover();
            failovers.add(failover);
            print(
                    "round %d: command %.1f s, first send %.1f s, lost %.1f s",
                    round, failover.promoteCommandSeconds, failover.firstSendSeconds, failover.dataLossSeconds);
        }
        printMedianAndRange("promote command, s", failovers, Failover::promoteCommandSeconds);
        printMedianAndRange("from its start to the first acknowledged send, s", failovers, Failover::firstSendSeconds);
        printMedianAndRange("from the last restored entry to the kill, s", failovers, Failover::dataLossSeconds);
    }

    private Failover measureFailover() throws Exception {
        try (BackupBenchmarkCluster cluster = BackupBenchmarkCluster.start(setup, LOG_SIZE, REPLICAS)) {
            cluster.enableBackup();
            cluster.startStandby(LOG_SIZE);
            await("the standby", () -> isStandbyLagWithin(cluster, Integer.MAX_VALUE));
            try (FixedRateLoad load = new FixedRateLoad(cluster.primary()).start(megabytesPerSecond)) {
                DeadlineSleeper.sleepSeconds(STANDBY_FOLLOW_SECONDS * durationAndSizeFactor);
                await("the standby to catch up", () -> isStandbyLagWithin(cluster, STANDBY_LAG_SECONDS_MAX));
                cluster.killPrimary();
                Instant killed = Instant.now();
                load.stop();

                long startNanos = System.nanoTime();
                String json = cluster.promoteStandby();
                double commandSeconds = secondsSince(startNanos);
                sendOneMessage(cluster);
                double firstSendSeconds = secondsSince(startNanos);
                Instant restoredTo = Instant.parse(
                        new ObjectMapper().readTree(json).findPath("restoredTo").asText());
                return new Failover(
                        Duration.between(restoredTo, killed).toMillis() / 1e3, commandSeconds, firstSendSeconds);
            }
        }
    }

    private static void sendOneMessage(BackupBenchmarkCluster cluster) throws Exception {
        try (Driver driver = cluster.primary().openDriver();
                Driver.Sender sender = driver.sender()) {
            sender.sendAndWait(FixedRateLoad.TOPIC, new byte[FixedRateLoad.BODY_BYTES]);
        }
    }

    private static boolean isStandbyLagWithin(BackupBenchmarkCluster cluster, int lagSeconds) throws Exception {
        for (int replica = 1; replica <= REPLICAS; replica++) {
            Optional<ReplayProgress> progress = cluster.standbyProgress(replica).filter(ReplayProgress::isFollowing);
            if (progress.isEmpty() || progress.get().lagSeconds() > lagSeconds) {
                return false;
            }
        }
        return true;
    }

    /** Samples the lag until the backup has reached the given size, and returns the actual size. */
    private static double awaitBackupSize(
            BackupBenchmarkCluster cluster, FixedRateLoad load, double bytes, Histogram lagMillis) throws Exception {
        // A backup that stops growing gets a gap, which ends this loop with an exception.
        while (true) {
            Map<String, Double> metrics = cluster.leaderMetrics();
            lagMillis.recordValue(Math.round(1000 * Objects.requireNonNull(metrics.get("argosy_backup_lag_seconds"))));
            double size = Objects.requireNonNull(metrics.get("argosy_backup_size_bytes"));
            load.requireNoFailure();
            if (size >= bytes) {
                return size;
            }
            DeadlineSleeper.sleepSeconds(SAMPLE_SECONDS);
        }
    }

    static <T> void printMedianAndRange(String name, List<T> rounds, ToDoubleFunction<T> metric) {
        MedianAndRange values =
                MedianAndRange.of(rounds.stream().mapToDouble(metric).boxed().toList());
        print("%s: median %.1f, range %.1f to %.1f", name, values.median(), values.min(), values.max());
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    static void print(String format, Object... arguments) {
        System.out.printf(Locale.ROOT, "    " + format + "%n", arguments);
    }
}
