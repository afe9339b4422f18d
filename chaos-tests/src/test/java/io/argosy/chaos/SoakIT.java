package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.wire.testing.LongRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs a short form of {@code scripts/soak.sh}, with default JVM settings and election timeouts. */
@LongRun
class SoakIT {

    @Test
    @Timeout(600)
    void clusterStaysHealthyThroughManyTrims() throws Exception {
        Path directory = TestCluster.workPath("soak");
        String arguments = "--minutes 2 --warm-up 60 --rate 5000 --log-size 512 --trims 3";

        String output = ChaosScenarioRunner.assertScriptSucceeds("scripts/soak.sh", arguments, directory, Map.of());

        assertThat(output).containsPattern("heap of a stalled push consumer .* for \\d{4,} messages");
        assertThat(Files.readAllLines(directory.resolve("soak.csv"))).hasSizeGreaterThan(10);
        assertThat(directory.resolve("soak.svg"))
                .content()
                .contains("send_p99_ms")
                .doesNotContain("NaN");
    }
}
