package io.argosy.benchmarks;

import picocli.CommandLine;

/** Runs {@code argosy bench} without the rest of the CLI, whose libraries can conflict with other clients. */
public final class BenchMain {

    private BenchMain() {}

    public static void main(String[] args) {
        runAndExit(args);
    }

    /** Runs {@code argosy bench} with further subcommands, and exits with its code. */
    public static void runAndExit(String[] args, Class<?>... subcommands) {
        if (System.getProperty("logback.configurationFile") == null) {
            System.setProperty("logback.configurationFile", "io/argosy/benchmarks/logback.xml");
        }
        CommandLine line = new CommandLine(new BenchCommand());
        for (Class<?> subcommand : subcommands) {
            line.addSubcommand(subcommand);
        }
        // The explicit exit is needed because the clients of other systems leave non-daemon threads running.
        System.exit(line.setCaseInsensitiveEnumValuesAllowed(true).execute(args));
    }
}
