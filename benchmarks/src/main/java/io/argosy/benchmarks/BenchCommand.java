package io.argosy.benchmarks;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The {@code argosy bench} command, which groups the benchmark subcommands. */
@Command(
        name = "bench",
        description = {
            "Benchmarks a cluster. Throughput counts only acknowledged messages. Latency is measured"
                    + " from the time at which each message was scheduled to be sent.",
            "The results include the CPU and memory use of the client and the servers. They also show"
                    + " the load from other processes on the machine.",
            "To compare Argosy with other brokers, use scripts/bench.sh."
        },
        mixinStandardHelpOptions = true,
        subcommands = {
            BenchProduceCommand.class,
            BenchConsumeCommand.class,
            BenchEndToEndCommand.class,
            BenchDelayCommand.class,
            BenchFailoverCommand.class,
            BenchManyQueuesCommand.class,
            BenchIdleCommand.class,
            BenchOverloadCommand.class,
            BenchBacklogImpactCommand.class,
            BenchMachineLimitsCommand.class,
            BenchReportCommand.class
        },
        footer = "argosy bench produce --size 1024")
public final class BenchCommand implements Runnable {

    @Spec
    @SuppressWarnings("NullAway.Init") // Set by picocli before run.
    private CommandSpec spec;

    /** Creates the command. Picocli calls this constructor. */
    public BenchCommand() {}

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(),
                "a subcommand is missing: "
                        + String.join(", ", spec.subcommands().keySet()));
    }
}
