package io.argosy.benchmarks.harness;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.benchmarks.BenchmarkResultFiles;
import io.argosy.benchmarks.MedianAndRange;
import io.argosy.benchmarks.harness.ComparisonResultLine.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The lines of a comparison's result file, in the order in which they were written. */
record ComparisonResults(List<ComparisonResultLine> lines) {

    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final List<String> DLEDGER_SYSTEMS = List.of("rocketmq", "rocketmq-proxy");

    /** On a shared virtual machine, noise alone makes the rounds of a warm system differ by up to about a quarter. */
    private static final double TREND_FACTOR = 1.3;

    ComparisonResults {
        lines = List.copyOf(lines);
    }

    /** Reads a result file, and returns no results if the file is missing. */
    static ComparisonResults read(Path file) throws IOException {
        List<ComparisonResultLine> lines = new ArrayList<>();
        if (Files.exists(file)) {
            for (String line : Files.readAllLines(file)) {
                if (!isObsolete(MAPPER.readTree(line))) {
                    lines.add(MAPPER.readValue(line, ComparisonResultLine.class));
                }
            }
        }
        return new ComparisonResults(lines);
    }

    /** Files of earlier versions also have failover results, and results of RocketMQ's deprecated DLedger mode. */
    private static boolean isObsolete(JsonNode line) {
        return line.path("row").asText().endsWith("FAILOVER")
                || DLEDGER_SYSTEMS.contains(line.path("system").asText());
    }

    static void append(Path file, ComparisonResultLine line) throws IOException {
        BenchmarkResultFiles.append(file, MAPPER.valueToTree(line));
    }

    void write(Path file) throws IOException {
        Files.deleteIfExists(file);
        for (ComparisonResultLine line : lines) {
            append(file, line);
        }
    }

    /**
     * Returns only the results of the most recently measured Git commit. A workload may have been benchmarked several
     * times for that commit. In that case, the run that completed the most measurement rounds is kept, or the latest
     * run in a tie. The measured values never influence this choice.
     */
    ComparisonResults forLatestCommit() {
        List<ComparisonResultLine> ofCommit = lines.stream()
                .filter(line -> line.commit().equals(lines.get(lines.size() - 1).commit()))
                .toList();
        List<ComparisonResultLine> kept = new ArrayList<>();
        ofCommit.stream().filter(line -> line.kind() == Kind.MACHINE).forEach(kept::add);
        for (ComparisonWorkload row : ComparisonWorkload.values()) {
            Map<String, List<ComparisonResultLine>> invocations = new LinkedHashMap<>();
            ofCommit.stream()
                    .filter(line -> line.row() == row && line.kind() != Kind.MACHINE)
                    .forEach(line -> invocations
                            .computeIfAbsent(line.started(), started -> new ArrayList<>())
                            .add(line));
            invocations.values().stream()
                    .reduce((earlier, later) -> roundCount(later) >= roundCount(earlier) ? later : earlier)
                    .ifPresent(kept::addAll);
        }
        return new ComparisonResults(kept);
    }

    private static long roundCount(List<ComparisonResultLine> lines) {
        return lines.stream()
                .filter(line ->
                        line.kind() == Kind.ROUND && !line.system().equals(ComparisonResultLine.SYSTEM_ARGOSY_BASELINE))
                .count();
    }

    /**
     * Returns the results that may be published. Omits the results of the baseline (another Argosy checkout). Also
     * omits the reasons for failures, because they can contain local paths.
     */
    ComparisonResults forPublication() {
        return new ComparisonResults(lines.stream()
                .filter(line -> !line.system().equals(ComparisonResultLine.SYSTEM_ARGOSY_BASELINE))
                .map(line -> line.kind() != Kind.FAILURE
                        ? line
                        : new ComparisonResultLine(
                                line.kind(),
                                line.commit(),
                                line.started(),
                                line.row(),
                                line.system(),
                                line.round(),
                                Map.of(),
                                Map.of()))
                .toList());
    }

    /** Returns these results with each row replaced that a later run in {@code update} has measured. */
    ComparisonResults updatedWith(ComparisonResults update) {
        var all = new ComparisonResults(
                Stream.concat(lines.stream(), update.lines.stream()).distinct().toList());
        List<ComparisonRow> rows = all.rows();
        return all.filter(
                line -> rows.stream().anyMatch(row -> row.results().lines.contains(line)));
    }

    /** Returns a row for each workload and other system, from the latest run that measured both it and Argosy. */
    List<ComparisonRow> rows() {
        List<String> others = lines.stream()
                .map(ComparisonResultLine::system)
                .filter(system -> !system.equals(ComparisonResultLine.ARGOSY))
                .distinct()
                .sorted()
                .toList();
        return Stream.of(ComparisonWorkload.values())
                .flatMap(workload -> others.stream().flatMap(other -> row(workload, other).stream()))
                .toList();
    }

    Optional<ComparisonRow> row(ComparisonWorkload workload, String other) {
        List<String> systems = List.of(ComparisonResultLine.ARGOSY, other);
        ComparisonResults ofRow = filter(
                line -> line.kind() == Kind.MACHINE || (line.row() == workload && systems.contains(line.system())));
        return linesMatching(Kind.ROUND, workload, other).stream()
                .map(ComparisonResultLine::started)
                .sorted(Comparator.reverseOrder())
                .map(started -> ofRow.filter(line -> line.started().equals(started)))
                .filter(run -> workload == ComparisonWorkload.DISK
                        || !run.linesMatching(Kind.ROUND, workload, ComparisonResultLine.ARGOSY)
                                .isEmpty())
                .findFirst()
                .map(run -> new ComparisonRow(workload, other, run));
    }

    private ComparisonResults filter(Predicate<ComparisonResultLine> kept) {
        return new ComparisonResults(lines.stream().filter(kept).toList());
    }

    /**
     * Returns whether the CPU time per message differs between the first and the last half of the rounds. The system
     * was then still warming up, or was disturbed.
     */
    boolean hasTrend(ComparisonWorkload row, String system) {
        List<Double> cpu = values(row, system, ComparisonMetricNames.TOTAL_CPU_PER_MESSAGE);
        double first = 0;
        double last = 0;
        for (int i = 0; i < cpu.size() / 2; i++) {
            first += cpu.get(i);
            last += cpu.get(cpu.size() - 1 - i);
        }
        return Math.max(first, last) > TREND_FACTOR * Math.min(first, last);
    }

    Optional<ComparisonResultLine> machineDescription() {
        return lines.stream().filter(line -> line.kind() == Kind.MACHINE).findFirst();
    }

    List<ComparisonResultLine> linesMatching(Kind kind, ComparisonWorkload row, String system) {
        return lines.stream()
                .filter(line -> line.kind() == kind
                        && line.row() == row
                        && line.system().equals(system))
                .toList();
    }

    /** Returns the median and range of a metric over all rounds, or empty if no round has the metric. */
    Optional<MedianAndRange> medianAndRange(ComparisonWorkload row, String system, String metric) {
        List<Double> values = values(row, system, metric);
        return values.isEmpty() ? Optional.empty() : Optional.of(MedianAndRange.of(values));
    }

    private List<Double> values(ComparisonWorkload row, String system, String metric) {
        List<Double> values = new ArrayList<>();
        for (ComparisonResultLine round : linesMatching(Kind.ROUND, row, system)) {
            Optional.ofNullable(round.figures().get(metric)).ifPresent(values::add);
        }
        return values;
    }

    boolean isWarmedUp(ComparisonWorkload row, String system) {
        return linesMatching(Kind.WARM_UP, row, system).stream().allMatch(ComparisonResults::isComplete);
    }

    static boolean isComplete(ComparisonResultLine warmUp) {
        return warmUp.figures().getOrDefault(ComparisonMetricNames.WARM_UP_STABLE, 0.0) > 0;
    }
}
