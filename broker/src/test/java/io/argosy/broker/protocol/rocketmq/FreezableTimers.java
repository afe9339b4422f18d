package io.argosy.broker.protocol.rocketmq;

import io.argosy.broker.leader.core.MonotonicScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Timers in real time until a test freezes them. Actions that are delayed after that run only in {@link #advance}. */
final class FreezableTimers implements MonotonicScheduler, AutoCloseable {

    private record Delayed(long dueNanos, Runnable action) {}

    private final SystemTimeScheduler systemScheduler;
    private final List<Delayed> delayed = new ArrayList<>();
    private volatile OptionalLong frozenNanos = OptionalLong.empty();

    FreezableTimers(String threadName) {
        systemScheduler = new SystemTimeScheduler(threadName, System::nanoTime);
    }

    void freeze() {
        frozenNanos = OptionalLong.of(systemScheduler.nanoTime());
    }

    /** Advances the frozen clock, after the actions that are due already. */
    void advance(Duration time) {
        systemScheduler.schedule(0, () -> {
            long nowNanos = frozenNanos.orElseThrow() + time.toNanos();
            frozenNanos = OptionalLong.of(nowNanos);
            takeDue(nowNanos).forEach(delayed -> delayed.action.run());
        });
    }

    private synchronized List<Delayed> takeDue(long nowNanos) {
        List<Delayed> due = delayed.stream()
                .filter(delayed -> delayed.dueNanos - nowNanos <= 0)
                .toList();
        delayed.removeAll(due);
        return due;
    }

    private synchronized void cancel(Delayed action) {
        delayed.remove(action);
    }

    @Override
    public long nanoTime() {
        return frozenNanos.orElseGet(systemScheduler::nanoTime);
    }

    @Override
    public synchronized Handle schedule(long delayNanos, Runnable action) {
        if (frozenNanos.isEmpty() || delayNanos <= 0) {
            return systemScheduler.schedule(delayNanos, action);
        }
        Delayed later = new Delayed(nanoTime() + delayNanos, action);
        delayed.add(later);
        return () -> cancel(later);
    }

    @Override
    public void close() {
        systemScheduler.close();
    }
}
