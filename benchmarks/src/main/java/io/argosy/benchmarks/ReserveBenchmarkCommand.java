package io.argosy.benchmarks;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code reserve} command. It is called by scripts/bench-reserve.sh, which documents and validates the options. The
 * working directory must be the root of a checkout. The {@code argosy} command-line tool does not offer this command.
 */
@Command(name = "reserve", description = "Measures the accounting of bytes per topic, and the reserve pool.")
final class ReserveBenchmarkCommand implements Callable<Integer> {

    enum Part {
        ACCOUNTING,
        LATENCY,
        MEMORY
    }

    @Option(names = "--dir", required = true)
    private Path directory = Path.of("");

    @Option(names = "--base-port", required = true)
    private int basePort;

    @Option(names = "--parts", required = true, split = ",")
    private List<Part> parts = List.of();

    @Option(names = "--rate", defaultValue = "40")
    private int megabytesPerSecond;

    @Option(names = "--queues", defaultValue = "64")
    private int queues;

    @Option(names = "--rounds")
    private @Nullable Integer rounds;

    @Option(names = "--time-percent", defaultValue = "100")
    private int timePercent;

    @Override
    public Integer call() throws Exception {
        double scale = timePercent / 100.0;
        ReservePoolBenchmark pool = new ReservePoolBenchmark(directory, basePort, scale);
        for (Part part : parts) {
            System.out.println("==> " + part.name().toLowerCase(Locale.ROOT));
            switch (part) {
                case ACCOUNTING ->
                    new AccountingBenchmark(directory, basePort, queues, Objects.requireNonNullElse(rounds, 12), scale)
                            .run();
                case LATENCY -> pool.latency(megabytesPerSecond, Objects.requireNonNullElse(rounds, 4));
                case MEMORY -> pool.memory();
            }
        }
        return 0;
    }
}
