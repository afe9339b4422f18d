package io.argosy.client.sim;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Runs each task on the thread of the virtual time, after a delay that stands for queueing and processing. */
public final class SimulatedExecutor extends AbstractExecutorService {

    private final VirtualTime time;
    private final LongSupplier delayNanos;
    private Duration terminationDelay = Duration.ZERO;

    public SimulatedExecutor(VirtualTime time, LongSupplier delayNanos) {
        this.time = time;
        this.delayNanos = delayNanos;
    }

    /** Returns an executor that finishes one task after another, each in the given time. */
    public static SimulatedExecutor serial(VirtualTime time, long taskNanos) {
        long[] freeAtNanos = {0};
        return new SimulatedExecutor(time, () -> {
            freeAtNanos[0] = Math.max(freeAtNanos[0], time.nanoTime()) + taskNanos;
            return freeAtNanos[0] - time.nanoTime();
        });
    }

    /** Lets {@link #awaitTermination} take the given time, as if a task were still running. */
    public SimulatedExecutor terminatingAfter(Duration duration) {
        terminationDelay = duration;
        return this;
    }

    @Override
    public void execute(Runnable task) {
        time.schedule(delayNanos.getAsLong(), task);
    }

    @Override
    public void shutdown() {}

    @Override
    public List<Runnable> shutdownNow() {
        return List.of();
    }

    @Override
    public boolean isShutdown() {
        return false;
    }

    @Override
    public boolean isTerminated() {
        return true;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        if (!terminationDelay.isZero()) {
            time.advance(terminationDelay);
        }
        return true;
    }
}
