package io.argosy.benchmarks;

import picocli.CommandLine;

/** {@code argosy bench} for the benchmark scripts, with the additional commands that only they use. */
public final class BenchMain {

    private BenchMain() {}

    public static void main(String[] args) {
        if (System.getProperty("logback.configurationFile") == null) {
            System.setProperty("logback.configurationFile", "io/argosy/benchmarks/logback.xml");
        }
        // Clients of other systems leave threads running that are no daemons.
        System.exit(new CommandLine(new BenchCommand())
                .addSubcommand(new PlanCommand())
                .addSubcommand(new CompareCommand())
                .addSubcommand(new WorkerCommand())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(args));
    }
}
