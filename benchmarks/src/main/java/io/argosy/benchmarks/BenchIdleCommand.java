package io.argosy.benchmarks;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code argosy bench idle} command, which measures the resource use of idle servers. */
@Command(
        name = "idle",
        description = "Measures the CPU and memory use of idle servers after a period of load.",
        footer = "argosy bench idle --pids data")
final class BenchIdleCommand extends BaseBenchmarkCommand.WithTarget {

    @Option(
            names = "--in-flight",
            defaultValue = "0",
            description = "Maximum in-flight messages during the initial load. With 0, the client's own limit applies")
    private int inFlight;

    @Override
    public Integer call() throws Exception {
        benchmarkOptions.requireServerPids();
        LoadGenerator.LoadProfile profile = LoadGenerator.LoadProfile.unthrottled(
                topicOptions.sendTargetSelector(), topicOptions.sizeBytes(), 1, inFlight);
        return benchmarkOptions.run(topicOptions.parameters(), on -> new IdleUsageBenchmark(on).run(profile));
    }
}
