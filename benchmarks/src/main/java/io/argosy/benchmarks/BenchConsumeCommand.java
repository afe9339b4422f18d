package io.argosy.benchmarks;

import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code argosy bench consume} command, which measures consumer throughput. */
@Command(
        name = "consume",
        description =
                "Measures consumer throughput: fills a topic, then consumes it from the first message to the last.",
        footer = "argosy bench consume --messages 100000")
final class BenchConsumeCommand extends BaseBenchmarkCommand.WithTarget {

    @Option(
            names = "--messages",
            defaultValue = "1000000",
            description = "Number of messages to put in the topic (default: 1000000)")
    private long messages;

    @Option(
            names = "--times",
            defaultValue = "4",
            description = "Number of times to consume the topic; the first pass is a warm-up (default: 4)")
    private int times;

    @Option(
            names = "--in-flight",
            defaultValue = "0",
            description = "Maximum in-flight messages while filling the topic. With 0, the client's own limit"
                    + " applies (default: 0)")
    private int inFlight;

    @Option(names = "--threads", defaultValue = "1", description = "Number of threads that fill the topic (default: 1)")
    private int threads;

    @Override
    public Integer call() throws Exception {
        LoadGenerator.LoadProfile fill = LoadGenerator.LoadProfile.unthrottled(
                        topicOptions.sendTargetSelector(), topicOptions.sizeBytes(), threads, inFlight)
                .withLimit(messages);
        Map<String, String> parameters = topicOptions.parameters();
        parameters.put("messages", Long.toString(messages));
        return benchmarkOptions.run(parameters, on -> new BacklogReadBenchmark(on).run(fill, times));
    }
}
