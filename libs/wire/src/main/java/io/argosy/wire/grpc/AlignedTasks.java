package io.argosy.wire.grpc;

import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Schedules periodic tasks so that those of a process start at the same instants. Most of the CPU time of a rare task goes
 * into waking threads and loading its code into the CPU's caches, and tasks that run together share that cost (ADR 135).
 */
public final class AlignedTasks {

    private static final AlignedTasks OF_PROCESS = new AlignedTasks(System::nanoTime);

    private final LongSupplier nanoClock;
    private final long originNanos;

    AlignedTasks(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.originNanos = nanoClock.getAsLong();
    }

    public static AlignedTasks ofProcess() {
        return OF_PROCESS;
    }

    /**
     * Runs the task about once per interval, until it throws or the executor shuts down. At least half an interval passes
     * before the first run and between two runs, so missed runs are not repeated.
     */
    public void schedule(ScheduledExecutorService executor, Duration interval, Runnable task) {
        // Slightly longer, so that a task that checks for the end of N intervals finds it in the Nth run despite
        // jitter.
        long periodNanos = interval.toNanos() + interval.toNanos() / 64;
        long nowNanos = nanoClock.getAsLong();
        Runnable spaced = new Runnable() {
            private long lastEndNanos = nowNanos;

            @Override
            public void run() {
                if (nanoClock.getAsLong() - lastEndNanos >= periodNanos / 2) {
                    task.run();
                    lastEndNanos = nanoClock.getAsLong();
                }
            }
        };
        long delayNanos = periodNanos - (nowNanos - originNanos) % periodNanos;
        var _ = executor.scheduleAtFixedRate(spaced, delayNanos, periodNanos, TimeUnit.NANOSECONDS);
    }
}
