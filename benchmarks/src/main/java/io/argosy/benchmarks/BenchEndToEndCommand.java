package io.argosy.benchmarks;

import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code argosy bench e2e} command, which measures the latency from producer to consumer. */
@Command(
        name = "e2e",
        description = "Measures end-to-end latency from producer to consumer at a fixed rate.",
        footer = "argosy bench e2e --rate 1000")
final class BenchEndToEndCommand extends BaseBenchmarkCommand.WithTarget {

    @Option(names = "--rate", defaultValue = "1000", description = "Messages per second (default: 1000)")
    private double rate;

    @Override
    public Integer call() throws Exception {
        LoadGenerator.LoadProfile profile =
                LoadGenerator.LoadProfile.paced(topicOptions.sendTargetSelector(), topicOptions.sizeBytes(), rate);
        Map<String, String> parameters = topicOptions.parameters();
        parameters.put("ratePerSecond", Double.toString(rate));
        return benchmarkOptions.run(parameters, on -> new EndToEndLatencyBenchmark(on).run(profile));
    }
}
