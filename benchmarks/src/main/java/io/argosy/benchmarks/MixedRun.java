package io.argosy.benchmarks;

import io.argosy.benchmarks.Driver.Sender;
import java.io.Closeable;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Measures send latency at a fixed rate, first alone and then while consumers read a backlog that is larger than
 * memory.
 */
final class MixedRun {

    private static final double FIRST_MESSAGE_SECONDS_MAX = 60;
    /**
     * The warm-up for the code that reads old messages. It is short, because the backlog must outlast the measurement.
     */
    private static final double DRAIN_WARM_UP_SECONDS = 10;

    private final Bed bed;

    MixedRun(Bed bed) {
        this.bed = bed;
    }

    /**
     * @param paced the fixed-rate load that runs throughout
     * @param fill the load that creates the backlog, with a message limit
     */
    Result run(Load.Shape paced, Load.Shape fill) throws Exception {
        bed.create(paced.target());
        bed.create(fill.target());
        bed.say("backlog of %,.1f GB", (double) fill.limit() * fill.bodyBytes() / 1e9);
        Counters filled = bed.fill(fill);
        Counters published = new Counters();
        try (Sender sender = bed.driver().sender()) {
            Load load = Load.start(paced, List.of(sender), published);
            Closeable consumers = () -> {};
            try {
                Bed.Measured calm = bed.measure(published);
                LongAdder drained = new LongAdder();
                bed.say("draining");
                consumers = bed.consume(fill.target(), true, body -> drained.increment());
                awaitFirst(drained);
                Pace.seconds(DRAIN_WARM_UP_SECONDS);
                long before = drained.sum();
                long startNanos = System.nanoTime();
                Bed.Measured draining = bed.measureWarm(published);
                long read = drained.sum() - before;
                double seconds = (System.nanoTime() - startNanos) / 1e9;
                Result result =
                        new Result().with(draining.slices(), paced.bodyBytes()).with(draining.latencies());
                double calmMicros = calm.latencies().getValueAtPercentile(99) / 1e3;
                double drainMicros = draining.latencies().getValueAtPercentile(99) / 1e3;
                result.with("p99CalmMicros", calmMicros);
                result.with("p99DrainMicros", drainMicros);
                result.with("p99Ratio", drainMicros / calmMicros);
                result.with("drainPerSecond", read / seconds);
                result.with("publishPerSecond", draining.slices().total().rate());
                result.with("drainedToTheEnd", drained.sum() >= filled.doneCount() ? 1 : 0);
                result.with("backlogGigabytes", (double) filled.doneCount() * fill.bodyBytes() / 1e9);
                return result.withMemory(bed.meter().residentMebibytes());
            } finally {
                consumers.close();
                load.stop();
            }
        }
    }

    private static void awaitFirst(LongAdder drained) {
        double deadline = System.nanoTime() + FIRST_MESSAGE_SECONDS_MAX * 1e9;
        while (drained.sum() == 0) {
            if (System.nanoTime() > deadline) {
                throw new IllegalStateException("no message of the backlog within " + FIRST_MESSAGE_SECONDS_MAX + " s");
            }
            Pace.seconds(0.05);
        }
    }
}
