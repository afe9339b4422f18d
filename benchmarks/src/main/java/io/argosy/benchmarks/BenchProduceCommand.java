package io.argosy.benchmarks;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code argosy bench produce} command, which measures producer throughput and latency. */
@Command(
        name = "produce",
        description = {
            "Measures producer throughput and CPU use: at maximum speed, at a fixed rate (open loop) or one"
                    + " message at a time.",
            "At a fixed rate or with one message at a time, the command also measures latency."
        },
        footer = {"argosy bench produce --size 1024", "argosy bench produce --rate 10000"})
final class BenchProduceCommand extends BaseBenchmarkCommand.WithTarget {

    @Option(
            names = "--rate",
            defaultValue = "0",
            description =
                    "Messages per second, sent on schedule without waiting for responses; 0 sends at maximum speed"
                            + " (default: 0)")
    private double rate;

    @Option(
            names = "--in-flight",
            defaultValue = "0",
            description = "Maximum in-flight messages. Use 1 to send one message at a time. With 0, the client's own"
                    + " limit applies (default: 0)")
    private int inFlight;

    @Option(names = "--threads", defaultValue = "1", description = "Number of sending threads (default: 1)")
    private int threads;

    @Option(
            names = "--producers",
            defaultValue = "1",
            description = "Number of producers, each with its own connections (default: 1)")
    private int producers;

    @Option(
            names = "--disk-limit",
            paramLabel = "DIR",
            description = "Directory in which to measure the raw disk throughput after the run, for comparison. The"
                    + " measurement imitates the servers' write pattern, so it requires the servers' metrics")
    private @Nullable Path diskDirectory;

    @Override
    public Integer call() throws Exception {
        LoadGenerator.LoadProfile profile = new LoadGenerator.LoadProfile(
                topicOptions.sendTargetSelector(), topicOptions.sizeBytes(), rate, threads, inFlight, false, 0);
        Map<String, String> parameters = topicOptions.parameters();
        parameters.put("ratePerSecond", Double.toString(rate));
        parameters.put("inFlight", Integer.toString(inFlight));
        parameters.put("threads", Integer.toString(threads));
        parameters.put("producers", Integer.toString(producers));
        return benchmarkOptions.run(
                parameters,
                on -> new ProducerBenchmark(on).run(profile, producers, Optional.ofNullable(diskDirectory)));
    }
}
