package io.argosy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;

/** A program that runs until the test stops it. Its output stays in {@code chaos-tests/target/cluster-logs}. */
final class BackgroundProgram implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Path log;
    private final Process process;

    BackgroundProgram(String name, ProcessBuilder program, String... arguments) throws IOException {
        log = KafkaPrograms.logDirectory("programs").resolve(name + ".log");
        program.command().addAll(List.of(arguments));
        process = program.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    }

    /** Waits until the assertion holds, and fails at once if the program ends. */
    void awaitAsserted(ThrowingRunnable assertion) {
        awaitAsserted(Duration.ofSeconds(1), assertion);
    }

    void awaitAsserted(Duration pollInterval, ThrowingRunnable assertion) {
        await("see " + log)
                .atMost(TIMEOUT)
                .pollInterval(pollInterval)
                .failFast("the program has ended; see " + log, () -> !process.isAlive())
                .untilAsserted(assertion);
    }

    String output() throws IOException {
        return new String(Files.readAllBytes(log), UTF_8);
    }

    /** Returns the values of the complete output lines {@code > LABEL VALUE}. */
    List<String> reported(String label) throws IOException {
        String prefix = "> " + label + " ";
        String output = output();
        return output.substring(0, output.lastIndexOf('\n') + 1)
                .lines()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()))
                .toList();
    }

    ProcessHandle handle() {
        return process.toHandle();
    }

    long peakResidentMebibytes() throws IOException {
        String status = Files.readString(Path.of("/proc", Long.toString(process.pid()), "status"));
        return Long.parseLong(status.replaceFirst("(?s).*VmHWM:\\s*(\\d+) kB.*", "$1")) >> 10;
    }

    /** Lets the program shut down in order. */
    void stop() {
        process.destroy();
        awaitEnd();
    }

    void awaitEnd() {
        assertThat(process.onExit()).as("the end of the program; see %s", log).succeedsWithin(TIMEOUT);
    }

    @Override
    public String toString() {
        return log.toString();
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().onExit().join();
    }
}
