package io.argosy.benchmarks;

import io.argosy.benchmarks.Driver.Sender;
import java.util.List;

/** Measures the CPU and memory use of idle servers after a period of load. */
final class IdleUsageBenchmark {

    private static final double SETTLE_SECONDS = 20;

    private final BenchmarkContext bed;

    IdleUsageBenchmark(BenchmarkContext bed) {
        this.bed = bed;
    }

    BenchmarkResult run(LoadGenerator.LoadProfile shape) throws Exception {
        bed.create(shape.target());
        LoadStatistics counters = new LoadStatistics();
        bed.printProgress("load for %d s", bed.timing().warmUp().toSeconds());
        try (Sender sender = bed.driver().sender()) {
            LoadGenerator load = LoadGenerator.start(shape, List.of(sender), counters);
            DeadlineSleeper.until(System.nanoTime() + bed.timing().warmUp().toNanos());
            load.stop();
            load.requireAcknowledged();
        }
        bed.printProgress("settling for %.0f s", SETTLE_SECONDS);
        DeadlineSleeper.seconds(SETTLE_SECONDS);
        return measure();
    }

    /** Measures the servers' resource use without sending anything. */
    BenchmarkResult measure() {
        BenchmarkContext.Measured measured = bed.measureWarm(new LoadStatistics());
        BenchmarkResult result = new BenchmarkResult()
                .with(measured.slices(), 0)
                .withMemory(bed.meter().residentMebibytes());
        IntervalMeasurements total = measured.slices().total();
        return result.with("cpuPercentOfACore", 100 * total.serversTotal() / total.seconds());
    }
}
