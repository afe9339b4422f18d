package io.argosy.raft.node;

/**
 * A background worker that has no loop of its own: its owner calls {@code step} repeatedly. A server does that on one
 * thread per worker, and the simulator does it for all workers on one thread in virtual time. Workers share only queues
 * and increasing counters.
 */
interface SteppedWorker {

    /** Returned by {@link #step}, instead of a delay, when the worker has stopped and must not be called again. */
    long WORKER_STOPPED = -1;

    /**
     * Performs the pending work. Blocks only on disk I/O.
     *
     * @return 0 if there may be more work, {@link #WORKER_STOPPED} if the worker has stopped, or otherwise the nanoseconds until
     *     the next step unless new work arrives earlier
     */
    long step();

    /**
     * Returns whether new work has arrived, so that {@code step} should be called now rather than after the delay that
     * it last returned. May be called from any thread.
     */
    boolean hasWork();

    /**
     * Returns how long this worker may sleep if no new work arrives. This can extend the delay that {@code step} has
     * just returned, but never shortens it. Called right after {@code step}, on the same thread.
     */
    default long idleNanos() {
        return 0;
    }

    /** Wakes the thread that runs a worker. This is nearly free while the worker is busy. */
    @FunctionalInterface
    interface WakeupSignal {
        /** Signals new work. Must be called after the work is visible to the worker. */
        void signal();
    }
}
