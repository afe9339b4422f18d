package io.argosy.benchmarks;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Measures the cost of counting the bytes of each topic. It loads two brokers in turn: one at the feature level that
 * introduced the accounting, and one that is held at the level before. docs/reference/benchmarks.md describes the
 * method.
 *
 * @param queues the number of queues to which the producer sends in turn
 * @param scale the factor by which durations are multiplied
 */
record AccountingBenchmark(Path work, int basePort, int queues, int rounds, double scale) {

    private static final int LEVEL_WITHOUT_ACCOUNTING = 15;
    private static final String TOPIC = "accounting";
    private static final int BODY_BYTES = 1024;
    private static final int WARM_UP_ROUNDS = 16;
    private static final double ROUND_SECONDS = 4;

    /** The threads that run the accounting: the applier counts the bytes, and retention computes the backlogs. */
    private static final List<String> THREADS = List.of("raft-applier", "housekeeping");

    /**
     * The result of one broker in one round.
     *
     * @param threadsMicros the part of the CPU time per message that {@link #THREADS} use
     */
    private record Run(double messagesPerSecond, double microsPerMessage, double threadsMicros) {}

    private record Round(Run without, Run with) {}

    void run() throws Exception {
        List<Round> results = new ArrayList<>();
        try (ScriptedCluster held = new ScriptedCluster(work.resolve("held"), basePort + 40, 1);
                ScriptedCluster current = new ScriptedCluster(work.resolve("primary"), basePort, 1)) {
            held.holdFeatureLevel(LEVEL_WITHOUT_ACCOUNTING);
            try (LoadedBroker without = new LoadedBroker(held);
                    LoadedBroker with = new LoadedBroker(current)) {
                for (int round = 1 - WARM_UP_ROUNDS; round <= rounds; round++) {
                    // Alternate the order, so that a trend favors neither broker.
                    Run first = (round % 2 == 0 ? with : without).measure(round);
                    Run second = (round % 2 == 0 ? without : with).measure(round);
                    if (round > 0) {
                        results.add(round % 2 == 0 ? new Round(second, first) : new Round(first, second));
                    }
                }
                if (without.level() != LEVEL_WITHOUT_ACCOUNTING || with.level() <= LEVEL_WITHOUT_ACCOUNTING) {
                    throw new IOException("the brokers ran at the levels " + without.level() + " and " + with.level());
                }
            }
        }
        summarize("messages/s", results, Run::messagesPerSecond);
        summarize("CPU microseconds per message", results, Run::microsPerMessage);
        summarize("of these, in the applier and retention", results, Run::threadsMicros);
    }

    private static void summarize(String name, List<Round> rounds, ToDoubleFunction<Run> figure) {
        System.out.println("    " + name);
        print("without accounting", rounds, round -> figure.applyAsDouble(round.without));
        print("with accounting", rounds, round -> figure.applyAsDouble(round.with));
        print("difference", rounds, round -> figure.applyAsDouble(round.with) - figure.applyAsDouble(round.without));
        print(
                "change, %",
                rounds, round -> 100 * figure.applyAsDouble(round.with) / figure.applyAsDouble(round.without) - 100);
    }

    private static void print(String name, List<Round> rounds, ToDoubleFunction<Round> figure) {
        MedianAndRange values =
                MedianAndRange.of(rounds.stream().mapToDouble(figure).boxed().toList());
        System.out.printf(
                Locale.ROOT,
                "      %s: median %.3f, range %.3f to %.3f%n",
                name,
                values.median(),
                values.min(),
                values.max());
    }

    private final class LoadedBroker implements AutoCloseable {

        private final ScriptedCluster cluster;
        private final Driver driver;
        private final Driver.Sender sender;

        LoadedBroker(ScriptedCluster cluster) throws Exception {
            this.cluster = cluster;
            cluster.start(Map.of("ARGOSY_RAFT_MAX_BYTES", "4GiB"));
            driver = cluster.openDriver();
            driver.createTopic(TOPIC, queues);
            sender = driver.sender();
        }

        int level() throws IOException, InterruptedException {
            return cluster.leaderMetrics()
                    .getOrDefault("argosy_feature_level", 0.0)
                    .intValue();
        }

        /** Sends at maximum speed for one round. Rounds below 1 are the warm-up. */
        Run measure(int round) throws Exception {
            LoadStatistics statistics = new LoadStatistics();
            double threadsBefore = threadSeconds();
            ResourceUsageMeter.OpenInterval interval = cluster.meter().begin();
            LoadGenerator load = LoadGenerator.start(
                    LoadGenerator.LoadProfile.unthrottled(
                            new SendTargetSelector(List.of(TOPIC), queues, true), BODY_BYTES, 1, 0),
                    List.of(sender),
                    statistics);
            DeadlineSleeper.seconds(ROUND_SECONDS * scale);
            load.finish();
            IntervalMeasurements used = interval.end(statistics.doneCount(), statistics.failedCount());
            if (used.failures() > 0) {
                throw new IOException(used.failures() + " sends have failed: " + statistics.firstFailure());
            }
            double seconds = used.client() + used.serversTotal();
            Run run = new Run(
                    used.rate(),
                    1e6 * seconds / used.messages(),
                    1e6 * (threadSeconds() - threadsBefore) / used.messages());
            if (round > 0) {
                System.out.printf(
                        Locale.ROOT,
                        "    round %2d, level %d: %,8.0f messages/s, %.2f CPU microseconds each, applier and retention %.3f, other load %.0f %%%n",
                        round,
                        level(),
                        run.messagesPerSecond,
                        run.microsPerMessage,
                        run.threadsMicros,
                        100 * used.othersShare());
            }
            return run;
        }

        private double threadSeconds() throws IOException {
            return ProcStatReader.ofThisMachine().threads(cluster.leaderPid(), THREADS);
        }

        @Override
        public void close() throws IOException {
            try (driver) {
                sender.close();
            }
        }
    }
}
