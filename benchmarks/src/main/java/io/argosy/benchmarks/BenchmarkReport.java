package io.argosy.benchmarks;

import io.argosy.benchmarks.BenchmarkResultFiles.Entry;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats results of {@code argosy bench} as Markdown: a table per workload, with a column per configuration. */
public final class BenchmarkReport {

    private BenchmarkReport() {}

    public static String toMarkdown(List<Entry> entries) throws IOException {
        // By workload, configuration and run. A later result of the same run replaces an earlier one.
        Map<String, Map<String, Map<Integer, Entry>>> tables = new TreeMap<>();
        for (Entry entry :
                entries.stream().sorted(Comparator.comparing(Entry::at)).toList()) {
            tables.computeIfAbsent(entry.row(), _ -> new TreeMap<>())
                    .computeIfAbsent(entry.contestant(), _ -> new TreeMap<>())
                    .put(entry.run(), entry);
        }
        Map<String, String> durability = new TreeMap<>();
        CommandWorkload.configurations()
                .forEach((name, configuration) -> durability.put(name, configuration.durability()));
        StringBuilder text = new StringBuilder();
        tables.forEach((workload, byName) -> {
            List<Collection<Entry>> columns =
                    byName.values().stream().map(Map::values).toList();
            text.append("### " + workload + "\n\n" + formatRow("metric", byName.keySet().stream()));
            text.append("|---".repeat(columns.size() + 1) + "|\n");
            text.append(formatRow(
                    "acknowledged after", byName.keySet().stream().map(name -> durability.getOrDefault(name, "-"))));
            columns.stream()
                    .flatMap(Collection::stream)
                    .flatMap(run -> run.figures().keySet().stream())
                    .distinct()
                    .sorted()
                    .forEach(metric ->
                            text.append(formatRow(metric, columns.stream().map(runs -> formatCell(runs, metric)))));
            text.append(formatRow("runs", columns.stream().map(runs -> Integer.toString(runs.size()))));
            text.append(formatRow("undisturbed intervals", columns.stream().map(BenchmarkReport::formatIntervalCounts))
                    + "\n");
        });
        return text
                + "Each cell: minimum / **median** / maximum. ~ marks a run in which every interval was disturbed.\n";
    }

    private static String formatRow(String label, Stream<String> cells) {
        return cells.collect(Collectors.joining(" | ", "| " + label + " | ", " |\n"));
    }

    private static String formatIntervalCounts(Collection<Entry> runs) {
        int undisturbed = runs.stream().mapToInt(Entry::slicesQuiet).sum();
        int all = runs.stream().mapToInt(Entry::slices).sum();
        boolean unreliable = runs.stream().anyMatch(run -> run.slices() > 0 && run.slicesQuiet() == 0);
        return all == 0 ? "-" : undisturbed + "/" + all + (unreliable ? " ~" : "");
    }

    private static String formatCell(Collection<Entry> runs, String metric) {
        List<Double> values = runs.stream()
                .map(run -> run.figures().get(metric))
                .filter(Objects::nonNull)
                .toList();
        if (values.isEmpty()) {
            return "-";
        }
        MedianAndRange range = MedianAndRange.of(values);
        String median = "**" + formatNumber(range.median()) + "**";
        return values.size() == 1
                ? median
                : formatNumber(range.min()) + " / " + median + " / " + formatNumber(range.max());
    }

    private static String formatNumber(double value) {
        if (value == 0 || Math.abs(value) >= 100) {
            return String.format(Locale.ROOT, "%,.0f", value);
        }
        return String.format(Locale.ROOT, Math.abs(value) >= 10 ? "%.1f" : "%.3g", value);
    }
}
