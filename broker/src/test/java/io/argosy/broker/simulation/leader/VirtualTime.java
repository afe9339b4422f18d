package io.argosy.broker.simulation.leader;

import java.util.PriorityQueue;

/** Events in the order of their time; at the same moment in the order in which they were scheduled. */
public final class VirtualTime {

    static final long MILLI = 1_000_000;
    static final long SECOND = 1_000 * MILLI;

    private record Event(long atNanos, long sequence, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return atNanos != other.atNanos
                    ? Long.compare(atNanos, other.atNanos)
                    : Long.compare(sequence, other.sequence);
        }
    }

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private long nowNanos;
    private long scheduledCount;
    private long executedCount;

    public long nanos() {
        return nowNanos;
    }

    public long millis() {
        return nowNanos / MILLI;
    }

    long executedCount() {
        return executedCount;
    }

    public void schedule(long delayNanos, Runnable action) {
        events.add(new Event(nowNanos + Math.max(0, delayNanos), scheduledCount++, action));
    }

    /** Runs everything that is due until then. */
    public void runUntil(long untilNanos) {
        while (!events.isEmpty() && events.peek().atNanos <= untilNanos) {
            Event next = events.remove();
            nowNanos = next.atNanos;
            executedCount++;
            next.action.run();
        }
        nowNanos = Math.max(nowNanos, untilNanos);
    }
}
