package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.MonotonicScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Timers in real time until a test freezes them. Actions that are delayed after that run only in {@link #advance}. */
final class FreezableTimers implements MonotonicScheduler, AutoCloseable {

    private record ScheduledTask(long dueNanos, Runnable action) {}

    private final SystemTimeScheduler systemScheduler;
    private final List<ScheduledTask> scheduledTasks = new ArrayList<>();
    private volatile OptionalLong frozenAtNanos = OptionalLong.empty();

    FreezableTimers(String threadName) {
        systemScheduler = new SystemTimeScheduler(threadName, System::nanoTime);
    }

    void freeze() {
        frozenAtNanos = OptionalLong.of(systemScheduler.nanoTime());
    }

    /** Advances the frozen clock, after the actions that are due already. */
    void advance(Duration time) {
        systemScheduler.schedule(0, () -> {
            long nowNanos = frozenAtNanos.orElseThrow() + time.toNanos();
            frozenAtNanos = OptionalLong.of(nowNanos);
            takeDueTasks(nowNanos).forEach(delayed -> delayed.action.run());
        });
    }

    private synchronized List<ScheduledTask> takeDueTasks(long nowNanos) {
        List<ScheduledTask> due = scheduledTasks.stream()
                .filter(delayed -> delayed.dueNanos - nowNanos <= 0)
                .toList();
        scheduledTasks.removeAll(due);
        return due;
    }

    private synchronized void cancel(ScheduledTask action) {
        scheduledTasks.remove(action);
    }

    @Override
    public long nanoTime() {
        return frozenAtNanos.orElseGet(systemScheduler::nanoTime);
    }

    @Override
    public synchronized Handle schedule(long delayNanos, Runnable action) {
        if (frozenAtNanos.isEmpty() || delayNanos <= 0) {
            return systemScheduler.schedule(delayNanos, action);
        }
        ScheduledTask later = new ScheduledTask(nanoTime() + delayNanos, action);
        scheduledTasks.add(later);
        return () -> cancel(later);
    }

    @Override
    public void close() {
        systemScheduler.close();
    }
}
