package io.argosy.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Prometheus' own tool for rules. */
public final class Promtool {

    /** The location of the copy that {@code scripts/setup-tests.sh} downloads. */
    private static final String DOWNLOAD_PATH = "../target/tools/prometheus/usr/bin/promtool";

    private final Path program;

    private Promtool(Path program) {
        this.program = program;
    }

    /** Skips the test if there is none. */
    public static Promtool find() {
        Optional<Path> found = Stream.concat(
                        Stream.of(System.getenv().getOrDefault("PROMTOOL", DOWNLOAD_PATH))
                                .map(file -> Path.of(file).toAbsolutePath()),
                        Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                                .map(directory -> Path.of(directory, "promtool")))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(found.isPresent(), "needs promtool; run scripts/setup-tests.sh");
        return new Promtool(found.orElseThrow());
    }

    /** What it says in the folder of the alerts; it must succeed. */
    public String run(String... arguments) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(
                        Stream.concat(Stream.of(program.toString()), Arrays.stream(arguments))
                                .toList())
                .directory(AlertRules.DIRECTORY.toFile())
                .redirectErrorStream(true);
        // One thread and fewer garbage collections need less CPU time.
        builder.environment().putAll(Map.of("GOMAXPROCS", "1", "GOGC", "400"));
        Process process = builder.start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(process.exitValue()).as(output).isZero();
            return output;
        } finally {
            process.destroyForcibly();
        }
    }
}
