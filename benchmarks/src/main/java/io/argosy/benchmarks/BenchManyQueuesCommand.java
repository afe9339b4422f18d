package io.argosy.benchmarks;

import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code argosy bench many} command, which measures the cost of many queues. */
@Command(
        name = "many",
        description =
                "Measures the cost of many queues: idle CPU and memory, latency at a fixed rate, peak throughput and"
                        + " restart time.",
        footer = "argosy bench many --topics 100 --queues 8")
final class BenchManyQueuesCommand extends BaseBenchmarkCommand.WithTarget {

    @Option(
            names = "--rate",
            defaultValue = "20000",
            description = "Total messages per second across all queues (default: 20000)")
    private double rate;

    @Option(
            names = "--in-flight",
            defaultValue = "0",
            description = "Maximum in-flight messages while measuring peak throughput. With 0, the client's own"
                    + " limit applies")
    private int inFlight;

    @Option(
            names = "--threads",
            defaultValue = "1",
            description = "Number of sending threads while measuring peak throughput (default: 1)")
    private int threads;

    @Override
    public Integer call() throws Exception {
        LoadGenerator.LoadProfile paced =
                LoadGenerator.LoadProfile.paced(topicOptions.sendTargetSelector(), topicOptions.sizeBytes(), rate);
        LoadGenerator.LoadProfile flatOut = LoadGenerator.LoadProfile.unthrottled(
                topicOptions.sendTargetSelector(), topicOptions.sizeBytes(), threads, inFlight);
        Map<String, String> parameters = topicOptions.parameters();
        parameters.put("ratePerSecond", Double.toString(rate));
        return benchmarkOptions.run(parameters, on -> new ManyQueuesBenchmark(on).run(paced, flatOut));
    }
}
