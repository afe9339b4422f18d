package io.argosy.benchmarks;

import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code argosy bench failover} command, which measures how long sends stall when the leader is killed. */
@Command(
        name = "failover",
        description = "Measures failover time: kills the leader while a producer sends, and reports the longest gap"
                + " between acknowledgements.",
        footer = "argosy bench failover --kills 3")
final class BenchFailoverCommand extends BaseBenchmarkCommand.WithTarget {

    @Option(names = "--kills", defaultValue = "5", description = "Number of times to kill the leader (default: 5)")
    private int kills;

    @Override
    public Integer call() throws Exception {
        NodeControlScript control = benchmarkOptions.requireControlScript();
        Map<String, String> parameters = topicOptions.parameters();
        parameters.put("kills", Integer.toString(kills));
        return benchmarkOptions.run(
                parameters, on -> new FailoverBenchmark(on, control).run(topicOptions.sendTargetSelector(), kills));
    }
}
