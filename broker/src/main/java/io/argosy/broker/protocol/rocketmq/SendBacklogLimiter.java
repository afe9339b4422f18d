package io.argosy.broker.protocol.rocketmq;

import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Limits one user's sends in flight at this replica to those that can finish in time (ADR 76). Without a limit, a queue
 * that is longer than the clients' timeout lets every send time out, although the broker stores them all. Thread-safe.
 *
 * <p>Normally there is no limit. When a send is slow while many are in flight, the limiter starts to measure the
 * throughput. If sends are still slow at the end of an interval, it rejects those that would wait for more than half of
 * their timeout at that throughput. A pause is not measured, because it is over when the first slow send finishes.
 */
final class SendBacklogLimiter {

    private static final long SLOW_SEND_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A measurement is discarded if no send ends its interval within this time. */
    private static final long MEASUREMENT_LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(5);

    // The cost of a send is its size within these bounds.
    private static final int COST_MIN = 4 << 10;
    private static final int COST_MAX = 128 << 10;

    /** The cost in flight that is always admitted: 256 small sends, or 8 large ones. */
    private static final long BACKLOG_COST_MIN = 1 << 20;

    private enum State {
        UNLIMITED,
        MEASURING,
        LIMITING
    }

    private State state = State.UNLIMITED;
    private long costInFlight;
    private double costPerNano;
    private long intervalStartNanos;
    private long costAnsweredInInterval;
    private boolean rejectedInInterval;

    /** An admitted send, which must be ended exactly once. */
    final class Permit {
        private final int cost;
        private final long startNanos;

        private Permit(int cost, long startNanos) {
            this.cost = cost;
            this.startNanos = startNanos;
        }

        /** Ends the send. {@code answered} is false if its client has given up. */
        void release(boolean answered, long nowNanos) {
            onEnded(this, answered, nowNanos);
        }
    }

    /** Admits a send, or returns empty if it must be rejected. */
    synchronized Optional<Permit> tryAcquire(int sizeBytes, long deadlineNanos, long nowNanos) {
        discardOldMeasurement(nowNanos);
        if (state == State.LIMITING
                && costInFlight >= Math.max((double) BACKLOG_COST_MIN, costPerNano * (deadlineNanos - nowNanos) / 2)) {
            rejectedInInterval = true;
            return Optional.empty();
        }
        Permit permit = new Permit(Math.max(COST_MIN, Math.min(COST_MAX, sizeBytes)), nowNanos);
        costInFlight += permit.cost;
        return Optional.of(permit);
    }

    private synchronized void onEnded(Permit send, boolean answered, long nowNanos) {
        discardOldMeasurement(nowNanos);
        boolean backlog = costInFlight >= BACKLOG_COST_MIN;
        boolean slow = backlog && nowNanos - send.startNanos >= SLOW_SEND_NANOS;
        costInFlight -= send.cost;
        if (state == State.UNLIMITED) {
            if (slow) {
                startInterval(State.MEASURING, nowNanos);
            }
            return;
        }
        costAnsweredInInterval += answered ? send.cost : 0;
        long elapsedNanos = nowNanos - intervalStartNanos;
        if (state == State.MEASURING && !backlog) {
            state = State.UNLIMITED;
        } else if (elapsedNanos >= INTERVAL_NANOS) {
            // Sends finish in batches, so the throughput of a single interval varies widely.
            double measured = (double) costAnsweredInInterval / elapsedNanos;
            costPerNano = state == State.MEASURING ? measured : (costPerNano + measured) / 2;
            startInterval(slow || rejectedInInterval ? State.LIMITING : State.UNLIMITED, nowNanos);
        }
    }

    private void startInterval(State next, long nowNanos) {
        state = next;
        intervalStartNanos = nowNanos;
        costAnsweredInInterval = 0;
        rejectedInInterval = false;
    }

    private void discardOldMeasurement(long nowNanos) {
        if (nowNanos - intervalStartNanos > MEASUREMENT_LIFETIME_NANOS) {
            state = State.UNLIMITED;
        }
    }
}
