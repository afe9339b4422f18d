package io.argosy.benchmarks;

import picocli.CommandLine;

/** The entry point for the benchmark scripts: {@code argosy bench}, plus the subcommands that only the scripts use. */
public final class BenchMain {

    private BenchMain() {}

    public static void main(String[] args) {
        if (System.getProperty("logback.configurationFile") == null) {
            System.setProperty("logback.configurationFile", "io/argosy/benchmarks/logback.xml");
        }
        // The explicit exit is needed because the clients of other systems leave non-daemon threads running.
        System.exit(new CommandLine(new BenchCommand())
                .addSubcommand(new CompareCommand())
                .addSubcommand(new BackupBenchmarkCommand())
                .addSubcommand(new ReserveBenchmarkCommand())
                .addSubcommand(new LoadWorkerCommand())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(args));
    }
}
