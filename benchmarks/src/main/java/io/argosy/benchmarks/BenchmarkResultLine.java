package io.argosy.benchmarks;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;

/** One benchmark result with its settings, formatted as a JSON line or as a table. */
record BenchmarkResultLine(
        String command,
        Map<String, String> labels,
        Instant timestamp,
        String driver,
        Map<String, String> options,
        Map<String, String> parameters,
        WarmUpAndMeasureTimes timing,
        BenchmarkResult result) {

    private static final int FORMAT_VERSION = 1;
    private static final ObjectMapper MAPPER = new ObjectMapper();

    ObjectNode toJson() {
        ObjectNode line =
                MAPPER.createObjectNode().put("format", FORMAT_VERSION).put("command", command);
        labels.forEach(line::put);
        line.put("at", timestamp.toString()).put("driver", driver);
        ObjectNode settings = line.putObject("options");
        options.forEach(settings::put);
        ObjectNode given = line.putObject("parameters");
        parameters.forEach(given::put);
        line.put("warmUpSeconds", timing.warmUp().toMillis() / 1e3);
        line.put("wantedSeconds", timing.measurementDuration().toMillis() / 1e3);
        line.put("processors", Runtime.getRuntime().availableProcessors());
        result.intervals()
                .ifPresent(slices -> line.put("slicesQuiet", slices.undisturbedIntervalCount())
                        .put("slices", slices.count()));
        ObjectNode figures = line.putObject("figures");
        result.metrics.forEach((name, value) -> figures.put(name, rounded(value)));
        result.encodedHistogram().ifPresent(text -> line.put("latencies", text));
        return line;
    }

    String formatTable() {
        StringBuilder text = new StringBuilder();
        result.metrics.forEach(
                (name, value) -> text.append(String.format(Locale.ROOT, "%-32s %,18.2f%n", name, value)));
        result.intervals()
                .ifPresent(slices -> text.append(String.format(
                        Locale.ROOT,
                        "%-32s %18s%n",
                        "quiet slices",
                        slices.undisturbedIntervalCount() + "/" + slices.count()
                                + (slices.hasUndisturbedInterval() ? "" : " NOISY"))));
        return text.toString();
    }

    private static double rounded(double value) {
        return Math.round(value * 1000) / 1000.0;
    }
}
