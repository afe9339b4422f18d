package io.argosy.chaos.soak;

import java.util.Formatter;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Formats the samples of a soak test as a progress line, a CSV file and an SVG plot. */
final class SoakReport {

    private static final List<String> COLORS = List.of("#0072b2", "#d55e00", "#009e73");
    private static final int PANEL_HEIGHT = 170;

    private record Series(String name, ToDoubleFunction<SoakSample> value) {}

    private static final List<List<Series>> PANELS = List.of(
            List.of(new Series("sends_per_second", SoakSample::rate), new Series("backlog", SoakSample::backlog)),
            List.of(
                    new Series("send_p99_ms", SoakSample::p99Millis),
                    new Series("send_max_ms", SoakSample::maxMillis),
                    new Series("jvm_pause_ms", sample -> sample.maxOverReplicas(ReplicaSample::jvmPauseMillis))),
            seriesPerReplica("heap_after_gc_mib", ReplicaSample::heapMib),
            seriesPerReplica("anonymous_mib", ReplicaSample::anonymousMemoryMib),
            List.of(
                    new Series("log_mib", sample -> sample.maxMetric("argosy_log_bytes") / (1 << 20)),
                    new Series("backup_mib", sample -> sample.maxMetric("argosy_backup_size_bytes") / (1 << 20))),
            List.of(
                    new Series("rejected_sends", SoakSample::rejectedSends),
                    new Series("term", SoakSample::term),
                    new Series("backup_lag_seconds", sample -> sample.maxMetric("argosy_backup_lag_seconds"))));

    private SoakReport() {}

    private static List<Series> seriesPerReplica(String name, ToDoubleFunction<ReplicaSample> value) {
        return IntStream.range(0, 3)
                .mapToObj(i -> new Series(
                        name + "_" + (i + 1),
                        sample -> value.applyAsDouble(sample.replicas().get(i))))
                .toList();
    }

    /** Describes the newest sample, with the highest value of any replica. */
    static String formatProgressLine(List<SoakSample> samples) {
        SoakSample now = samples.get(samples.size() - 1);
        return String.format(
                Locale.ROOT,
                "%5.0f s %6.0f/s  p99 %4.0f ms  backlog %d  rejected %d  term %d  trims %d  pause %.0f ms"
                        + "  heap %.0f MiB  anonymous %.0f MiB  backup lag %.0f s",
                now.elapsedSeconds(),
                now.rate(),
                now.p99Millis(),
                now.backlog(),
                now.rejectedSends(),
                now.term(),
                SoakRules.trimCount(samples),
                now.maxOverReplicas(ReplicaSample::jvmPauseMillis),
                now.maxOverReplicas(ReplicaSample::heapMib),
                now.maxOverReplicas(ReplicaSample::anonymousMemoryMib),
                now.maxMetric("argosy_backup_lag_seconds"));
    }

    static String csvHeader() {
        return PANELS.stream()
                .flatMap(List::stream)
                .map(Series::name)
                .collect(Collectors.joining(",", "seconds,", "\n"));
    }

    static String csvRow(SoakSample sample) {
        return PANELS.stream()
                .flatMap(List::stream)
                .map(series -> String.format(Locale.ROOT, "%.1f", series.value.applyAsDouble(sample)))
                .collect(Collectors.joining(",", Math.round(sample.elapsedSeconds()) + ",", "\n"));
    }

    /** Plots the samples, and shades the warm-up. */
    static String svg(List<SoakSample> samples, int warmUpSeconds) {
        double seconds = samples.get(samples.size() - 1).elapsedSeconds();
        Formatter svg = new Formatter(Locale.ROOT);
        svg.format("""
                <svg xmlns="http://www.w3.org/2000/svg" width="900" height="%d" font-family="sans-serif" font-size="12">
                <rect width="100%%" height="100%%" fill="white"/>
                """, PANELS.size() * PANEL_HEIGHT);
        for (int row = 0; row < PANELS.size(); row++) {
            List<Series> panel = PANELS.get(row);
            double top = 1.1
                    * panel.stream()
                            .flatMapToDouble(series -> samples.stream().mapToDouble(series.value))
                            .reduce(1, Math::max);
            svg.format("""
                    <g transform="translate(70 %d)">
                    <rect width="%.0f" height="120" fill="#eee"/><rect width="800" height="120" fill="none" stroke="gray"/>
                    <g text-anchor="end"><text x="-5" y="5">%.0f</text><text x="-5" y="125">0</text>
                    <text x="800" y="135">%.0f s</text></g>
                    """, row * PANEL_HEIGHT + 28, 800 * warmUpSeconds / seconds, top, seconds);
            for (int i = 0; i < panel.size(); i++) {
                Series series = panel.get(i);
                svg.format("<text x='%d' y='-6' fill='%s'>%s</text>", 200 * i, COLORS.get(i), series.name);
                svg.format("<polyline fill='none' stroke='%s' points='", COLORS.get(i));
                for (SoakSample sample : samples) {
                    svg.format(
                            "%.1f,%.1f ",
                            800 * sample.elapsedSeconds() / seconds,
                            120 * (1 - series.value.applyAsDouble(sample) / top));
                }
                svg.format("'/>%n");
            }
            svg.format("</g>%n");
        }
        return svg.format("</svg>%n").toString();
    }
}
