package io.argosy.broker.leader.core;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * Runs the tasks (steps) of an owning object one at a time and in order, without a dedicated thread: whichever thread
 * calls {@link #run} executes them. Each step is chosen under the owner's lock but runs outside it, so a step may call
 * back into the owner. If one thread is already running steps, other callers return immediately, and the running thread
 * picks up their work.
 */
public final class SerialRunner {

    private final Object lock;
    private final Supplier<Optional<Runnable>> taskSupplier;

    /** Whether some thread is currently executing tasks in {@link #run}. Guarded by {@code lock}. */
    private boolean running;

    /**
     * Creates a runner that executes the tasks from {@code taskSupplier} one at a time.
     *
     * @param lock the lock that guards the state that {@code taskSupplier} reads
     * @param taskSupplier returns the next task, or empty if there is no work; called with the lock held
     */
    public SerialRunner(Object lock, Supplier<Optional<Runnable>> taskSupplier) {
        this.lock = lock;
        this.taskSupplier = taskSupplier;
    }

    /**
     * Runs tasks until the supplier has no more, or returns immediately if another thread is already running them. Call
     * this without holding the lock, after any state change that may have created work. If a task throws, the remaining
     * tasks still run before the exception is rethrown, because other threads rely on this thread to run them.
     */
    public void run() {
        synchronized (lock) {
            if (running) {
                return;
            }
            running = true;
        }
        RuntimeException failure = null;
        for (Optional<Runnable> step = nextStep(); step.isPresent(); step = nextStep()) {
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

    private Optional<Runnable> nextStep() {
        synchronized (lock) {
            running = false; // Reset first, in case next.get() throws.
            Optional<Runnable> step = taskSupplier.get();
            running = step.isPresent();
            return step;
        }
    }
}
