package io.argosy.benchmarks;

import io.argosy.benchmarks.Driver.Sender;
import java.util.List;

/** Measures the CPU and memory use of idle servers after a period of load. */
final class IdleUsageBenchmark {

    private static final double SETTLE_SECONDS = 20;

    private final BenchmarkContext context;

    IdleUsageBenchmark(BenchmarkContext context) {
        this.context = context;
    }

    BenchmarkResult run(LoadGenerator.LoadProfile profile) throws Exception {
        context.createTopics(profile.target());
        LoadStatistics counters = new LoadStatistics();
        context.printProgress("load for %d s", context.timing().warmUp().toSeconds());
        try (Sender sender = context.driver().sender()) {
            LoadGenerator load = LoadGenerator.start(profile, List.of(sender), counters);
            DeadlineSleeper.sleepUntil(
                    System.nanoTime() + context.timing().warmUp().toNanos());
            load.stop();
            load.requireAnyMessageAcknowledged();
        }
        context.printProgress("settling for %.0f s", SETTLE_SECONDS);
        DeadlineSleeper.sleepSeconds(SETTLE_SECONDS);
        return measure();
    }

    /** Measures the servers' resource use without sending anything. */
    BenchmarkResult measure() {
        BenchmarkContext.LoadMeasurement measured = context.measureAfterWarmUp(new LoadStatistics());
        BenchmarkResult result = new BenchmarkResult()
                .withMetric(measured.intervals(), 0)
                .withMemory(context.meter().residentMebibytes());
        IntervalMeasurements total = measured.intervals().total();
        return result.withMetric("cpuPercentOfACore", 100 * total.totalServerCpu() / total.seconds());
    }
}
