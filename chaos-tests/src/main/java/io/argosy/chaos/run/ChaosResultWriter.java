package io.argosy.chaos.run;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.argosy.chaos.history.GuaranteeViolation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;

/** Writes the statistics of a run as JSON, for {@link ResultTable} and other tools. */
final class ChaosResultWriter {

    private ChaosResultWriter() {}

    static void write(Path file, ChaosRunResult outcome) throws IOException {
        Map<GuaranteeViolation, Long> anomalies = new EnumMap<>(GuaranteeViolation.class);
        for (GuaranteeViolation kind : GuaranteeViolation.values()) {
            anomalies.put(kind, outcome.anomalies().count(kind));
        }
        Map<String, Object> result = new LinkedHashMap<>();
        result.put("scenario", outcome.scenario());
        result.put("seed", outcome.seed());
        result.put("passed", outcome.passed());
        result.put("seconds", outcome.durationSeconds());
        result.put("faults", outcome.faultCounts());
        result.put("failovers", outcome.failovers());
        result.put("totals", outcome.totals());
        result.put("anomalies", anomalies);
        result.put("gaps", outcome.writeGaps());
        result.put("logs", outcome.logComparison());
        new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT).writeValue(file.toFile(), result);
    }
}
