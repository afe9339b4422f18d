package io.argosy.broker.leader.core;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Time that passes when a test says so. */
public final class ManualTimers implements MonotonicScheduler {

    private record ScheduledTask(long atNanos, Runnable action) {}

    private final List<ScheduledTask> scheduled = new ArrayList<>();
    private long nowNanos;

    @Override
    public synchronized long nanoTime() {
        return nowNanos;
    }

    @Override
    public synchronized Handle schedule(long delayNanos, Runnable action) {
        ScheduledTask due = new ScheduledTask(nowNanos + delayNanos, action);
        scheduled.add(due);
        return () -> {
            synchronized (this) {
                scheduled.remove(due);
            }
        };
    }

    /** Runs what is due on the way, in order of time, on the calling thread. */
    public void advance(java.time.Duration duration) {
        long target = nanoTime() + duration.toNanos();
        for (Optional<ScheduledTask> next = nextDueTask(target); next.isPresent(); next = nextDueTask(target)) {
            next.get().action().run();
        }
        synchronized (this) {
            nowNanos = target;
        }
    }

    private synchronized Optional<ScheduledTask> nextDueTask(long targetNanos) {
        Optional<ScheduledTask> next = scheduled.stream()
                .filter(due -> due.atNanos() <= targetNanos)
                .min(Comparator.comparingLong(ScheduledTask::atNanos));
        next.ifPresent(due -> {
            scheduled.remove(due);
            nowNanos = Math.max(nowNanos, due.atNanos());
        });
        return next;
    }
}
