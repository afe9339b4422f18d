package io.argosy.benchmarks;

import io.argosy.benchmarks.Driver.Sender;
import java.util.List;
import java.util.Map;

/**
 * Benchmarks a cluster with many queues: idle resource use, latency at a fixed rate, peak throughput and restart time.
 */
final class ManyQueuesBenchmark {

    private static final double SETTLE_SECONDS = 20;
    private static final double FIRST_ACKNOWLEDGEMENT_SECONDS_MAX = 600;

    private final BenchmarkContext bed;

    ManyQueuesBenchmark(BenchmarkContext bed) {
        this.bed = bed;
    }

    BenchmarkResult run(LoadGenerator.LoadProfile paced, LoadGenerator.LoadProfile flatOut) throws Exception {
        SendTargetSelector target = paced.target();
        long createNanos = System.nanoTime();
        bed.create(target);
        double createSeconds = (System.nanoTime() - createNanos) / 1e9;
        bed.printProgress("created in %.1f s; settling", createSeconds);
        DeadlineSleeper.seconds(SETTLE_SECONDS);
        BenchmarkResult idle = new IdleUsageBenchmark(bed).measure();

        LoadStatistics sent = new LoadStatistics();
        BenchmarkContext.Measured measured = bed.measure(paced, sent);
        BenchmarkResult result =
                new BenchmarkResult().with(measured.slices(), paced.bodyBytes()).with(measured.latencies());
        sent.firstFailure().ifPresent(failure -> bed.printProgress("first failure: %s", failure));
        try (Sender sender = bed.driver().sender()) {
            LoadStatistics counters = new LoadStatistics();
            LoadGenerator load = LoadGenerator.start(flatOut, List.of(sender), counters);
            try {
                bed.printProgress("as fast as possible");
                result.with(
                        "peakPerSecond",
                        bed.measureWarm(counters).slices().total().rate());
            } finally {
                load.stop();
            }
        }
        Map<String, Double> resident = bed.meter().residentMebibytes();
        result.withMemory(resident).withLargest("residentMaxMiB", resident);
        result.with("createSeconds", createSeconds);
        result.with("idlePercentOfACore", idle.figures.getOrDefault("cpuPercentOfACore", 0.0));
        result.with("idleResidentMiB", idle.figures.getOrDefault("residentMiB", 0.0));
        if (bed.control().isPresent()) {
            result.with("restartMillis", restart(bed.control().get(), target));
            result.withLargest("residentAfterRestartMaxMiB", bed.meter().residentMebibytes());
        }
        return result;
    }

    /** Kills and restarts all servers, and returns the milliseconds from the restart to the first acknowledgment. */
    private double restart(NodeControlScript control, SendTargetSelector target) throws Exception {
        control.run("kill", "all");
        bed.printProgress("killed all, starting them again");
        long startNanos = System.nanoTime();
        control.run("restart", "all");
        byte[] body = {1};
        try (Sender sender = bed.driver().sender()) {
            while (true) {
                try {
                    sender.sendAndWait(target.topic(0), body);
                    return (System.nanoTime() - startNanos) / 1e6;
                } catch (Exception e) {
                    if (System.nanoTime() - startNanos > FIRST_ACKNOWLEDGEMENT_SECONDS_MAX * 1e9) {
                        throw e;
                    }
                    DeadlineSleeper.seconds(0.02);
                }
            }
        }
    }
}
