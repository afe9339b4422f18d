package io.argosy.broker.leader.leases;

import io.argosy.wire.grpc.DaemonThreads;
import java.util.Comparator;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Runs the leader's {@link EventLoop} for consumer requests on a dedicated thread. The task queue needs no explicit
 * bound. It holds one task per open client request (which the network listener limits), one per batch of applied log
 * entries, and one per completed Raft proposal. A long-polling request costs one timer and no CPU time while it waits.
 */
public final class ConsumeLoopThread implements EventLoop {

    /** Limited so that timers and the end-of-iteration callback still run under load. */
    private static final int TASKS_PER_ITERATION = 1024;

    private static final long FOREVER_NANOS = TimeUnit.HOURS.toNanos(1);

    private final LongSupplier nanoClock;
    private final Consumer<Throwable> onFatal;
    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    private final TreeSet<ScheduledTask> timers =
            new TreeSet<>(Comparator.comparingLong(ScheduledTask::nanoTime).thenComparingLong(ScheduledTask::sequence));
    private final Thread thread;
    private Runnable afterIteration = () -> {};
    private long timerSequence;
    private volatile boolean closed;

    /** @param onFatal stops the replica, because a leader without its event loop would respond to no consumer */
    public ConsumeLoopThread(String name, LongSupplier nanoClock, Consumer<Throwable> onFatal) {
        this.nanoClock = nanoClock;
        this.onFatal = onFatal;
        this.thread = DaemonThreads.named(name).newThread(this::run);
    }

    @Override
    public void start() {
        thread.start();
    }

    @Override
    public void execute(Runnable task) {
        if (!closed) {
            tasks.add(task);
        }
    }

    @Override
    public Timer scheduleAt(long nanoTime, Runnable task) {
        ScheduledTask alarm = new ScheduledTask(nanoTime, timerSequence++, task);
        timers.add(alarm);
        return () -> timers.remove(alarm);
    }

    @Override
    public void onIterationEnd(Runnable action) {
        afterIteration = action;
    }

    @Override
    public long nanoTime() {
        return nanoClock.getAsLong();
    }

    @Override
    public void close() {
        closed = true;
        tasks.add(() -> {});
        try {
            thread.join(TimeUnit.SECONDS.toMillis(5));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        try {
            while (!closed) {
                runIteration();
            }
        } catch (Throwable t) {
            onFatal.accept(t);
        }
    }

    private void runIteration() throws InterruptedException {
        Runnable task = tasks.poll(nanosToNextTimer(), TimeUnit.NANOSECONDS);
        for (int i = 0; task != null && i < TASKS_PER_ITERATION; i++) {
            task.run();
            task = tasks.poll();
        }
        if (task != null) {
            task.run();
        }
        long now = nanoTime();
        while (!timers.isEmpty() && timers.first().nanoTime - now <= 0) {
            timers.pollFirst().task.run();
        }
        afterIteration.run();
    }

    private long nanosToNextTimer() {
        return timers.isEmpty() ? FOREVER_NANOS : Math.max(0, timers.first().nanoTime - nanoTime());
    }

    private record ScheduledTask(long nanoTime, long sequence, Runnable task) {}
}
