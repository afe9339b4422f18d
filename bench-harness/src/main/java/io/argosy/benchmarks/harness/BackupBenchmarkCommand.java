package io.argosy.benchmarks.harness;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
        PROMOTION,
        OFFLOAD,
        RECOVERY,
        READS
    }

    @Mixin
    private final ScriptedBenchmarkOptions options = new ScriptedBenchmarkOptions();

    @Option(names = "--backup-dir", required = true)
    private Path backupDirectory = Path.of("");

    @Option(names = "--parts", required = true, split = ",")
    private List<Part> parts = List.of();

    @Option(names = "--replicas")
    private int replicas = BackupBenchmarkCluster.REPLICAS;

    @Override
    public Integer call() throws Exception {
        for (Part part : parts) {
            System.out.println("==> " + part.name().toLowerCase(Locale.ROOT));
            var setup = new BackupBenchmarkCluster.Setup(options.directory(), backupDirectory, options.basePort());
            BackupBenchmark benchmark = new BackupBenchmark(
                    setup,
                    options.megabytesPerSecondOr(50),
                    options.roundsOr(part == Part.LATENCY ? 40 : 2),
                    options.scaleFactor());
            switch (part) {
                case LATENCY -> benchmark.measureLatency(replicas);
                case MEMORY -> benchmark.measureMemory();
                case REPLAY -> benchmark.measureReplay();
                case PROMOTION -> benchmark.measurePromotion();
                case OFFLOAD -> new OffloadBenchmark(setup, options.scaleFactor()).measure(options.roundsOr(8));
                case RECOVERY ->
                    new OffloadedRecoveryBenchmark(setup, options.scaleFactor()).measure(options.roundsOr(1));
                case READS -> new OffloadedReadBenchmark(setup, options.scaleFactor()).measure(options.roundsOr(4));
            }
        }
        return 0;
    }
}
