package io.argosy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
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
        await("see " + log)
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .failFast("the program has ended; see " + log, () -> !process.isAlive())
                .untilAsserted(assertion);
    }

    /** Lets the program shut down in order. */
    void stop() {
        process.destroy();
        assertThat(process.onExit()).as("the end of the program; see %s", log).succeedsWithin(TIMEOUT);
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().onExit().join();
    }
}
