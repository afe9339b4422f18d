package io.argosy.benchmarks;

import java.io.Closeable;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Measures consumer throughput: fills a topic, then reads all of it several times, each time in a new consumer group.
 */
final class DrainRun {

    private static final long SECONDS_MAX = 300;

    private final Bed bed;

    DrainRun(Bed bed) {
        this.bed = bed;
    }

    Result run(Load.Shape fill, int times) throws Exception {
        bed.create(fill.target());

        bed.say("filling with %,d messages", fill.limit());
        Counters counters = bed.fill(fill);
        long stored = counters.doneCount();
        Slices slices = new Slices();
        List<Double> first = new ArrayList<>();
        for (int i = 1; i <= times; i++) {
            Drained drained = drain(fill.target(), stored);
            bed.say(
                    "%,12.0f/s, the first message after %,.0f ms%s",
                    drained.slice.rate(), drained.firstMillis, drained.slice.quiet() ? "" : "  noisy");
            // The first pass only warms up the client.
            if (i > 1 || times == 1) {
                slices.add(drained.slice);
                first.add(drained.firstMillis);
            }
        }
        first.sort(null);
        return new Result()
                .with(slices, fill.bodyBytes())
                .with("firstMessageMillis", Report.median(first).orElse(0))
                .with("failures", (double) counters.failedCount())
                .withMemory(bed.meter().residentMebibytes());
    }

    /** @param slice the interval from the first message to the last */
    private record Drained(Slice slice, double firstMillis) {}

    private Drained drain(Target target, long expected) throws Exception {
        LongAdder received = new LongAdder();
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch done = new CountDownLatch(1);
        AtomicLong counted = new AtomicLong();
        long startNanos = System.nanoTime();
        Closeable consumer = bed.consume(target, true, body -> {
            received.increment();
            if (begun.getCount() > 0) {
                begun.countDown();
            }
            if (counted.incrementAndGet() == expected) {
                done.countDown();
            }
        });
        try {
            if (!begun.await(SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new IllegalStateException("no message within " + SECONDS_MAX + " s");
            }
            double firstMillis = (System.nanoTime() - startNanos) / 1e6;
            Meter.Stretch stretch = bed.meter().begin();
            boolean complete = done.await(SECONDS_MAX, TimeUnit.SECONDS);
            Slice slice = stretch.end(received.sum(), 0);
            if (!complete) {
                bed.say("only %,d of %,d messages within %d s", received.sum(), expected, SECONDS_MAX);
            }
            return new Drained(slice, firstMillis);
        } finally {
            consumer.close();
        }
    }
}
