package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.argosy.embedded.PortBlockReservation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Runs {@code argosy chaos run} as a user does, with one fault and relaxed timing. A failed run keeps its directory. */
class ChaosCommandIT {

    @Test
    void leaderKillViolatesNoGuarantee() throws Exception {
        Path work = Files.createDirectories(Path.of(TestCluster.requiredProperty("argosy.work")));
        Path directory = work.resolve("chaos-command");
        Path output = work.resolve("chaos-command.log");
        RunDirectoryCleaner.delete(directory);
        try (PortBlockReservation reservation = TestCluster.claimPorts()) {
            ProcessBuilder builder = new ProcessBuilder(
                    Path.of(TestCluster.requiredProperty("argosy.home"), "scripts", "argosy")
                            .toString(),
                    "chaos",
                    "run");
            builder.command().addAll(List.of("--scenario", "S1", "--minutes", "0", "--rate", "20"));
            builder.command()
                    .addAll(List.of(
                            "--dir",
                            directory.toString(),
                            "--base-port",
                            Integer.toString(reservation.ports().namesrv())));
            builder.environment()
                    .putAll(TestCluster.withTestDefaults(
                            Map.of("CHAOS_FAULTS", "1", "JAVA_OPTS", String.join(" ", TestCluster.JVM_FLAGS))));
            Process run = builder.redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                assertThat(run.waitFor()).as("%s", Files.readString(output)).isZero();
            } finally {
                // After a timeout, this signal makes the command stop its cluster.
                run.destroy();
                run.onExit().join();
            }
        }

        JsonNode result =
                new ObjectMapper().readTree(directory.resolve("result.json").toFile());
        assertThat(result.get("faults")).hasToString("{\"KILL\":1}");
        assertThat(result.at("/totals/stored").asLong()).isPositive();
        assertThat(result.at("/totals/delivered").asLong()).isPositive();
        assertThat(result.get("anomalies")).isNotEmpty().allMatch(count -> count.asLong() == 0);
        assertThat(result.get("logs").asText()).startsWith(ReplicaLogComparer.EQUAL_LOGS);
        assertThat(directory.resolve("report.html")).isNotEmptyFile();
        RunDirectoryCleaner.delete(directory);
    }
}
