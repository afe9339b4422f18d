package io.argosy.chaos;

import picocli.CommandLine.Option;

/** The command-line options of a scenario that repeatedly kills the leader while clients send messages. */
public final class LeaderKillOptions {

    @Option(names = "--seconds", defaultValue = "0", description = "Minimum time for which leaders are killed")
    private int seconds;

    @Option(names = "--rate", defaultValue = "300", description = "Messages per second")
    private int rate;

    @Option(names = "--seed", defaultValue = "1")
    private long seed;

    /** Returns the options for the shortest possible run. */
    public static LeaderKillOptions of(int rate, long seed) {
        LeaderKillOptions options = new LeaderKillOptions();
        options.rate = rate;
        options.seed = seed;
        return options;
    }

    public int seconds() {
        return seconds;
    }

    public int rate() {
        return rate;
    }

    public long seed() {
        return seed;
    }
}
