package io.argosy.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.chaos.history.AnomalyCollector;
import io.argosy.chaos.history.ChaosHistoryChecker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files that {@code argosy chaos run} writes. */
class ChaosReportFilesTest {

    @Test
    void resultKeepsItsFieldNamesAndTheReportNamesTheFault(@TempDir Path directory) throws IOException {
        var kill =
                new InjectedFaultResult(BrokerProcessFaults.KILL_LEADER, 1000, 2000, Map.of(), true, Optional.empty());
        var totals = new ChaosHistoryChecker.Totals(8, 7, 6, 5, 4, 3, 2, 1);
        var outcome = new ChaosRunResult(
                ChaosScenario.S1,
                42,
                3,
                List.of(kill),
                totals,
                new AnomalyCollector(),
                true,
                "equal logs",
                Optional.empty(),
                false);
        Path json = directory.resolve("result.json");
        Path html = directory.resolve("report.html");

        ChaosResultWriter.write(json, outcome);
        ChaosHtmlReport.write(html, outcome, new AckLatencyTimeline(), Map.of());

        JsonNode result = new ObjectMapper().readTree(json.toFile());
        assertThat(result.get("seed").asInt()).isEqualTo(42);
        assertThat(result.get("faults")).hasToString("{\"KILL\":1}");
        assertThat(List.of("stored", "unknown", "unknownButStored", "delivered", "again"))
                .extracting(name -> result.at("/totals/" + name).asInt())
                .containsExactly(7, 5, 4, 3, 2);
        assertThat(result.get("anomalies")).isNotEmpty().allMatch(count -> count.asLong() == 0);
        assertThat(result.get("logs").asText()).isEqualTo("equal logs");
        assertThat(html).content().contains("seed 42", "kill -9 of the leader");
    }
}
