package io.argosy.benchmarks;

import static io.argosy.benchmarks.BackupBenchmark.print;
import static io.argosy.benchmarks.BackupBenchmark.summarize;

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
    private static final double LEAD_IN_SECONDS = 0.7;

    private static final double TURN_SECONDS = 2.3;

    /** The number of bootstrap samples from which the confidence interval is taken. */
    private static final int RESAMPLES = 1000;

    /** The rounds that are discarded after the backup was enabled or disabled, which makes the JVMs recompile code. */
    private static final int SETTLING_ROUNDS = 2;

    private record Side(BackupBenchmarkCluster cluster, BackupBenchmarkLoad load) {}

    /**
     * @param cpuStealRatio the part of the machine's CPU time that its hypervisor withheld
     * @param lagSeconds the backup lag at the end of the turn, which shows whether the backup kept up
     */
    private record Turn(
            Histogram latencyNanos, double leaderSecondsPerGigabyte, double cpuStealRatio, double lagSeconds) {
        double percentileMillis(double percentile) {
            return latencyNanos.getValueAtPercentile(percentile) / 1e6;
        }
    }

    private record Round(Turn withBackup, Turn withoutBackup) {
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
            try (BackupBenchmarkLoad firstLoad = new BackupBenchmarkLoad(first);
                    BackupBenchmarkLoad secondLoad = new BackupBenchmarkLoad(second)) {
                Side one = new Side(first, firstLoad);
                Side other = new Side(second, secondLoad);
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

    private void warmUp(Side one, Side other, int roundCount) throws Exception {
        for (int i = 0; i < 2 * roundCount; i++) {
            BackupBenchmarkLoad load = (i % 2 == 0 ? one : other).load;
            load.start(megabytesPerSecond);
            DeadlineSleeper.sleepSeconds((LEAD_IN_SECONDS + TURN_SECONDS) * durationFactor);
            load.finish();
        }
    }

    private void measure(Side withBackup, Side withoutBackup, int roundCount) throws Exception {
        warmUp(withBackup, withoutBackup, SETTLING_ROUNDS);
        for (int i = 0; i < roundCount; i++) {
            boolean backupFirst = random.nextBoolean();
            Turn first = measureTurn(backupFirst ? withBackup : withoutBackup);
            Turn second = measureTurn(backupFirst ? withoutBackup : withBackup);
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

    private Turn measureTurn(Side side) throws Exception {
        ScriptedCluster servers = side.cluster.primary();
        side.load.start(megabytesPerSecond);
        DeadlineSleeper.sleepSeconds(LEAD_IN_SECONDS * durationFactor);
        ResourceUsageMeter.OpenInterval interval = servers.resourceUsageMeter().startInterval();
        long before = side.load.acknowledgedCount();
        side.load.takeLatencies();
        DeadlineSleeper.sleepSeconds(TURN_SECONDS * durationFactor);
        side.load.finish();
        Histogram nanos = newHistogram();
        nanos.add(side.load.takeLatencies());
        long messages = side.load.acknowledgedCount() - before;
        IntervalMeasurements used = interval.end(messages, 0);
        // This call fails if the leader has changed or the backup has a gap.
        double lagSeconds = side.cluster.leaderMetric("argosy_backup_lag_seconds");
        return new Turn(
                nanos,
                used.cpuByServer().getOrDefault(servers.leaderName(), 0.0)
                        * 1e9
                        / (messages * BackupBenchmarkLoad.BODY_BYTES),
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
        summarize("backup lag at the end of a turn, s", rounds, round -> round.withBackup.lagSeconds);
        summarize("change of the p99 within a round, %", rounds, Round::p99ChangePercent);
        print(
                "p99 of the sends of all rounds: %.1f ms with backup, %.1f ms without (%+.0f %%)",
                combinedP99Millis(rounds, Round::withBackup),
                combinedP99Millis(rounds, Round::withoutBackup),
                changePercent(rounds));
        double[] changes = Stream.generate(this::resample)
                .limit(RESAMPLES)
                .mapToDouble(BackupLatencyBenchmark::changePercent)
                .sorted()
                .toArray();
        print(
                "90 %% confidence interval of that change: %+.0f %% to %+.0f %%",
                changes[RESAMPLES / 20], changes[RESAMPLES - 1 - RESAMPLES / 20]);
    }

    /** Draws as many rounds as were measured, with replacement. */
    private List<Round> resample() {
        return random.ints(rounds.size(), 0, rounds.size())
                .mapToObj(rounds::get)
                .toList();
    }

    private static double changePercent(List<Round> rounds) {
        return 100
                * (combinedP99Millis(rounds, Round::withBackup) / combinedP99Millis(rounds, Round::withoutBackup) - 1);
    }

    private void printVariantSummary(String name, Function<Round, Turn> side) {
        List<Turn> turns = rounds.stream().map(side).toList();
        summarize("send p50 " + name + ", ms", turns, turn -> turn.percentileMillis(50));
        summarize("send p99 " + name + ", ms", turns, turn -> turn.percentileMillis(99));
        summarize("leader CPU seconds per GB " + name, turns, Turn::leaderSecondsPerGigabyte);
        summarize("steal time " + name + ", %", turns, turn -> 100 * turn.cpuStealRatio);
    }

    private static double combinedP99Millis(List<Round> rounds, Function<Round, Turn> side) {
        Histogram nanos = newHistogram();
        rounds.forEach(round -> nanos.add(side.apply(round).latencyNanos));
        return nanos.getValueAtPercentile(99) / 1e6;
    }
}
