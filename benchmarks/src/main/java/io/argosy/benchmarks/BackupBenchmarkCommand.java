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
 * The {@code backup} command, which runs a {@link BackupBenchmark}. It is called by scripts/bench-backup.sh, which
 * documents and validates the options. The working directory must be the root of a checkout. The {@code argosy}
 * command-line tool does not offer this command.
 */
@Command(name = "backup", description = "Measures the continuous backup, the replay and the promotion of a standby.")
final class BackupBenchmarkCommand implements Callable<Integer> {

    enum Part {
        LATENCY,
        MEMORY,
        REPLAY,
        PROMOTION
    }

    @Option(names = "--dir", required = true)
    private Path directory = Path.of("");

    @Option(names = "--backup-dir", required = true)
    private Path backupDirectory = Path.of("");

    @Option(names = "--base-port", required = true)
    private int basePort;

    @Option(names = "--parts", required = true, split = ",")
    private List<Part> parts = List.of();

    @Option(names = "--rate", defaultValue = "50")
    private int megabytesPerSecond;

    @Option(names = "--rounds")
    private @Nullable Integer rounds;

    @Option(names = "--time-percent", defaultValue = "100")
    private int timePercent;

    @Override
    public Integer call() throws Exception {
        for (Part part : parts) {
            System.out.println("==> " + part.name().toLowerCase(Locale.ROOT));
            BackupBenchmark benchmark = new BackupBenchmark(
                    new BackupBenchmarkCluster.Setup(directory, backupDirectory, basePort),
                    megabytesPerSecond,
                    Objects.requireNonNullElse(rounds, part == Part.LATENCY ? 4 : 2),
                    timePercent / 100.0);
            switch (part) {
                case LATENCY -> benchmark.latency();
                case MEMORY -> benchmark.memory();
                case REPLAY -> benchmark.replay();
                case PROMOTION -> benchmark.promotion();
            }
        }
        return 0;
    }
}
