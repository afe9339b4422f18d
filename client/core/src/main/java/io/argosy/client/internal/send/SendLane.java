package io.argosy.client.internal.send;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A FIFO list of a producer's unsent messages or batches. At most one request is in flight per list, which preserves
 * the send order. Guarded by the lock of {@link InFlightLimiter}.
 */
public class SendLane<M> {

    public enum State {
        /** No request is ready or in flight. An {@code OrderedLane} is also idle while it waits for a timer. */
        IDLE,
        /** Messages are waiting for the linger time, so that a larger batch can form. */
        LINGERING,
        /** Messages are ready, and wait for the limit on requests in flight. */
        READY,
        /** A request is in flight. The next one waits for it to complete, which preserves the order. */
        IN_FLIGHT
    }

    public final Deque<M> queuedSends = new ArrayDeque<>();
    public State state = State.IDLE;

    public final boolean isBusy() {
        return state == State.READY || state == State.IN_FLIGHT;
    }
}
