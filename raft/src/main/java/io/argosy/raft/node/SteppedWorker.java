package io.argosy.raft.node;

/**
 * A worker whose loop is driven from outside, one step at a time. A server runs each worker on its own thread, and the
 * simulator steps the same workers in virtual time. Workers share only queues and increasing counters.
 */
interface SteppedWorker {

    /** The result of the final {@link #step}. */
    long ENDED = -1;

    /**
     * Performs the pending work. Blocks only on disk I/O.
     *
     * @return 0 if there may be more work, {@link #ENDED} if the worker has stopped, or otherwise the nanoseconds until
     *     the next step unless new work arrives earlier
     */
    long step();

    /** Returns whether a step is needed before the delay that the last step returned. May be called from any thread. */
    boolean hasWork();

    /**
     * Returns how long an idle worker may sleep, if that is longer than the delay that the last step returned. Called
     * by the thread that ran that step.
     */
    default long idleNanos() {
        return 0;
    }

    /** Wakes the thread that runs a worker. This is nearly free while the worker is busy. */
    @FunctionalInterface
    interface WakeupSignal {
        /** Signals new work. Must be called after the work is visible to the worker. */
        void raise();
    }
}
