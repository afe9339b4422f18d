package io.argosy.benchmarks;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/**
 * Counts completed and failed messages, and records their latencies. Thread-safe, except for {@link #takeLatencies}.
 */
public final class LoadStatistics {

    private final LongAdder completedCount = new LongAdder();
    private final LongAdder failedCount = new LongAdder();
    private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();
    private final Recorder latencies = new Recorder(3);
    private @Nullable Histogram recycledHistogram;

    public void countCompleted(int messages) {
        completedCount.add(messages);
    }

    /** Counts one message, and records its latency from its scheduled send time. */
    public void recordCompletion(long dueNanos) {
        completedCount.increment();
        latencies.recordValue(Math.max(0, System.nanoTime() - dueNanos));
    }

    void recordFailure(int messages, Throwable failure) {
        failedCount.add(messages);
        firstFailure.compareAndSet(null, failure);
    }

    public long completedCount() {
        return completedCount.sum();
    }

    public long failedCount() {
        return failedCount.sum();
    }

    public Optional<Throwable> firstFailure() {
        return Optional.ofNullable(firstFailure.get());
    }

    /**
     * Returns the latencies recorded since the last call, in nanoseconds. The histogram is valid until the next call.
     */
    public Histogram takeLatencies() {
        Histogram taken = latencies.getIntervalHistogram(recycledHistogram);
        recycledHistogram = taken;
        return taken;
    }
}
