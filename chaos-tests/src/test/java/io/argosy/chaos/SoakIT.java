package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.embedded.PortBlockReservation;
import io.argosy.wire.testing.LongRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs a short form of {@code scripts/soak.sh}, with default JVM settings and election timeouts. */
@LongRun
class SoakIT {

    @Test
    @Timeout(600)
    void clusterStaysHealthyThroughManyTrims() throws Exception {
        Path work = Files.createDirectories(Path.of(TestCluster.requiredProperty("argosy.work")));
        Path directory = work.resolve("soak");
        Path output = work.resolve("soak.log");
        try (PortBlockReservation reservation = TestCluster.claimPorts()) {
            ProcessBuilder builder =
                    new ProcessBuilder(TestCluster.requiredProperty("argosy.home") + "/scripts/soak.sh");
            builder.command()
                    .addAll(List.of("--minutes 2 --warm-up 60 --rate 5000 --log-size 512 --trims 3".split(" ", -1)));
            builder.command()
                    .addAll(List.of(
                            "--dir",
                            directory.toString(),
                            "--base-port",
                            Integer.toString(reservation.ports().namesrv())));
            Process run = builder.redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                assertThat(run.waitFor()).as("%s", Files.readString(output)).isZero();
            } finally {
                // After a timeout, this signal makes the script stop its cluster.
                run.destroy();
                run.onExit().join();
            }
        }

        assertThat(Files.readAllLines(directory.resolve("soak.csv"))).hasSizeGreaterThan(10);
        assertThat(directory.resolve("soak.svg"))
                .content()
                .contains("send_p99_ms")
                .doesNotContain("NaN");
    }
}
