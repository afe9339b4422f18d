package io.argosy.raft.node;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a worker on the thread that submits work to it, when that is cheaper than waking the worker's own thread. A
 * worker runs in steps, each of which processes the pending work. Bursts of work are left to the worker's own thread,
 * which batches them.
 *
 * <p>Only one step runs at a time, and it sees the results of all earlier steps. A thread never waits for another
 * thread's step; the running thread checks for new work when it finishes. A submitting thread must not hold a lock that
 * a step may need.
 */
final class CallerRunsWorker implements SteppedWorker, SteppedWorker.WakeupSignal {

    /**
     * Work that arrives within this time after the worker last ran counts as a burst. A burst is handed to the worker's
     * own thread, so that it is processed in batches. Other work runs directly on the submitting thread.
     */
    private static final long BURST_DETECTION_WINDOW_NANOS = 50_000;

    private final WorkerThreadSignal signal;
    private final LongSupplier nanoClock;
    private final long tickNanos;
    private final AtomicBoolean running = new AtomicBoolean(true);
    private volatile @Nullable SteppedWorker worker;
    private volatile @Nullable Throwable failure;
    /**
     * Whether the worker must run again because its last run left work unfinished. The worker's own {@link #hasWork}
     * may not report such leftover work.
     */
    private volatile boolean hasMoreWork;
    /** When the worker last finished running. Accessed only by the thread that may currently run the worker. */
    private long lastRunEndNanos;
    /** The time at which the worker's dedicated thread will wake up on its own, if no other thread wakes it earlier. */
    private volatile long workerThreadWakeupAtNanos;

    /**
     * Creates an instance that has no worker to run until {@code setWorker} is called.
     *
     * @param signal wakes the dedicated thread that runs the worker when no submitting thread does
     * @param tickNanos how late the dedicated thread may wake up for the worker's timers
     */
    CallerRunsWorker(WorkerThreadSignal signal, LongSupplier nanoClock, long tickNanos) {
        this.signal = signal;
        this.nanoClock = nanoClock;
        this.tickNanos = tickNanos;
        this.lastRunEndNanos = nanoClock.getAsLong() - BURST_DETECTION_WINDOW_NANOS;
    }

    /** Must be called before the worker's dedicated thread starts. Work submitted earlier stays queued. */
    void setWorker(SteppedWorker shared) {
        worker = shared;
        running.set(false);
    }

    @Override
    public void signal() {
        SteppedWorker shared = worker;
        if (shared == null || !signal.hasWaiter() || !running.compareAndSet(false, true)) {
            return;
        }
        if (nanoClock.getAsLong() - lastRunEndNanos < BURST_DETECTION_WINDOW_NANOS) {
            running.set(false);
            signal.signal();
            return;
        }
        long waitNanos;
        try {
            waitNanos = runStep(shared);
        } catch (RuntimeException | Error e) {
            // Do not release the right to run the worker (the 'taken' flag), so that no thread runs the failed worker
            // again. The worker's dedicated thread rethrows the failure.
            failure = e;
            signal.signal();
            return;
        }
        boolean sleepsOn = waitNanos > 0 && lastRunEndNanos + waitNanos + tickNanos - workerThreadWakeupAtNanos >= 0;
        running.set(false);
        if (!sleepsOn || hasWork()) {
            signal.signal();
        }
    }

    /**
     * Runs the worker once on its dedicated thread, unless another thread is running it. Rethrows any failure that the
     * worker had on a submitting thread.
     */
    @Override
    public long step() {
        SteppedWorker shared = worker;
        Throwable broken = failure;
        if (broken instanceof Error e) {
            throw e;
        } else if (broken instanceof RuntimeException e) {
            throw e;
        } else if (shared == null || !running.compareAndSet(false, true)) {
            return tickNanos;
        }
        long waitNanos = runStep(shared);
        workerThreadWakeupAtNanos = lastRunEndNanos + waitNanos;
        running.set(false);
        return waitNanos;
    }

    private long runStep(SteppedWorker shared) {
        long waitNanos = shared.step();
        hasMoreWork = waitNanos == 0;
        lastRunEndNanos = nanoClock.getAsLong();
        return waitNanos > 0 ? Math.max(waitNanos, shared.idleNanos()) : waitNanos;
    }

    @Override
    public boolean hasWork() {
        SteppedWorker shared = worker;
        return failure != null || (!running.get() && shared != null && (hasMoreWork || shared.hasWork()));
    }
}
