package io.argosy.benchmarks.harness;

import io.argosy.benchmarks.IntervalMeasurements;
import io.argosy.benchmarks.MedianAndRange;
import io.argosy.benchmarks.harness.QuickComparison.Round;
import io.argosy.benchmarks.harness.QuickComparison.Turn;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * The table, the warnings and the verdict of a {@link QuickComparison}.
 *
 * @param externalCpuShare the share of the machine that other processes and virtual machines used
 */
record QuickComparisonReport(List<Round> rounds, double externalCpuShare) {

    /** Two clusters of one build can differ by this much for a whole run, which the confidence interval cannot show. */
    private static final double DIFFERENCE_MIN = 0.03;

    /** Replaces {@link #DIFFERENCE_MIN} in a run that has a warning. */
    private static final double DISTURBED_DIFFERENCE_MIN = 0.1;

    /** A confidence interval that reaches further from 1 does not show that the builds are alike. */
    private static final double ALIKE_DIFFERENCE_MAX = 0.07;

    private static final double COMPILER_SHARE_MAX = 0.05;
    private static final String ROW = "%-24s %-28s %-28s %s%n";

    String format() {
        StringBuilder text = new StringBuilder(String.format(
                Locale.ROOT,
                ROW,
                rounds.size() + " rounds",
                "baseline: median (range)",
                "current: median (range)",
                "ratio (95% interval)"));
        text.append(row("CPU us/message", QuickComparisonReport::cpuMicrosPerMessage))
                .append(row("  servers", turn -> 1e6 * turn.cpu().servers() / turn.messages()))
                .append(row("    leader's applier", turn -> 1e6 * turn.cpu().leaderApplier() / turn.messages()))
                .append(row("  client", turn -> 1e6 * turn.cpu().client() / turn.messages()))
                .append(row("messages/s", Turn::rate))
                .append(row("backlog reads/s", turn -> turn.metric(ComparisonMetricNames.DRAIN_RATE)))
                .append(row("p50 ms", turn -> turn.metric(ComparisonMetricNames.P50)))
                .append(row("p99 ms", turn -> turn.metric(ComparisonMetricNames.P99)))
                .append(idleRow());
        String warnings = warnings();
        return text + warnings + "Verdict: " + verdict(warnings.isEmpty() ? DIFFERENCE_MIN : DISTURBED_DIFFERENCE_MIN);
    }

    private String warnings() {
        StringBuilder text = new StringBuilder();
        double compilerShare =
                sum(turn -> turn.cpu().compilers()) / sum(turn -> turn.cpu().total());
        if (compilerShare > COMPILER_SHARE_MAX) {
            text.append("Warning: the JIT compilers still used " + percent(compilerShare)
                    + " of the CPU time. Raise --warm-up.\n");
        }
        if (externalCpuShare > IntervalMeasurements.EXTERNAL_CPU_SHARE_MAX) {
            text.append("Warning: other processes used " + percent(externalCpuShare)
                    + " of the machine. Repeat the comparison when it is idle.\n");
        }
        return text.toString();
    }

    private String verdict(double differenceMin) {
        RatioEstimate cpu = ratio(QuickComparisonReport::cpuMicrosPerMessage);
        if (cpu.low() > 1 && cpu.mean() > 1 + differenceMin) {
            return "slower. The current build uses " + percent(cpu.mean() - 1) + " more CPU time per message.";
        }
        if (cpu.high() < 1 && cpu.mean() < 1 - differenceMin) {
            return "faster. The current build uses " + percent(1 - cpu.mean()) + " less CPU time per message.";
        }
        return cpu.low() > 1 - ALIKE_DIFFERENCE_MAX && cpu.high() < 1 + ALIKE_DIFFERENCE_MAX
                ? "no measurable difference in CPU time per message."
                : "inconclusive. Resolve any warning, or raise --seconds.";
    }

    /** A build is idle during the turns of the other, so the columns are exchanged. */
    private String idleRow() {
        List<Round> exchanged = rounds.stream()
                .map(round -> new Round(/* baseline= */ round.current(), /* current= */ round.baseline()))
                .toList();
        return new QuickComparisonReport(exchanged, externalCpuShare)
                .row("idle CPU, % of a core", turn -> 100 * turn.otherBuildCpu().withoutCompilers() / turn.seconds());
    }

    /** Returns no row for a metric that the workload lacks, and no ratio if the metric was zero in a round. */
    private String row(String name, ToDoubleFunction<Turn> metric) {
        if (sum(metric) == 0) {
            return "";
        }
        RatioEstimate ratio = ratio(metric);
        return String.format(
                Locale.ROOT,
                ROW,
                name,
                medianAndRange(rounds.stream().map(round -> mean(round.baseline(), metric))),
                medianAndRange(rounds.stream().map(round -> mean(round.current(), metric))),
                Double.isFinite(ratio.high())
                        ? String.format(Locale.ROOT, "%.3f (%.3f-%.3f)", ratio.mean(), ratio.low(), ratio.high())
                        : "-");
    }

    private RatioEstimate ratio(ToDoubleFunction<Turn> metric) {
        return RatioEstimate.of(rounds.stream()
                .map(round -> mean(round.current(), metric) / mean(round.baseline(), metric))
                .toList());
    }

    private double sum(ToDoubleFunction<Turn> metric) {
        return rounds.stream().flatMap(Round::turns).mapToDouble(metric).sum();
    }

    private static double mean(List<Turn> turns, ToDoubleFunction<Turn> metric) {
        return turns.stream().mapToDouble(metric).average().orElseThrow();
    }

    private static double cpuMicrosPerMessage(Turn turn) {
        return 1e6 * turn.cpu().withoutCompilers() / turn.messages();
    }

    private static String medianAndRange(Stream<Double> values) {
        MedianAndRange range = MedianAndRange.of(values.toList());
        return String.format(
                Locale.ROOT,
                range.median() < 100 ? "%.2f (%.2f-%.2f)" : "%,.0f (%,.0f-%,.0f)",
                range.median(),
                range.min(),
                range.max());
    }

    private static String percent(double share) {
        return Math.round(100 * share) + "%";
    }
}
