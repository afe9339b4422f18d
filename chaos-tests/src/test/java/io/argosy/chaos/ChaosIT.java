package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.chaos.flood.FloodRun;
import io.argosy.chaos.groups.GroupsRun;
import io.argosy.chaos.restore.RestoreRun;
import io.argosy.chaos.run.ChaosRun;
import io.argosy.embedded.PortBlockReservation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Each scenario of {@code scripts/chaos.sh}, with each of its faults once: no promise is broken. */
@Tag("alone")
@EnabledIfSystemProperty(
        named = "argosy.long",
        matches = "true",
        disabledReason =
                "SKIPPED: each scenario needs the whole machine for minutes; run it with scripts/verify.sh -Dargosy.long=true")
class ChaosIT {

    @AutoClose
    private final PortBlockReservation claim = TestCluster.claimPorts();

    @ParameterizedTest
    @ValueSource(
            strings = {
                "S1", "S2", "S3", "S4", "S5", "S6", "S7", "S8", "S9", "S10", "S11", "S12", "S13", "S14", "S15", "S16",
                "S17"
            })
    void noPromiseIsBroken(String scenario) throws IOException {
        Path folder = Path.of(TestCluster.required("argosy.work")).resolve("chaos");
        RunDirectoryCleaner.delete(folder);

        List<String> options = new ArrayList<>(List.of(
                "--home",
                TestCluster.required("argosy.home"),
                "--dir",
                folder.toString(),
                "--base-port",
                Integer.toString(claim.ports().namesrv()),
                "--seconds",
                "0",
                "--rate",
                "200"));
        if (scenario.equals("S9")) {
            options.addAll(List.of("--first-release", Release.LEVEL_7.unpack().toString()));
        }

        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);

        Object run = switch (scenario) {
            case "S15" -> {
                options.addAll(List.of("--unread", "20000"));
                yield new GroupsRun(out);
            }
            case "S16" -> new RestoreRun(out);
            case "S17" -> new FloodRun(out);
            default -> {
                options.addAll(List.of("--scenario", scenario));
                yield new ChaosRun(out);
            }
        };

        int exitCode = new CommandLine(run).execute(options.toArray(String[]::new));

        String report = printed.toString(StandardCharsets.UTF_8);
        assertThat(exitCode).withFailMessage(() -> report).isZero();
        System.out.print(report);
        RunDirectoryCleaner.delete(folder);
    }
}
