package io.argosy.client.internal;

import io.grpc.Deadline;

/** A client's monotonic clock, and the single thread that runs its scheduled tasks. Thread-safe. */
public interface ClientScheduler {

    /** Returns the monotonic clock, which is {@link System#nanoTime} in production. */
    Deadline.Ticker ticker();

    default long nanoTime() {
        return ticker().nanoTime();
    }

    /** Runs the task once after the delay, even after {@link #stop}, because operations in progress rely on it. */
    void schedule(long delayNanos, Runnable task);

    /** Runs the task periodically, until the returned action is run or {@link #stop} is called. */
    Runnable schedulePeriodic(long periodNanos, Runnable task);

    /** Cancels the periodic tasks, and lets the thread exit once it is idle. */
    void stop();
}
