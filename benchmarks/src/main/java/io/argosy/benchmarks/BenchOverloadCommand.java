package io.argosy.benchmarks;

import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code argosy bench overload} command, which sends faster than the cluster's peak throughput. */
@Command(
        name = "overload",
        description = "Sends faster than the cluster's peak throughput, and measures acknowledged messages,"
                + " rejected messages and memory use.",
        footer = "argosy bench overload --factor 2")
final class BenchOverloadCommand extends BaseBenchmarkCommand.WithTarget {

    @Option(names = "--producers", defaultValue = "4", description = "Number of producers (default: 4)")
    private int producers;

    @Option(
            names = "--factor",
            defaultValue = "3",
            description = "Send rate, as a multiple of the measured peak throughput (default: 3)")
    private double factor;

    @Override
    public Integer call() throws Exception {
        LoadGenerator.LoadProfile peak = LoadGenerator.LoadProfile.unthrottled(
                topicOptions.sendTargetSelector(), topicOptions.sizeBytes(), 1, 0);
        Map<String, String> parameters = topicOptions.parameters();
        parameters.put("producers", Integer.toString(producers));
        parameters.put("factor", Double.toString(factor));
        return benchmarkOptions.run(parameters, on -> {
            // Use producers that fail instead of blocking when their buffer is full. Blocking would slow them down to
            // the cluster's peak throughput, so there would be no overload.
            try (Driver impatient = benchmarkOptions.openDriver(Map.of("maxBlockMillis", "0"))) {
                return new OverloadBenchmark(on).run(peak, impatient, producers, factor);
            }
        });
    }
}
