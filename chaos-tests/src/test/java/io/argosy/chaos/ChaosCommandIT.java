package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Runs {@code argosy chaos run} with one fault, one client and relaxed timing. A failed run keeps its directory. */
@LongRun
class ChaosCommandIT {

    @Test
    void leaderKillViolatesNoGuarantee() throws Exception {
        Path directory = TestCluster.workPath("chaos-command");
        RunDirectoryCleaner.delete(directory);
        Map<String, String> environment =
                TestCluster.withTestDefaults(Map.of("CHAOS_FAULTS", "1", "CHAOS_ARGOSY_CLIENT_ONLY", "true"));
        // The script accepts nine digits.
        int seed = Math.floorMod(ChaosScenarioRunner.seed(), 1_000_000_000);

        ChaosScenarioRunner.assertScriptSucceeds(
                "scripts/argosy",
                "chaos run --scenario S1 --minutes 0 --rate 10 --seed " + seed,
                directory,
                environment);

        JsonNode result =
                new ObjectMapper().readTree(directory.resolve("result.json").toFile());
        assertThat(result.get("seed").asInt()).isEqualTo(seed);
        assertThat(result.get("faults")).hasToString("{\"KILL\":1}");
        assertThat(result.get("totals").fieldNames()).toIterable().contains("unknown", "unknownButStored", "again");
        assertThat(result.at("/totals/stored").asLong()).isPositive();
        assertThat(result.at("/totals/delivered").asLong()).isPositive();
        assertThat(result.get("anomalies")).isNotEmpty().allMatch(count -> count.asLong() == 0);
        assertThat(result.get("logs").asText()).startsWith(ReplicaLogComparer.EQUAL_LOGS_MESSAGE);
        assertThat(directory.resolve("report.html")).isNotEmptyFile();
        RunDirectoryCleaner.delete(directory);
    }
}
