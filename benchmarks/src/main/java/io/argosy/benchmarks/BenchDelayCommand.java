package io.argosy.benchmarks;

import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code argosy bench delay} command, which measures how late delayed messages are delivered. */
@Command(
        name = "delay",
        description = {
            "Sends delayed messages, and measures how late they are delivered.",
            "Use --waiting and --half to add long-delayed messages and open transactions as background load."
        },
        footer = "argosy bench delay --rate 5000 --due-seconds 30")
final class BenchDelayCommand extends BaseBenchmarkCommand {

    @Option(
            names = "--rate",
            defaultValue = "20000",
            description = "Number of messages that become due per second (default: 20000)")
    private int rate;

    @Option(
            names = "--due-seconds",
            defaultValue = "60",
            description = "Number of seconds over which the messages become due (default: 60)")
    private int dueSeconds;

    @Option(names = "--size", defaultValue = "100", description = "Body size in bytes, at least 16 (default: 100)")
    private int sizeBytes;

    @Option(
            names = "--waiting",
            defaultValue = "0",
            description = "Number of additional messages that are due in 30 days (default: 0)")
    private int waiting;

    @Option(
            names = "--half",
            defaultValue = "0",
            description =
                    "Number of additional transactional messages to send, whose transactions stay open (default: 0)")
    private int half;

    @Override
    public Integer call() throws Exception {
        Map<String, String> parameters = new TreeMap<>();
        parameters.put("ratePerSecond", Integer.toString(rate));
        parameters.put("dueSeconds", Integer.toString(dueSeconds));
        parameters.put("bodyBytes", Integer.toString(sizeBytes));
        parameters.put("waiting", Integer.toString(waiting));
        parameters.put("half", Integer.toString(half));
        DelayedMessageBenchmark.DelayWorkload shape =
                new DelayedMessageBenchmark.DelayWorkload(rate, dueSeconds, sizeBytes, waiting, half);
        return benchmarkOptions.run(
                parameters, on -> new DelayedMessageBenchmark(on, benchmarkOptions.driverSetup(Map.of())).run(shape));
    }
}
