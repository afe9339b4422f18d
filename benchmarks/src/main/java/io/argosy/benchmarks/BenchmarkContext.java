package io.argosy.benchmarks;

import java.io.Closeable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;

/**
 * The environment of one benchmark run: the client of the system under test, the CPU and memory meter, and the warm-up
 * and measurement durations. Closing the context deletes the topics that were created through it.
 */
record BenchmarkContext(
        Driver driver,
        ResourceUsageMeter meter,
        WarmUpAndMeasureTimes timing,
        Optional<NodeControlScript> nodeControlScript,
        List<String> topics)
        implements AutoCloseable {

    BenchmarkContext(
            Driver driver,
            ResourceUsageMeter meter,
            WarmUpAndMeasureTimes timing,
            Optional<NodeControlScript> control) {
        this(driver, meter, timing, control, new ArrayList<>());
    }

    /** Creates the topics that {@code target} sends to, and remembers them for deletion after the benchmark. */
    void createTopics(SendTargetSelector target) throws Exception {
        for (String topic : target.topics()) {
            driver.createTopic(topic, target.queues());
            topics.add(topic);
        }
    }

    /** Starts consuming each topic of {@code target} in a new consumer group; see {@link Driver#consumer}. */
    Closeable startConsumers(SendTargetSelector target, boolean fromStart, Consumer<ByteBuffer> receiver)
            throws Exception {
        Closeable all = () -> {};
        try {
            for (String topic : target.topics()) {
                all = combineCloseables(driver.consumer(topic, fromStart, receiver), all);
            }
            return all;
        } catch (Exception e) {
            all.close();
            throw e;
        }
    }

    /** Returns a closeable that closes both arguments, even if closing the first fails. */
    private static Closeable combineCloseables(Closeable one, Closeable other) {
        return () -> {
            try (other) {
                one.close();
            }
        };
    }

    /** Deletes the created topics. A failed deletion is reported but does not fail the benchmark. */
    @Override
    public void close() {
        for (String topic : topics) {
            try {
                driver.deleteTopic(topic);
            } catch (Exception e) {
                printProgress("topic %s could not be deleted: %s", topic, e);
            }
        }
    }

    /**
     * The outcome of measuring a running load.
     *
     * @param intervals the message counts and CPU use of each measurement interval
     * @param latencies the latencies in nanoseconds, from only those intervals that count toward the benchmark result
     */
    record LoadMeasurement(MeasurementSeries intervals, Histogram latencies) {}

    /**
     * Waits for the warm-up, then measures the running load in intervals. An interval counts only if other processes on
     * the machine did not disturb it. Stops once enough intervals count.
     */
    LoadMeasurement measure(LoadStatistics counters) {
        warmUp();
        return measureAfterWarmUp(counters);
    }

    /** Creates a producer, sends the given load through it, and measures that load after the warm-up time. */
    LoadMeasurement measure(LoadGenerator.LoadProfile profile, LoadStatistics counters) throws Exception {
        try (Driver.Sender sender = driver.sender()) {
            LoadGenerator load = LoadGenerator.start(profile, List.of(sender), counters);
            LoadMeasurement measured;
            try {
                measured = measure(counters);
            } finally {
                load.stop();
            }
            load.requireAnyMessageAcknowledged();
            return measured;
        }
    }

    void warmUp() {
        printProgress("warming up for %d s", timing.warmUp().toSeconds());
        DeadlineSleeper.sleepUntil(System.nanoTime() + timing.warmUp().toNanos());
    }

    /** Sends as many messages as the load profile's limit specifies, and returns the statistics of those sends. */
    LoadStatistics fillTopics(LoadGenerator.LoadProfile profile) throws Exception {
        LoadStatistics counters = new LoadStatistics();
        try (Driver.Sender sender = driver.sender()) {
            LoadGenerator.start(profile, List.of(sender), counters).awaitMessageLimit();
        }
        return counters;
    }

    LoadMeasurement measureAfterWarmUp(LoadStatistics counters) {
        MeasurementSeries slices = new MeasurementSeries();
        Histogram quiet = new Histogram(3);
        Histogram all = new Histogram(3);
        long startNanos = System.nanoTime();
        counters.takeLatencies();
        while (slices.undisturbedSeconds() < timing.measurementDuration().toNanos() / 1e9 - 0.01
                && System.nanoTime() - startNanos
                        < timing.durationMax().toNanos()
                                - timing.intervalDuration().toNanos() / 2) {
            long doneBefore = counters.completedCount();
            long failedBefore = counters.failedCount();
            ResourceUsageMeter.OpenInterval stretch = meter.startInterval();
            DeadlineSleeper.sleepUntil(
                    System.nanoTime() + timing.intervalDuration().toNanos());
            IntervalMeasurements slice =
                    stretch.end(counters.completedCount() - doneBefore, counters.failedCount() - failedBefore);
            Histogram latencies = counters.takeLatencies();
            slices.add(slice);
            all.add(latencies);
            if (slice.hasLowExternalCpuLoad()) {
                quiet.add(latencies);
            }
            printProgress(
                    "%,12.0f/s%s%s%s",
                    slice.rate(),
                    latencies.getTotalCount() == 0
                            ? ""
                            : String.format(
                                    Locale.ROOT,
                                    "  p50 %,.0f us, p99 %,.0f us",
                                    latencies.getValueAtPercentile(50) / 1e3,
                                    latencies.getValueAtPercentile(99) / 1e3),
                    slice.failures() == 0 ? "" : "  failed " + slice.failures(),
                    slice.hasLowExternalCpuLoad()
                            ? ""
                            : String.format(
                                    Locale.ROOT, "  noisy: others had %.0f %%", slice.externalCpuShare() * 100));
        }
        return new LoadMeasurement(slices, slices.hasUndisturbedInterval() ? quiet : all);
    }

    void printProgress(String format, Object... arguments) {
        System.err.printf(Locale.ROOT, "    " + format + "%n", arguments);
    }
}
