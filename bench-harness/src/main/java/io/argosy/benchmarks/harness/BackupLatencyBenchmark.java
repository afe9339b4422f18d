package io.argosy.benchmarks.harness;

import static io.argosy.benchmarks.harness.BackupBenchmark.print;
import static io.argosy.benchmarks.harness.BackupBenchmark.printMedianAndRange;

import io.argosy.benchmarks.DeadlineSleeper;
import io.argosy.benchmarks.IntervalMeasurements;
import io.argosy.benchmarks.ResourceUsageMeter;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Compares the latency of sends with and without the continuous backup.
 *
 * <p>Two clusters run side by side, one of them with the backup, and receive the load in turns of a few seconds. Other
 * load on the machine therefore affects both about equally. The order within a round is random, so that periodic load
 * does not always hit the same cluster. After half of the rounds, the backup moves to the other
 * cluster, which cancels any difference between the two clusters themselves.
 */
final class BackupLatencyBenchmark {

    /** The number of turns with which each cluster warms up. */
    private static final int WARM_UP_ROUNDS = 22;

    /** The unmeasured start of a turn, in which the log cache fills and the first uploads begin. */
    private static final double UNMEASURED_LEAD_IN_SECONDS = 0.7;

    private static final double MEASUREMENT_SECONDS = 2.3;

    /** The number of bootstrap samples from which the confidence interval is taken. */
    private static final int BOOTSTRAP_SAMPLE_COUNT = 1000;

    /** The rounds that are discarded after the backup was enabled or disabled, which makes the JVMs recompile code. */
    private static final int SETTLING_ROUNDS = 2;

    private record LoadedCluster(BackupBenchmarkCluster cluster, FixedRateLoad load) {}

    /**
     * @param cpuStealRatio the part of the machine's CPU time that its hypervisor withheld
     * @param lagSeconds the backup lag at the end of the turn, which shows whether the backup kept up
     */
    private record Measurement(
            Histogram latencyNanos, double leaderCpuSecondsPerGigabyte, double cpuStealRatio, double lagSeconds) {
        double percentileMillis(double percentile) {
            return latencyNanos.getValueAtPercentile(percentile) / 1e6;
        }
    }

    private record Round(Measurement withBackup, Measurement withoutBackup) {
        double p99ChangePercent() {
            return 100 * (withBackup.percentileMillis(99) / withoutBackup.percentileMillis(99) - 1);
        }
    }

    private final double megabytesPerSecond;
    private final double durationFactor;
    private final List<Round> rounds = new ArrayList<>();
    private final Random random = new Random(1);

    /** @param durationFactor the factor by which durations are multiplied */
    BackupLatencyBenchmark(double megabytesPerSecond, double durationFactor) {
        this.megabytesPerSecond = megabytesPerSecond;
        this.durationFactor = durationFactor;
    }

    void run(BackupBenchmarkCluster.Setup setup, String logSize, int replicas, int roundCount) throws Exception {
        try (BackupBenchmarkCluster first = BackupBenchmarkCluster.start(setup, logSize, replicas);
                BackupBenchmarkCluster second =
                        BackupBenchmarkCluster.start(setup.forSecondCluster(), logSize, replicas)) {
            first.enableBackup();
            second.enableBackup();
            try (FixedRateLoad firstLoad = new FixedRateLoad(first.primary());
                    FixedRateLoad secondLoad = new FixedRateLoad(second.primary())) {
                LoadedCluster one = new LoadedCluster(first, firstLoad);
                LoadedCluster other = new LoadedCluster(second, secondLoad);
                warmUp(one, other, WARM_UP_ROUNDS);
                // An election during the warm-up is harmless.
                first.primary().awaitLeader();
                second.primary().awaitLeader();

                second.disableBackup();
                measure(one, other, (roundCount + 1) / 2);
                first.disableBackup();
                second.enableBackup();
                measure(other, one, roundCount / 2);
            }
        }
        printSummary();
    }

    private void warmUp(LoadedCluster one, LoadedCluster other, int roundCount) throws Exception {
        for (int i = 0; i < 2 * roundCount; i++) {
            FixedRateLoad load = (i % 2 == 0 ? one : other).load;
            load.start(megabytesPerSecond);
            DeadlineSleeper.sleepSeconds((UNMEASURED_LEAD_IN_SECONDS + MEASUREMENT_SECONDS) * durationFactor);
            load.finish();
        }
    }

    private void measure(LoadedCluster withBackup, LoadedCluster withoutBackup, int roundCount) throws Exception {
        warmUp(withBackup, withoutBackup, SETTLING_ROUNDS);
        for (int i = 0; i < roundCount; i++) {
            boolean backupFirst = random.nextBoolean();
            Measurement first = measureCluster(backupFirst ? withBackup : withoutBackup);
            Measurement second = measureCluster(backupFirst ? withoutBackup : withBackup);
            Round round = backupFirst ? new Round(first, second) : new Round(second, first);
            rounds.add(round);
            print(
                    "round %2d: p99 %6.1f ms with backup, %6.1f ms without (%+4.0f %%); steal %2.0f %% and %2.0f %%",
                    rounds.size(),
                    round.withBackup.percentileMillis(99),
                    round.withoutBackup.percentileMillis(99),
                    round.p99ChangePercent(),
                    100 * round.withBackup.cpuStealRatio,
                    100 * round.withoutBackup.cpuStealRatio);
        }
    }

    private Measurement measureCluster(LoadedCluster side) throws Exception {
        MeasuredCluster servers = side.cluster.primary();
        side.load.start(megabytesPerSecond);
        DeadlineSleeper.sleepSeconds(UNMEASURED_LEAD_IN_SECONDS * durationFactor);
        ResourceUsageMeter.OpenInterval interval = servers.resourceUsageMeter().startInterval();
        long before = side.load.acknowledgedCount();
        side.load.takeLatencies();
        DeadlineSleeper.sleepSeconds(MEASUREMENT_SECONDS * durationFactor);
        side.load.finish();
        Histogram nanos = newHistogram();
        nanos.add(side.load.takeLatencies());
        long messages = side.load.acknowledgedCount() - before;
        IntervalMeasurements used = interval.end(messages, 0);
        // This call fails if the leader has changed or the backup has a gap.
        double lagSeconds = side.cluster.leaderMetric("argosy_backup_lag_seconds");
        return new Measurement(
                nanos,
                used.cpuByServer().getOrDefault(servers.leaderName(), 0.0)
                        * 1e9
                        / (messages * FixedRateLoad.BODY_BYTES),
                used.stolenCpu() / (used.seconds() * used.processors()),
                lagSeconds);
    }

    /** Returns a small histogram of nanoseconds with a fixed range, because only such histograms are added quickly. */
    private static Histogram newHistogram() {
        return new Histogram(1_000, TimeUnit.MINUTES.toNanos(10), 2);
    }

    private void printSummary() {
        printVariantSummary("with backup", Round::withBackup);
        printVariantSummary("without backup", Round::withoutBackup);
        printMedianAndRange("backup lag at the end of a turn, s", rounds, round -> round.withBackup.lagSeconds);
        printMedianAndRange("change of the p99 within a round, %", rounds, Round::p99ChangePercent);
        print(
                "p99 of the sends of all rounds: %.1f ms with backup, %.1f ms without (%+.0f %%)",
                combinedP99Millis(rounds, Round::withBackup),
                combinedP99Millis(rounds, Round::withoutBackup),
                combinedP99ChangePercent(rounds));
        double[] changes = Stream.generate(this::drawBootstrapSample)
                .limit(BOOTSTRAP_SAMPLE_COUNT)
                .mapToDouble(BackupLatencyBenchmark::combinedP99ChangePercent)
                .sorted()
                .toArray();
        print(
                "90 %% confidence interval of that change: %+.0f %% to %+.0f %%",
                changes[BOOTSTRAP_SAMPLE_COUNT / 20],
                changes[BOOTSTRAP_SAMPLE_COUNT - 1 - BOOTSTRAP_SAMPLE_COUNT / 20]);
    }

    /** Draws as many rounds as were measured, with replacement. */
    private List<Round> drawBootstrapSample() {
        return random.ints(rounds.size(), 0, rounds.size())
                .mapToObj(rounds::get)
                .toList();
    }

    private static double combinedP99ChangePercent(List<Round> rounds) {
        return 100
                * (combinedP99Millis(rounds, Round::withBackup) / combinedP99Millis(rounds, Round::withoutBackup) - 1);
    }

    private void printVariantSummary(String name, Function<Round, Measurement> side) {
        List<Measurement> turns = rounds.stream().map(side).toList();
        printMedianAndRange("send p50 " + name + ", ms", turns, turn -> turn.percentileMillis(50));
        printMedianAndRange("send p99 " + name + ", ms", turns, turn -> turn.percentileMillis(99));
        printMedianAndRange("leader CPU seconds per GB " + name, turns, Measurement::leaderCpuSecondsPerGigabyte);
        printMedianAndRange("steal time " + name + ", %", turns, turn -> 100 * turn.cpuStealRatio);
    }

    private static double combinedP99Millis(List<Round> rounds, Function<Round, Measurement> side) {
        Histogram nanos = newHistogram();
        rounds.forEach(round -> nanos.add(side.apply(round).latencyNanos));
        return nanos.getValueAtPercentile(99) / 1e6;
    }
}
