package io.argosy.benchmarks;

import java.io.Closeable;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** Measures consumer throughput: fills a topic, then reads it several times, each time in a new consumer group. */
final class BacklogReadBenchmark {

    private static final long DRAIN_SECONDS_MAX = 300;

    private final BenchmarkContext context;

    BacklogReadBenchmark(BenchmarkContext context) {
        this.context = context;
    }

    BenchmarkResult run(LoadGenerator.LoadProfile fill, int times) throws Exception {
        context.createTopics(fill.target());

        context.printProgress("filling with %,d messages", fill.messageLimit());
        LoadStatistics counters = context.fillTopics(fill);
        long stored = counters.completedCount();
        MeasurementSeries slices = new MeasurementSeries();
        List<Double> first = new ArrayList<>();
        for (int i = 1; i <= times; i++) {
            DrainResult drained = drain(fill.target(), stored);
            context.printProgress(
                    "%,12.0f/s, the first message after %,.0f ms%s",
                    drained.measurements.rate(),
                    drained.firstMessageMillis,
                    drained.measurements.hasLowExternalCpuLoad() ? "" : "  noisy");
            // The first read of the topic only warms up the client, so it is not reported unless it is the only read.
            if (i > 1 || times == 1) {
                slices.add(drained.measurements);
                first.add(drained.firstMessageMillis);
            }
        }
        return new BenchmarkResult()
                .withMetric(slices, fill.bodyBytes())
                .withMetric(
                        "firstMessageMillis",
                        first.isEmpty() ? 0 : MedianAndRange.of(first).median())
                .withMetric("failures", (double) counters.failedCount())
                .withMemory(context.meter().residentMebibytes());
    }

    /**
     * The result of reading the whole topic once.
     *
     * @param measurements the message count and CPU use between the arrival of the first message and of the last
     */
    private record DrainResult(IntervalMeasurements measurements, double firstMessageMillis) {}

    private DrainResult drain(SendTargetSelector target, long expected) throws Exception {
        LongAdder received = new LongAdder();
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch done = new CountDownLatch(1);
        AtomicLong counted = new AtomicLong();
        long startNanos = System.nanoTime();
        Closeable consumer = context.startConsumers(target, true, body -> {
            received.increment();
            if (begun.getCount() > 0) {
                begun.countDown();
            }
            if (counted.incrementAndGet() == expected) {
                done.countDown();
            }
        });
        try {
            if (!begun.await(DRAIN_SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new IllegalStateException("no message within " + DRAIN_SECONDS_MAX + " s");
            }
            double firstMillis = (System.nanoTime() - startNanos) / 1e6;
            ResourceUsageMeter.OpenInterval stretch = context.meter().startInterval();
            boolean complete = done.await(DRAIN_SECONDS_MAX, TimeUnit.SECONDS);
            IntervalMeasurements slice = stretch.end(received.sum(), 0);
            if (!complete) {
                context.printProgress(
                        "only %,d of %,d messages within %d s", received.sum(), expected, DRAIN_SECONDS_MAX);
            }
            return new DrainResult(slice, firstMillis);
        } finally {
            consumer.close();
        }
    }
}
