package io.argosy.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.argosy.cli.ArgosyMain;
import io.argosy.embedded.PortBlockReservation;
import io.argosy.examples.ExamplesCluster;
import io.argosy.wire.testing.Host;
import io.argosy.wire.testing.KafkaProbe;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the testing guide's script for the CI of other languages. */
final class CiScriptTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Stands for an application's tests: reports its variables, and fails when its input ends. */
    private static final String TEST_COMMAND = "printenv ARGOSY_ENDPOINTS ARGOSY_SECRET_FILE KAFKA_BOOTSTRAP_SERVERS"
            + " >partial; mv partial variables; cat; exit 42";

    @TempDir
    private Path directory;

    static Page.Block script() throws IOException {
        return Page.section("docs/guides/testing.md", "CI for other languages").get(0);
    }

    @Test
    void testsGetAReadyClusterThatIsRemovedEvenIfTheyFail() throws Exception {
        try (PortBlockReservation ports = PortBlockReservation.take(1)) {
            Process script = start("exec '%s' %s -Djava.io.tmpdir=\"$PWD\" %s \"$@\" --base-port %s"
                    .formatted(
                            Machines.JAVA,
                            String.join(" ", Machines.JVM_OPTIONS),
                            ArgosyMain.class.getName(),
                            ports.ports().namesrv()));
            List<ProcessHandle> children = List.of();
            try {
                Path file = directory.resolve("variables");
                await().atMost(TIMEOUT).until(() -> Files.exists(file) || !script.isAlive());
                children = script.children().toList();
                assertThat(file).as(output()).exists();
                List<String> variables = Files.readAllLines(file);
                ExamplesCluster.Outcome created = ExamplesCluster.run(
                        List.of("topic", "create", "orders"),
                        List.of("--endpoints=" + variables.get(0), "--secret-file=" + variables.get(1)));
                assertThat(created.exitCode()).as(created.err()).isZero();
                assertThat(variables.get(2).split(",", -1)).hasSize(3).allSatisfy(KafkaProbe::assertResponds);

                script.getOutputStream().close();

                assertExitsAndRemovesItsFiles(script, 42);
                assertThat(children).isNotEmpty().noneMatch(ProcessHandle::isAlive);
            } finally {
                kill(script);
                children.forEach(ProcessHandle::destroyForcibly);
            }
        }
    }

    @Test
    void failedStartShowsItsReasonAndRunsNoTests() throws Exception {
        Process script = start("echo 'no space left' >&2; exit 7");
        try {
            assertExitsAndRemovesItsFiles(script, 1);
            assertThat(output()).contains("no space left");
            assertThat(directory.resolve("variables")).doesNotExist();
        } finally {
            kill(script);
        }
    }

    /** @param launcher the shell commands of the {@code argosy} on the script's PATH */
    private Process start(String launcher) throws IOException {
        Host.assumeLinux("the GNU tools that the manual's shell blocks use");
        Path argosy = Files.writeString(directory.resolve("argosy"), "#!/bin/sh\n" + launcher + "\n");
        Files.setPosixFilePermissions(argosy, PosixFilePermissions.fromString("rwx------"));
        Files.writeString(directory.resolve("with-argosy.sh"), script().text());
        ProcessBuilder builder = new ProcessBuilder("bash", "with-argosy.sh", "sh", "-c", TEST_COMMAND)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile());
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(variable -> variable.startsWith("ARGOSY_"));
        environment.merge("PATH", directory.toString(), (path, first) -> first + File.pathSeparator + path);
        environment.put("CLASSPATH", System.getProperty("java.class.path"));
        environment.put(
                "TMPDIR", Files.createDirectory(directory.resolve("tmp")).toString());
        return builder.start();
    }

    private void assertExitsAndRemovesItsFiles(Process script, int exitCode) throws IOException {
        assertThat(script.onExit()).succeedsWithin(TIMEOUT);
        assertThat(script.exitValue()).as(output()).isEqualTo(exitCode);
        assertThat(directory.resolve("tmp")).isEmptyDirectory();
    }

    private String output() throws IOException {
        return Files.readString(directory.resolve("output"));
    }

    private static void kill(Process script) {
        script.descendants().forEach(ProcessHandle::destroyForcibly);
        script.destroyForcibly();
    }
}
