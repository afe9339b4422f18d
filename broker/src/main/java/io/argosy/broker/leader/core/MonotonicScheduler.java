package io.argosy.broker.leader.core;

/** A monotonic clock and a scheduler for delayed actions. All actions run on one thread and must not block. */
public interface MonotonicScheduler {

    long nanoTime();

    Handle schedule(long delayNanos, Runnable action);

    /** A handle to a scheduled action. */
    interface Handle {
        /** Cancels the action unless it has already started. */
        void cancel();
    }
}
