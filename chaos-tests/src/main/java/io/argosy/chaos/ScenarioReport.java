package io.argosy.chaos;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.argosy.chaos.history.GuaranteeViolation;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Prints the progress and the verdict of a scenario that has its own checker, and writes its {@code result.json}. */
public final class ScenarioReport {

    /**
     * The component names are fields of {@code result.json}.
     *
     * @param again the number of duplicates
     * @param unknown the number of sends without an acknowledgement
     */
    public record Totals(long sent, long stored, long again, long unknown) {}

    private final String scenario;
    private final PrintStream out;
    private final long startMillis = System.currentTimeMillis();
    private final Map<String, Integer> faultCounts = new TreeMap<>();
    private final List<String> problems = new ArrayList<>();
    private int failovers;

    public ScenarioReport(String scenario, PrintStream out) {
        this.scenario = scenario;
        this.out = out;
    }

    /** Prints the text after the elapsed time. */
    public void print(String text) {
        out.printf(Locale.ROOT, "%4d s  %s%n", elapsedSeconds(), text.strip().replace("\n", "\n        "));
    }

    /** Makes the verdict a failure unless the condition holds. The run continues. */
    public void require(boolean holds, String problem) {
        if (!holds) {
            problems.add(problem);
        }
    }

    public void countFault(String kind) {
        faultCounts.merge(kind, 1, Integer::sum);
    }

    public void countLeaderKill() {
        countFault("KILL");
        failovers++;
    }

    /** Prints the verdict, writes {@code result.json}, and returns whether the run passed. */
    public boolean finish(Path directory, long seed, Map<GuaranteeViolation, Long> violations, Totals totals)
            throws IOException {
        problems.forEach(out::println);
        boolean passed = violations.isEmpty() && problems.isEmpty();
        out.println(passed ? "PASSED" : "FAILED");
        ObjectMapper mapper = new ObjectMapper();
        ObjectNode result = mapper.createObjectNode().put("scenario", scenario).put("seed", seed);
        result.put("passed", passed).put("seconds", elapsedSeconds()).put("failovers", failovers);
        result.putPOJO("anomalies", violations).putPOJO("faults", faultCounts).putPOJO("totals", totals);
        mapper.writerWithDefaultPrettyPrinter()
                .writeValue(directory.resolve("result.json").toFile(), result);
        return passed;
    }

    private long elapsedSeconds() {
        return (System.currentTimeMillis() - startMillis) / 1000;
    }
}
