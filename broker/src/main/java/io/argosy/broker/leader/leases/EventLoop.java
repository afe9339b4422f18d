package io.argosy.broker.leader.leases;

/** The single thread that owns the leader's in-memory consumer state. */
public interface EventLoop extends AutoCloseable {

    /** Submits a task. Thread-safe and non-blocking. */
    void execute(Runnable task);

    /** Schedules a task for a time on the {@link #nanoTime} clock. Must be called on the event loop. */
    Timer scheduleAt(long nanoTime, Runnable task);

    /** Sets the action that runs at the end of each iteration, after the ready tasks. */
    void onIterationEnd(Runnable action);

    long nanoTime();

    void start();

    /** Stops the event loop, and waits for the running tasks to finish. */
    @Override
    void close();

    /** A scheduled task that can be canceled. */
    interface Timer {
        void cancel();
    }
}
