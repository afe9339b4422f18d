package io.argosy.client.sim;

import io.argosy.client.internal.ClientScheduler;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Virtual time passes only while a thread waits. Tasks that are due at the same moment run in the order in which they
 * were scheduled.
 */
public final class VirtualTime extends Deadline.Ticker implements ClientScheduler {

    private record Event(long atNanos, long sequenceNumber, Runnable task) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            int byTime = Long.compare(atNanos, other.atNanos);
            return byTime != 0 ? byTime : Long.compare(sequenceNumber, other.sequenceNumber);
        }
    }

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    /** What tasks threw, since no caller is there to catch it. */
    private final List<RuntimeException> taskFailures = new ArrayList<>();

    private long nowNanos = 1;
    private long scheduledCount;
    private boolean stopped;

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public Deadline.Ticker ticker() {
        return this;
    }

    @Override
    public void schedule(long delayNanos, Runnable task) {
        scheduleAt(nowNanos + Math.max(0, delayNanos), task);
    }

    @Override
    public Runnable schedulePeriodic(long periodNanos, Runnable task) {
        boolean[] over = new boolean[1];
        scheduleAt(nowNanos + periodNanos, new Runnable() {
            @Override
            public void run() {
                if (!over[0] && !stopped) {
                    scheduleAt(nowNanos + periodNanos, this);
                    task.run();
                }
            }
        });
        return () -> over[0] = true;
    }

    @Override
    public void stop() {
        stopped = true;
    }

    /** For the world around the client, which goes on when that stops. */
    void scheduleAt(long atNanos, Runnable task) {
        events.add(new Event(atNanos, scheduledCount++, task));
    }

    void scheduleMillis(double millis, Runnable task) {
        scheduleAt(nowNanos + (long) (millis * 1_000_000), task);
    }

    public List<RuntimeException> taskFailures() {
        return taskFailures;
    }

    public void advance(Duration time) {
        awaitWithin(time, () -> false);
    }

    /** Lets time pass until the condition holds, or for so long. */
    public boolean awaitWithin(Duration time, BooleanSupplier condition) {
        long endNanos = nowNanos + time.toNanos();
        while (!condition.getAsBoolean()) {
            Event next = events.peek();
            if (next == null || next.atNanos > endNanos) {
                nowNanos = endNanos;
                return condition.getAsBoolean();
            }
            events.remove();
            nowNanos = next.atNanos;
            try {
                next.task.run();
            } catch (RuntimeException e) {
                taskFailures.add(e);
            }
        }
        return true;
    }

    /** The result, once there is one. */
    public <T> T await(CompletableFuture<T> future) {
        if (!awaitWithin(Duration.ofMinutes(1), future::isDone)) {
            throw new AssertionError("no result within a minute");
        }
        return future.join();
    }
}
