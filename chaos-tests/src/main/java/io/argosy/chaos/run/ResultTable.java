package io.argosy.chaos.run;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.chaos.history.GuaranteeViolation;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;

/** Prints a Markdown table that summarizes the {@code result.json} files of several runs. */
public final class ResultTable {

    private static final List<String> HEADERS = List.of(
            "run",
            "minutes",
            "faults",
            "new leaders",
            "sent",
            "acknowledged",
            "lost",
            "duplicated",
            "out of order",
            "phantom",
            "other",
            "delivered again",
            "unknown");

    private ResultTable() {}

    /** Prints the table for the result files given as arguments. */
    public static void main(String[] files) throws IOException {
        List<JsonNode> runs = new ArrayList<>();
        for (String file : files) {
            runs.add(new ObjectMapper().readTree(new File(file)));
        }
        print(runs, System.out);
    }

    static void print(List<JsonNode> runs, PrintStream out) {
        printLine(out, HEADERS);
        printLine(out, HEADERS.stream().map(head -> "---").toList());
        long[] sums = new long[HEADERS.size() - 1];
        for (JsonNode run : runs) {
            long[] figures = columnValues(run);
            Arrays.setAll(sums, i -> sums[i] + figures[i]);
            printRow(
                    out,
                    run.get("scenario").asText() + ", seed " + run.get("seed").asLong(),
                    figures);
        }
        printRow(out, "all", sums);
        TreeMap<String, Long> faults = new TreeMap<>();
        for (JsonNode run : runs) {
            run.get("faults")
                    .properties()
                    .forEach(kind -> faults.merge(
                            kind.getKey().toLowerCase(Locale.ROOT),
                            kind.getValue().asLong(),
                            Long::sum));
        }
        out.println();
        out.println("Faults by class: "
                + faults.entrySet().stream()
                        .map(kind -> kind.getKey() + " " + kind.getValue())
                        .collect(Collectors.joining(", ")));
    }

    private static long[] columnValues(JsonNode run) {
        JsonNode totals = run.get("totals");
        long lost = countAnomalies(
                run,
                GuaranteeViolation.LOST,
                GuaranteeViolation.UNDELIVERED,
                GuaranteeViolation.LETTER_LOST,
                GuaranteeViolation.LETTER_EARLY);
        long duplicated = countAnomalies(
                run, GuaranteeViolation.TWICE, GuaranteeViolation.LETTER_TWICE, GuaranteeViolation.PROCESSED_TWICE);
        long disorder = countAnomalies(
                run,
                GuaranteeViolation.DISORDER,
                GuaranteeViolation.OVERTAKEN,
                GuaranteeViolation.AT_ONCE,
                GuaranteeViolation.SKIPPED);
        long phantom =
                countAnomalies(run, GuaranteeViolation.PHANTOM, GuaranteeViolation.ABORTED, GuaranteeViolation.CORRUPT);
        return new long[] {
            Math.round(run.get("seconds").asLong() / 60.0),
            StreamSupport.stream(run.get("faults").spliterator(), false)
                    .mapToLong(JsonNode::asLong)
                    .sum(),
            run.get("failovers").asLong(),
            totals.get("sent").asLong(),
            totals.get("stored").asLong(),
            lost,
            duplicated,
            disorder,
            phantom,
            countAnomalies(run, GuaranteeViolation.values()) - lost - duplicated - disorder - phantom,
            totals.get("again").asLong(),
            totals.get("unknown").asLong()
        };
    }

    private static long countAnomalies(JsonNode run, GuaranteeViolation... kinds) {
        return Arrays.stream(kinds)
                // Count a missing field as 0, because result files from earlier versions lack some kinds of anomaly.
                .mapToLong(kind -> run.get("anomalies").path(kind.name()).asLong())
                .sum();
    }

    private static void printRow(PrintStream out, String name, long[] figures) {
        List<String> cells = new ArrayList<>(List.of(name));
        Arrays.stream(figures).forEach(figure -> cells.add(String.format(Locale.ROOT, "%,d", figure)));
        printLine(out, cells);
    }

    private static void printLine(PrintStream out, List<String> cells) {
        out.println("| " + String.join(" | ", cells) + " |");
    }
}
