package io.argosy.benchmarks;

import io.argosy.benchmarks.Driver.Sender;
import java.util.List;
import java.util.Map;

/** Measures idle resource use, latency at a fixed rate, peak throughput and restart time with many queues. */
final class ManyQueuesBenchmark {

    private static final double SETTLE_SECONDS = 20;
    private static final double FIRST_ACKNOWLEDGEMENT_SECONDS_MAX = 600;

    private final BenchmarkContext context;

    ManyQueuesBenchmark(BenchmarkContext context) {
        this.context = context;
    }

    BenchmarkResult run(LoadGenerator.LoadProfile paced, LoadGenerator.LoadProfile flatOut) throws Exception {
        SendTargetSelector target = paced.target();
        long createNanos = System.nanoTime();
        context.createTopics(target);
        double createSeconds = (System.nanoTime() - createNanos) / 1e9;
        context.printProgress("created in %.1f s; settling", createSeconds);
        DeadlineSleeper.sleepSeconds(SETTLE_SECONDS);
        BenchmarkResult idle = new IdleUsageBenchmark(context).measure();

        LoadStatistics sent = new LoadStatistics();
        BenchmarkContext.LoadMeasurement measured = context.measure(paced, sent);
        BenchmarkResult result = new BenchmarkResult()
                .withMetric(measured.intervals(), paced.bodyBytes())
                .withMetric(measured.latencies());
        sent.firstFailure().ifPresent(failure -> context.printProgress("first failure: %s", failure));
        try (Sender sender = context.driver().sender()) {
            LoadStatistics counters = new LoadStatistics();
            LoadGenerator load = LoadGenerator.start(flatOut, List.of(sender), counters);
            try {
                context.printProgress("as fast as possible");
                result.withMetric(
                        "peakPerSecond",
                        context.measureAfterWarmUp(counters).intervals().total().rate());
            } finally {
                load.stop();
            }
        }
        Map<String, Double> resident = context.meter().residentMebibytes();
        result.withMemory(resident).withLargestMemory("residentMaxMiB", resident);
        result.withMetric("createSeconds", createSeconds);
        result.withMetric("idlePercentOfACore", idle.metrics.getOrDefault("cpuPercentOfACore", 0.0));
        result.withMetric("idleResidentMiB", idle.metrics.getOrDefault("residentMiB", 0.0));
        if (context.nodeControlScript().isPresent()) {
            result.withMetric(
                    "restartMillis",
                    measureRestartMillis(context.nodeControlScript().get(), target));
            result.withLargestMemory(
                    "residentAfterRestartMaxMiB", context.meter().residentMebibytes());
        }
        return result;
    }

    /** Kills and restarts all servers, and returns the milliseconds from the restart to the first acknowledgment. */
    private double measureRestartMillis(NodeControlScript control, SendTargetSelector target) throws Exception {
        control.run("kill", "all");
        context.printProgress("killed all, starting them again");
        long startNanos = System.nanoTime();
        control.run("restart", "all");
        byte[] body = {1};
        try (Sender sender = context.driver().sender()) {
            while (true) {
                try {
                    sender.sendAndWait(target.topic(0), body);
                    return (System.nanoTime() - startNanos) / 1e6;
                } catch (Exception e) {
                    if (System.nanoTime() - startNanos > FIRST_ACKNOWLEDGEMENT_SECONDS_MAX * 1e9) {
                        throw e;
                    }
                    DeadlineSleeper.sleepSeconds(0.02);
                }
            }
        }
    }
}
