package io.argosy.raft.sim;

import java.util.Arrays;

/** Virtual time. Events at the same moment run in the order in which they were scheduled. */
final class EventQueue {

    private static final int HEAP_ARITY = 4;

    /** A heap: each event is due before its children; those of place p are at 4p + 1 to 4p + 4. */
    private Event[] heap = new Event[256];

    private int size;
    private long nowNanos;
    private long scheduledCount;
    private long executedCount;

    /** Something that happens once, or again each time that it is scheduled. */
    static final class Event {
        private final Runnable action;
        private long atNanos;
        private long sequence;
        private int heapIndex = -1;

        Event(Runnable action) {
            this.action = action;
        }

        boolean isScheduled() {
            return heapIndex >= 0;
        }

        long atNanos() {
            return atNanos;
        }

        private boolean isBefore(Event other) {
            return atNanos < other.atNanos || (atNanos == other.atNanos && sequence < other.sequence);
        }
    }

    long nowNanos() {
        return nowNanos;
    }

    long executedCount() {
        return executedCount;
    }

    void schedule(long delayNanos, Runnable action) {
        scheduleAt(new Event(action), nowNanos + delayNanos);
    }

    /** At this moment, whether it waited for a later one or not at all. */
    void scheduleAt(Event event, long atNanos) {
        if (event.isScheduled() && atNanos > event.atNanos) {
            throw new IllegalArgumentException("an event can only be brought forward");
        }
        event.atNanos = atNanos;
        event.sequence = scheduledCount++;
        if (!event.isScheduled()) {
            if (size == heap.length) {
                heap = Arrays.copyOf(heap, 2 * size);
            }
            event.heapIndex = size++;
        }
        siftUp(event);
    }

    /** Runs the next event if it is due by then. */
    boolean runNext(long untilNanos) {
        if (size == 0 || heap[0].atNanos > untilNanos) {
            nowNanos = Math.max(nowNanos, untilNanos);
            return false;
        }
        Event next = heap[0];
        Event last = heap[--size];
        next.heapIndex = -1;
        if (last != next) {
            siftDown(last);
        }
        nowNanos = next.atNanos;
        executedCount++;
        next.action.run();
        return true;
    }

    private void siftUp(Event event) {
        int at = event.heapIndex;
        while (at > 0) {
            Event parent = heap[(at - 1) / HEAP_ARITY];
            if (!event.isBefore(parent)) {
                break;
            }
            put(at, parent);
            at = (at - 1) / HEAP_ARITY;
        }
        put(at, event);
    }

    /** From the top, which is free. */
    private void siftDown(Event event) {
        int at = 0;
        for (int child = 1; child < size; child = HEAP_ARITY * at + 1) {
            int first = child;
            for (int i = child + 1; i < Math.min(child + HEAP_ARITY, size); i++) {
                if (heap[i].isBefore(heap[first])) {
                    first = i;
                }
            }
            if (!heap[first].isBefore(event)) {
                break;
            }
            put(at, heap[first]);
            at = first;
        }
        put(at, event);
    }

    private void put(int at, Event event) {
        heap[at] = event;
        event.heapIndex = at;
    }
}
