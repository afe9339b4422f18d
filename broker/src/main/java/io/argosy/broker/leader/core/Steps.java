package io.argosy.broker.leader.core;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * Steps that many threads may set going and one at a time takes, which keeps their order without a thread of their own.
 * Each is decided under the owner's lock, from the state of that moment, and taken without it, so that it may call
 * back. A thread that comes while another one is at it leaves at once: the other one sees its news when it decides the
 * next step.
 */
public final class Steps {

    private final Object lock;
    private final Supplier<Optional<Runnable>> next;

    /** Guarded by the lock. */
    private boolean underWay;

    /**
     * @param lock guards what the decision looks at
     * @param next decides what is done next, under the lock; empty if there is nothing to do now
     */
    public Steps(Object lock, Supplier<Optional<Runnable>> next) {
        this.lock = lock;
        this.next = next;
    }

    /**
     * Takes all steps there are. Call after anything that may have made one possible, without the lock. What a step
     * throws comes out after the last one: other threads have left their steps to this one.
     */
    public void take() {
        synchronized (lock) {
            if (underWay) {
                return;
            }
            underWay = true;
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
            underWay = false; // Also if the decision throws.
            Optional<Runnable> step = next.get();
            underWay = step.isPresent();
            return step;
        }
    }
}
