package io.argosy.broker.leader.leases;

/** The one thread that owns what a leader knows ahead of the log. */
public interface EventLoop extends AutoCloseable {

    /** Hands over a task; from any thread, never blocks. */
    void execute(Runnable task);

    /** Runs a task at a time of {@link #nanoTime}; on the loop only. */
    Timer at(long nanoTime, Runnable task);

    /** Sets what runs on the loop each time when no task is left that could be run now. */
    void onTurnEnd(Runnable action);

    long nanoTime();

    /** From now on it runs what it was given. */
    void start();

    /** Runs nothing any more; waits for what it is doing. */
    @Override
    void close();

    /** A task that has not run yet. */
    interface Timer {
        void cancel();
    }
}
