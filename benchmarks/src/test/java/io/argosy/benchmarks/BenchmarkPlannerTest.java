package io.argosy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.ParseResult;

class BenchmarkPlannerTest {

    private static BenchmarkPlanner.Selection wish(int runs, int minutes, String... rows) {
        return new BenchmarkPlanner.Selection(
                List.of(rows).stream().map(BenchmarkScenario::named).toList(),
                Set.of("kafka"),
                Set.of("argosy", "kafka"),
                runs,
                minutes,
                BenchmarkPlanner.WARM_UP_SECONDS,
                BenchmarkPlanner.COUNTED_SECONDS);
    }

    private static List<String> order(List<BenchmarkPlanner.Step> steps) {
        return steps.stream()
                .map(step -> step.run() + " " + step.contestant().name() + " " + step.row())
                .toList();
    }

    @Test
    void systemsTakeTurnsWithinEachRunAndAreWarmedUpOnce() {
        List<BenchmarkPlanner.Step> steps = BenchmarkPlanner.steps(wish(2, 0, "produce-1k-4", "sync-1k"), Set.of());

        assertThat(order(steps))
                .containsExactly(
                        "1 argosy ",
                        "1 argosy produce-1k-4",
                        "1 argosy sync-1k",
                        "1 kafka ",
                        "1 kafka produce-1k-4",
                        "1 kafka sync-1k",
                        "2 argosy ",
                        "2 argosy produce-1k-4",
                        "2 argosy sync-1k",
                        "2 kafka ",
                        "2 kafka produce-1k-4",
                        "2 kafka sync-1k");
        assertThat(steps)
                .filteredOn(BenchmarkPlanner.Step::fresh)
                .extracting(BenchmarkPlanner.Step::row)
                .containsOnly("");
    }

    @Test
    void completedMeasurementsAreNotRepeated() {
        List<BenchmarkPlanner.Step> steps = BenchmarkPlanner.steps(
                wish(1, 0, "produce-1k-4", "sync-1k"),
                Set.of(
                        new BenchmarkPlanner.CompletedRun("produce-1k-4", "argosy", 1),
                        new BenchmarkPlanner.CompletedRun("produce-1k-4", "kafka", 1),
                        new BenchmarkPlanner.CompletedRun("sync-1k", "kafka", 1)));

        assertThat(order(steps)).containsExactly("1 argosy ", "1 argosy sync-1k");
    }

    @Test
    void benchmarkThatChangesAClusterPermanentlyGetsItsOwnCluster() {
        List<BenchmarkPlanner.Step> steps =
                BenchmarkPlanner.steps(wish(1, 0, "failover", "mixed", "sync-1k"), Set.of());

        assertThat(steps.stream()
                        .filter(step -> step.contestant().name().equals("argosy"))
                        .map(step ->
                                (step.fresh() ? "fresh " : "") + (step.row().isEmpty() ? "warm-up" : step.row())))
                .containsExactly("fresh warm-up", "sync-1k", "fresh warm-up", "failover", "fresh mixed");
    }

    @Test
    void fewMinutesShortenWarmUpAndCountedTimeAlike() {
        List<BenchmarkPlanner.Step> steps = BenchmarkPlanner.steps(wish(1, 3, "produce-1k-4"), Set.of());

        // 2 starts with a warm-up of 55 s in all and 10 s around each measurement leave 50 of 180 s.
        assertThat(steps.get(1).arguments()).containsSubsequence("--warm-up", "8", "--seconds", "16");
    }

    @Test
    void everyStepIsACommandLineThatParses() {
        BenchmarkPlanner.Selection everything = new BenchmarkPlanner.Selection(
                BenchmarkScenario.ALL, Set.of("kafka", "rocketmq"), Set.of(), 1, 0, 30, 60);
        CommandLine bench = new CommandLine(new BenchCommand()).setCaseInsensitiveEnumValuesAllowed(true);

        for (BenchmarkPlanner.Step step : BenchmarkPlanner.steps(everything, Set.of())) {
            ParseResult parsed = bench.parseArgs(step.line().split("\t", -1)[7].split(" ", -1));
            assertThat(parsed.subcommand()).isNotNull();
        }
    }
}
