package io.argosy.benchmarks.harness;

import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code reserve} command. It is called by scripts/bench-reserve.sh, which documents and validates the options. The
 * working directory must be the root of a checkout. The {@code argosy} command-line tool does not offer this command.
 */
@Command(name = "reserve", description = "Measures what keeping messages beyond the log costs.")
final class ReserveBenchmarkCommand implements Callable<Integer> {

    enum Part {
        LATENCY,
        MEMORY,
        HISTORY,
        QUEUES,
        FULL,
        UNREAD
    }

    @Mixin
    private final ScriptedBenchmarkOptions options = new ScriptedBenchmarkOptions();

    @Option(names = "--parts", required = true, split = ",")
    private List<Part> parts = List.of();

    @Override
    public Integer call() throws Exception {
        var backlog = new MovedBacklogBenchmark(options.directory(), options.basePort(), options.scaleFactor());
        var history = new HistoryBenchmark(options.directory(), options.basePort(), options.scaleFactor());
        for (Part part : parts) {
            System.out.println("==> " + part.name().toLowerCase(Locale.ROOT));
            switch (part) {
                case LATENCY -> backlog.measureLatency(options.megabytesPerSecondOr(40), options.roundsOr(4));
                case MEMORY -> backlog.measureMemory();
                case HISTORY -> history.measureGrowth();
                case QUEUES -> history.measureManyQueues();
                case FULL, UNREAD ->
                    new FullStorageBenchmark(
                                    options.directory(), options.basePort(), options.scaleFactor(), part == Part.FULL)
                            .measure(options.roundsOr(4));
            }
        }
        return 0;
    }
}
