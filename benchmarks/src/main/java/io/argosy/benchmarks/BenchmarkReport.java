package io.argosy.benchmarks;

import io.argosy.benchmarks.BenchmarkResultFiles.Entry;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.stream.Collectors;

/**
 * Formats benchmark results as Markdown: one table per scenario, and a table of the performance targets that are met or
 * missed.
 */
final class BenchmarkReport {

    private final List<Entry> entries;

    BenchmarkReport(List<Entry> entries) {
        this.entries = List.copyOf(entries);
    }

    /**
     * Returns the results of all runs of one system configuration ({@code contestant}) in one scenario ({@code row}).
     * If two results have the same run number, only the later one is returned.
     */
    private List<Entry> runs(String row, String contestant) {
        List<Entry> all = entries.stream()
                .filter(entry -> entry.row().equals(row) && entry.contestant().equals(contestant))
                .sorted(Comparator.comparing(Entry::at))
                .toList();
        return all.stream()
                .filter(entry -> all.stream()
                        .noneMatch(later ->
                                later.run() == entry.run() && later.at().compareTo(entry.at()) > 0))
                .toList();
    }

    private List<Double> values(String row, String contestant, String figure) {
        return runs(row, contestant).stream()
                .filter(entry -> entry.figures().containsKey(figure))
                .map(entry -> entry.figures().getOrDefault(figure, 0.0))
                .sorted()
                .toList();
    }

    /** Returns the median of a sorted list, or empty if the list is empty. */
    static OptionalDouble median(List<Double> sorted) {
        if (sorted.isEmpty()) {
            return OptionalDouble.empty();
        }
        int middle = sorted.size() / 2;
        return OptionalDouble.of(
                sorted.size() % 2 == 1 ? sorted.get(middle) : (sorted.get(middle - 1) + sorted.get(middle)) / 2);
    }

    OptionalDouble median(String row, String contestant, String figure) {
        return median(values(row, contestant, figure));
    }

    String markdown() {
        StringBuilder text = new StringBuilder();
        for (BenchmarkScenario row : BenchmarkScenario.ALL) {
            if (entries.stream().anyMatch(entry -> entry.row().equals(row.id()))) {
                table(text, row);
            }
        }
        aims(text);
        return text.toString();
    }

    private void table(StringBuilder text, BenchmarkScenario row) {
        text.append("### ").append(row.title()).append(" (`").append(row.id()).append("`)\n\n");
        text.append("| contestant | acknowledged after | " + String.join(" | ", row.figures()));
        text.append(" | runs | quiet slices |\n|" + "---|".repeat(row.figures().size() + 4) + "\n");
        for (String contestant : row.contestants()) {
            List<Entry> runs = runs(row.id(), contestant);
            if (!runs.isEmpty()) {
                line(text, row, BenchmarkedConfiguration.named(contestant), runs);
            }
        }
        text.append('\n');
    }

    private void line(
            StringBuilder text, BenchmarkScenario row, BenchmarkedConfiguration contestant, List<Entry> runs) {
        text.append("| " + contestant.name() + " | " + contestant.durability() + " | ");
        for (String figure : row.figures()) {
            text.append(cell(values(row.id(), contestant.name(), figure))).append(" | ");
        }
        int quiet = runs.stream().mapToInt(Entry::slicesQuiet).sum();
        int slices = runs.stream().mapToInt(Entry::slices).sum();
        boolean noisy = runs.stream().anyMatch(entry -> entry.slices() > 0 && entry.slicesQuiet() == 0);
        text.append(runs.size() + " | " + (slices == 0 ? "-" : quiet + "/" + slices) + (noisy ? " ~ |\n" : " |\n"));
    }

    /** Formats the minimum, median and maximum. */
    private static String cell(List<Double> sorted) {
        OptionalDouble median = median(sorted);
        if (median.isEmpty()) {
            return "-";
        }
        String middle = "**" + number(median.getAsDouble()) + "**";
        return sorted.size() == 1
                ? middle
                : number(sorted.get(0)) + " / " + middle + " / " + number(sorted.get(sorted.size() - 1));
    }

    static String number(double value) {
        if (value == 0 || Math.abs(value) >= 100) {
            return String.format(Locale.ROOT, "%,.0f", value);
        }
        return String.format(Locale.ROOT, Math.abs(value) >= 10 ? "%.1f" : "%.3g", value);
    }

    /**
     * Returns whether the scenario's results are unreliable. They are if, in any run, other processes loaded the
     * machine during all of that run's measurement intervals.
     */
    private boolean noisy(String row) {
        return entries.stream()
                .anyMatch(entry -> entry.row().equals(row) && entry.slices() > 0 && entry.slicesQuiet() == 0);
    }

    private void aims(StringBuilder text) {
        text.append("""
                ### Aims

                | row | what | acknowledged after | aim | measured (medians) | |
                |---|---|---|---|---|---|
                """);
        for (PerformanceTarget aim : PerformanceTarget.ALL) {
            OptionalDouble value = aim.value().apply(this::median);
            String durabilities = aim.contestants().stream()
                    .map(name -> BenchmarkedConfiguration.named(name).durability())
                    .collect(Collectors.joining(" / "));
            text.append("| " + aim.row() + " | " + aim.text() + " | " + durabilities + " | ");
            text.append((aim.atLeast() ? "at least " : "at most ") + number(aim.bound()) + " | ");
            text.append(value.isPresent() ? number(value.getAsDouble()) : "-").append(" | ");
            text.append(value.isEmpty() ? "" : aim.met(value.getAsDouble()) ? "met" : "**missed**");
            text.append(value.isPresent() && noisy(aim.row()) ? " ~ |\n" : " |\n");
        }
        text.append(
                        "\nEach cell: smallest / **median** / largest of the runs. ~ marks rows with a run in which no slice was")
                .append(" quiet.\n");
    }
}
