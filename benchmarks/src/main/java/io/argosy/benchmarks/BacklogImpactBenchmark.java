package io.argosy.benchmarks;

import io.argosy.benchmarks.Driver.Sender;
import java.io.Closeable;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** Measures send latency at a fixed rate, first alone and then while consumers read a backlog larger than memory. */
final class BacklogImpactBenchmark {

    private static final double FIRST_MESSAGE_SECONDS_MAX = 60;
    /** Short, so that the backlog does not run out during the measurement. */
    private static final double DRAIN_WARM_UP_SECONDS = 10;

    private final BenchmarkContext context;

    BacklogImpactBenchmark(BenchmarkContext context) {
        this.context = context;
    }

    /**
     * @param paced the fixed-rate send load whose latency is measured
     * @param fill the send load that writes the backlog; its message limit is the size of the backlog
     */
    BenchmarkResult run(LoadGenerator.LoadProfile paced, LoadGenerator.LoadProfile fill) throws Exception {
        context.createTopics(paced.target());
        context.createTopics(fill.target());
        context.printProgress("backlog of %,.1f GB", (double) fill.messageLimit() * fill.bodyBytes() / 1e9);
        LoadStatistics filled = context.fillTopics(fill);
        LoadStatistics published = new LoadStatistics();
        try (Sender sender = context.driver().sender()) {
            LoadGenerator load = LoadGenerator.start(paced, List.of(sender), published);
            Closeable consumers = () -> {};
            try {
                BenchmarkContext.LoadMeasurement calm = context.measure(published);
                LongAdder drained = new LongAdder();
                context.printProgress("draining");
                consumers = context.startConsumers(fill.target(), true, body -> drained.increment());
                awaitFirstMessage(drained);
                DeadlineSleeper.sleepSeconds(DRAIN_WARM_UP_SECONDS);
                long before = drained.sum();
                long startNanos = System.nanoTime();
                BenchmarkContext.LoadMeasurement draining = context.measureAfterWarmUp(published);
                long read = drained.sum() - before;
                double seconds = (System.nanoTime() - startNanos) / 1e9;
                BenchmarkResult result = new BenchmarkResult()
                        .withMetric(draining.intervals(), paced.bodyBytes())
                        .withMetric(draining.latencies());
                double calmMicros = calm.latencies().getValueAtPercentile(99) / 1e3;
                double drainMicros = draining.latencies().getValueAtPercentile(99) / 1e3;
                result.withMetric("p99CalmMicros", calmMicros);
                result.withMetric("p99DrainMicros", drainMicros);
                result.withMetric("p99Ratio", drainMicros / calmMicros);
                result.withMetric("drainPerSecond", read / seconds);
                result.withMetric(
                        "publishPerSecond", draining.intervals().total().rate());
                result.withMetric("drainedToTheEnd", drained.sum() >= filled.completedCount() ? 1 : 0);
                result.withMetric("backlogGigabytes", (double) filled.completedCount() * fill.bodyBytes() / 1e9);
                return result.withMemory(context.meter().residentMebibytes());
            } finally {
                consumers.close();
                load.stop();
            }
        }
    }

    private static void awaitFirstMessage(LongAdder drained) {
        double deadline = System.nanoTime() + FIRST_MESSAGE_SECONDS_MAX * 1e9;
        while (drained.sum() == 0) {
            if (System.nanoTime() > deadline) {
                throw new IllegalStateException("no message of the backlog within " + FIRST_MESSAGE_SECONDS_MAX + " s");
            }
            DeadlineSleeper.sleepSeconds(0.05);
        }
    }
}
