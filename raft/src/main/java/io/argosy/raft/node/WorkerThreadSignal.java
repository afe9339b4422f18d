package io.argosy.raft.node;

import java.lang.invoke.VarHandle;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Wakes a worker thread that is waiting for work. Raising the signal costs a system call only if the thread is parked,
 * because a busy thread finds new work by itself.
 */
final class WorkerThreadSignal implements SteppedWorker.WakeupSignal {

    private volatile @Nullable Thread waiter;

    @Override
    public void signal() {
        // The fence orders the caller's enqueuing of work before the read of 'waiter'. Either this thread sees that the
        // worker is about to park, or the worker sees the new work and does not park.
        VarHandle.fullFence();
        Thread parked = waiter;
        if (parked != null) {
            waiter = null;
            LockSupport.unpark(parked);
        }
    }

    /**
     * Returns whether the worker thread is parked or about to park. Call this only after enqueuing the new work, so
     * that a worker that is not parked is certain to see that work.
     */
    boolean hasWaiter() {
        VarHandle.fullFence();
        return waiter != null;
    }

    /** Runs the worker on the calling thread until it ends. The worker must be woken through this signal. */
    void runWorker(SteppedWorker lane) {
        BooleanSupplier hasWork = lane::hasWork;
        for (long waitNanos = lane.step(); waitNanos != SteppedWorker.WORKER_STOPPED; waitNanos = lane.step()) {
            if (waitNanos > 0) {
                await(hasWork, waitNanos);
            }
        }
    }

    /** Parks until there is work or the timeout expires. May return spuriously. */
    private void await(BooleanSupplier hasWork, long nanos) {
        waiter = Thread.currentThread();
        VarHandle.fullFence();
        if (nanos > 0 && !hasWork.getAsBoolean()) {
            LockSupport.parkNanos(this, nanos);
        }
        waiter = null;
    }
}
