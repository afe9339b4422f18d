package io.argosy.broker.leader.core;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * Runs an owner's steps one at a time and in order, on whichever thread triggers them, without a dedicated thread. Each
 * step is chosen under the owner's lock and run outside the lock, so it may call back into the owner. If a thread is
 * already running steps, other threads return immediately; the running thread sees their changes when it chooses the
 * next step.
 */
public final class SerialRunner {

    private final Object lock;
    private final Supplier<Optional<Runnable>> next;

    /** Whether a thread is currently running steps. Guarded by the lock. */
    private boolean running;

    /**
     * @param lock guards the state that {@code next} reads
     * @param next chooses the next step, under the lock; returns empty if there is no work
     */
    public SerialRunner(Object lock, Supplier<Optional<Runnable>> next) {
        this.lock = lock;
        this.next = next;
    }

    /**
     * Runs steps until none is left. Call this without the lock, after any change that may have enabled a step. An
     * exception from a step is rethrown only after the last step, because other threads rely on this thread to run
     * their steps.
     */
    public void run() {
        synchronized (lock) {
            if (running) {
                return;
            }
            running = true;
        }
        RuntimeException failure = null;
        for (Optional<Runnable> step = decide(); step.isPresent(); step = decide()) {
            try {
                step.get().run();
            } catch (RuntimeException e) {
                if (failure == null) {
                    failure = e;
                } else if (!e.equals(failure)) {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private Optional<Runnable> decide() {
        synchronized (lock) {
            running = false; // The flag stays false if the supplier throws.
            Optional<Runnable> step = next.get();
            running = step.isPresent();
            return step;
        }
    }
}
