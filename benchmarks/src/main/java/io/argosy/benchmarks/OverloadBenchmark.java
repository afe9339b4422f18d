package io.argosy.benchmarks;

import io.argosy.benchmarks.Driver.Sender;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * Measures peak throughput, then offers a multiple of that rate and counts acknowledgments, retryable errors and
 * permanent errors.
 */
final class OverloadBenchmark {

    private final BenchmarkContext context;

    OverloadBenchmark(BenchmarkContext context) {
        this.context = context;
    }

    BenchmarkResult run(LoadGenerator.LoadProfile peakShape, Driver impatient, int producers, double factor)
            throws Exception {
        SendTargetSelector target = peakShape.target();
        context.createTopics(target);
        double peak = context.measure(peakShape, new LoadStatistics())
                .intervals()
                .total()
                .rate();
        context.printProgress("peak %,.0f/s; now %.0f times as much from %d producers", peak, factor, producers);

        LongAdder retryable = new LongAdder();
        LongAdder permanently = new LongAdder();
        LoadStatistics counters = new LoadStatistics();
        List<Sender> senders = new ArrayList<>();
        for (int i = 0; i < producers; i++) {
            senders.add(errorCountingSender(impatient.sender(), impatient, retryable, permanently));
        }
        LoadGenerator load = LoadGenerator.start(
                new LoadGenerator.LoadProfile(target, peakShape.bodyBytes(), peak * factor, producers, 0, false, 0),
                senders,
                counters);
        BenchmarkContext.LoadMeasurement measured;
        try {
            measured = context.measure(counters);
        } finally {
            load.stop();
        }
        Map<String, Double> resident = context.meter().residentMebibytes();
        for (Sender sender : senders) {
            sender.close();
        }
        IntervalMeasurements total = measured.intervals().total();
        BenchmarkResult result = new BenchmarkResult().withMetric(measured.intervals(), peakShape.bodyBytes());
        result.withMetric(measured.latencies());
        result.withMetric("peakPerSecond", peak);
        result.withMetric("offeredPerSecond", (total.messages() + total.failures()) / total.seconds());
        result.withMetric("goodputPerSecond", total.rate());
        result.withMetric("goodputShare", total.rate() / peak);
        result.withMetric("refusedRetryable", retryable.doubleValue());
        result.withMetric("refusedForGood", permanently.doubleValue());
        return result.withMemory(resident).withLargestMemory("residentMaxMiB", resident);
    }

    private Sender errorCountingSender(Sender sender, Driver driver, LongAdder retryable, LongAdder permanently) {
        return new Sender() {
            @Override
            public void send(String topic, int queue, byte[] body, Driver.Completion completion) throws Exception {
                sender.send(topic, queue, body, (messages, failure) -> {
                    if (failure != null) {
                        if (driver.retryable(failure)) {
                            retryable.add(messages);
                        } else {
                            if (permanently.sum() == 0) {
                                context.printProgress("permanently rejected: %s", failure);
                            }
                            permanently.add(messages);
                        }
                    }
                    completion.done(messages, failure);
                });
            }

            @Override
            public void sendAndWait(String topic, byte[] body) throws Exception {
                sender.sendAndWait(topic, body);
            }

            @Override
            public void flush() throws Exception {
                sender.flush();
            }

            @Override
            public void close() throws java.io.IOException {
                sender.close();
            }
        };
    }
}
