package io.argosy.benchmarks.harness;

import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of a benchmark with its own {@link MeasuredCluster}. The calling script documents and validates them. */
final class ScriptedBenchmarkOptions {

    @Option(names = "--dir", required = true)
    private Path directory = Path.of("");

    @Option(names = "--base-port", required = true)
    private int basePort;

    @Option(names = "--rate")
    private @Nullable Integer megabytesPerSecond;

    @Option(names = "--rounds")
    private @Nullable Integer rounds;

    @Option(names = "--time-percent", defaultValue = "100")
    private int timePercent;

    Path directory() {
        return directory;
    }

    int basePort() {
        return basePort;
    }

    int megabytesPerSecondOr(int defaultRate) {
        return Objects.requireNonNullElse(megabytesPerSecond, defaultRate);
    }

    int roundsOr(int defaultRounds) {
        return Objects.requireNonNullElse(rounds, defaultRounds);
    }

    /** Returns the factor by which durations and data sizes are multiplied. */
    double scaleFactor() {
        return timePercent / 100.0;
    }
}
