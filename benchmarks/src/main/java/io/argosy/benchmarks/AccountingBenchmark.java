package io.argosy.benchmarks;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Measures the cost of counting the bytes of each topic. It loads two brokers in turn, both held at the feature level
 * before the accounting. Halfway through, it raises the level of one of them, the subject. The other is the control.
 *
 * <p>The result is the change in the ratio of subject to control, which cancels a constant difference between the two
 * processes. The ratio before the change also shows how much two equal brokers differ on the machine.
 * benchmarks/README.md describes the method.
 *
 * @param queueCount the number of queues to which the producer sends in turn
 * @param rounds the number of rounds before the level is raised, and again afterwards
 * @param durationFactor the factor by which durations are multiplied
 */
record AccountingBenchmark(Path workDirectory, int basePort, int queueCount, int rounds, double durationFactor) {

    private static final int FEATURE_LEVEL_WITHOUT_ACCOUNTING = 15;
    private static final String TOPIC = "accounting";
    private static final int BODY_BYTES = 1024;

    /**
     * The length of one broker's turn. It must be short, because a machine's speed can vary in a cycle. Turns of 4
     * seconds repeat their order every 16 seconds, so a cycle of that length would always slow down the same broker.
     */
    private static final double ROUND_SECONDS = 2;

    private static final int WARM_UP_ROUNDS = 10;

    /** The unmeasured rounds after the level is raised, in which the subject's log replaces its older entries. */
    private static final int UNMEASURED_ROUNDS_AFTER_UPGRADE = 3;

    /** The threads that run the accounting: the applier counts the bytes, and retention computes the backlogs. */
    private static final List<String> ACCOUNTING_THREADS = List.of("raft-applier", "housekeeping", "log-retention");

    /**
     * The result of one broker in one round. CPU times are per message.
     *
     * @param accountingCpuMicros the part of {@code serverCpuMicros} that {@link #ACCOUNTING_THREADS} use
     */
    private record Run(
            double messagesPerSecond, double clientCpuMicros, double serverCpuMicros, double accountingCpuMicros) {}

    private record Round(Run controlBrokerRun, Run upgradedBrokerRun) {

        double subjectToControlRatio(ToDoubleFunction<Run> metric) {
            return metric.applyAsDouble(upgradedBrokerRun) / metric.applyAsDouble(controlBrokerRun);
        }
    }

    void run() throws Exception {
        List<Round> before;
        List<Round> after;
        try (ScriptedCluster held = new ScriptedCluster(workDirectory.resolve("held"), basePort + 40, 1);
                ScriptedCluster raised = new ScriptedCluster(workDirectory.resolve("primary"), basePort, 1);
                LoadedBroker control = new LoadedBroker("control", held);
                LoadedBroker subject = new LoadedBroker("subject", raised)) {
            before = measure(control, subject, WARM_UP_ROUNDS, false);
            raised.runCli("raft", "features", "--raise");
            after = measure(control, subject, UNMEASURED_ROUNDS_AFTER_UPGRADE, true);
        }
        printSummary("messages/s", before, after, Run::messagesPerSecond);
        printSummary("client CPU microseconds per message", before, after, Run::clientCpuMicros);
        printSummary("server CPU microseconds per message", before, after, Run::serverCpuMicros);
        printSummary("of these, in the applier and retention", before, after, Run::accountingCpuMicros);
    }

    /** Runs the unmeasured rounds, and then runs and returns the measured ones. */
    private List<Round> measure(LoadedBroker control, LoadedBroker subject, int unmeasured, boolean subjectCounts)
            throws Exception {
        List<Round> results = new ArrayList<>();
        for (int round = 1 - unmeasured; round <= rounds; round++) {
            // Alternate the order, so that a trend favors neither broker.
            boolean subjectFirst = round % 2 == 0;
            Run first = (subjectFirst ? subject : control).measure(round);
            Run second = (subjectFirst ? control : subject).measure(round);
            if (round > 0) {
                results.add(subjectFirst ? new Round(second, first) : new Round(first, second));
            }
        }
        if (control.isAccountingEnabled() || subject.isAccountingEnabled() != subjectCounts) {
            throw new IOException(
                    "the brokers ran at the levels " + control.featureLevel() + " and " + subject.featureLevel());
        }
        return results;
    }

    private static void printSummary(String name, List<Round> before, List<Round> after, ToDoubleFunction<Run> metric) {
        System.out.println("    " + name);
        double ratioBefore = printPhase("before", before, metric);
        double ratioAfter = printPhase("after", after, metric);
        System.out.printf(Locale.ROOT, "      change of the ratio: %+.1f %%%n", 100 * ratioAfter / ratioBefore - 100);
    }

    /** Prints the figure for both brokers, and returns the median ratio of subject to control. */
    private static double printPhase(String phase, List<Round> rounds, ToDoubleFunction<Run> metric) {
        printMedianAndRange(phase + ", control", rounds, round -> metric.applyAsDouble(round.controlBrokerRun));
        printMedianAndRange(phase + ", subject", rounds, round -> metric.applyAsDouble(round.upgradedBrokerRun));
        return printMedianAndRange(phase + ", ratio", rounds, round -> round.subjectToControlRatio(metric));
    }

    /** Prints the median and the range, and returns the median. */
    private static double printMedianAndRange(String name, List<Round> rounds, ToDoubleFunction<Round> metric) {
        MedianAndRange values =
                MedianAndRange.of(rounds.stream().mapToDouble(metric).boxed().toList());
        System.out.printf(
                Locale.ROOT,
                "      %s: median %.3f, range %.3f to %.3f%n",
                name,
                values.median(),
                values.min(),
                values.max());
        return values.median();
    }

    private final class LoadedBroker implements AutoCloseable {

        private final String role;
        private final ScriptedCluster cluster;
        private final Driver driver;
        private final Driver.Sender sender;

        LoadedBroker(String role, ScriptedCluster cluster) throws Exception {
            this.role = role;
            this.cluster = cluster;
            cluster.capFeatureLevel(FEATURE_LEVEL_WITHOUT_ACCOUNTING);
            cluster.start(Map.of("ARGOSY_RAFT_MAX_BYTES", "4GiB"));
            driver = cluster.openDriver();
            driver.createTopic(TOPIC, queueCount);
            sender = driver.sender();
        }

        int featureLevel() throws IOException, InterruptedException {
            return cluster.leaderMetrics()
                    .getOrDefault("argosy_feature_level", 0.0)
                    .intValue();
        }

        boolean isAccountingEnabled() throws IOException, InterruptedException {
            return featureLevel() > FEATURE_LEVEL_WITHOUT_ACCOUNTING;
        }

        /** Sends at maximum speed for one round. Rounds below 1 are not printed. */
        Run measure(int round) throws Exception {
            LoadStatistics statistics = new LoadStatistics();
            double threadsBefore = threadCpuSeconds();
            ResourceUsageMeter.OpenInterval interval =
                    cluster.resourceUsageMeter().startInterval();
            LoadGenerator load = LoadGenerator.start(
                    LoadGenerator.LoadProfile.unthrottled(
                            new SendTargetSelector(List.of(TOPIC), queueCount, true), BODY_BYTES, 1, 0),
                    List.of(sender),
                    statistics);
            DeadlineSleeper.sleepSeconds(ROUND_SECONDS * durationFactor);
            load.finish();
            IntervalMeasurements used = interval.end(statistics.completedCount(), statistics.failedCount());
            if (used.failures() > 0) {
                throw new IOException(used.failures() + " sends have failed: " + statistics.firstFailure());
            }
            Run run = new Run(
                    used.rate(),
                    1e6 * used.clientCpu() / used.messages(),
                    1e6 * used.totalServerCpu() / used.messages(),
                    1e6 * (threadCpuSeconds() - threadsBefore) / used.messages());
            if (round > 0) {
                System.out.printf(
                        Locale.ROOT,
                        "    round %2d, %s at level %d: %,8.0f messages/s, CPU microseconds each: client %.2f, server %.2f, applier and retention %.3f, other load %.0f %%%n",
                        round,
                        role,
                        featureLevel(),
                        run.messagesPerSecond,
                        run.clientCpuMicros,
                        run.serverCpuMicros,
                        run.accountingCpuMicros,
                        100 * used.externalCpuShare());
            }
            return run;
        }

        private double threadCpuSeconds() throws IOException {
            return ProcStatReader.ofThisMachine().threadCpuSeconds(cluster.leaderPid(), ACCOUNTING_THREADS);
        }

        @Override
        public void close() throws IOException {
            try (driver) {
                sender.close();
            }
        }
    }
}
