package io.argosy.broker.protocol.rocketmq;

import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Limits one user's sends in flight at this replica to those that can finish in time (ADR 76). Without a limit, a queue
 * that is longer than the clients' timeout lets every send time out, although the broker stores them all. Thread-safe.
 *
 * <p>Normally there is no limit. When a send is slow while many are in flight, the limiter starts to measure the
 * throughput. If sends are still slow at the end of an interval, it rejects those that would wait for more than a third
 * of their timeout at that throughput. A pause is not measured, because it is over when the first slow send finishes.
 * The measured throughput rises with each response, and falls only after an interval that ends with a slow backlog.
 */
final class SendBacklogLimiter {

    private static final long SLOW_SEND_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** After a rejection, the limit outlasts the last slow send by this time, because the retries arrive in bursts. */
    private static final long LIMIT_EXTENSION_NANOS = TimeUnit.SECONDS.toNanos(3);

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
    private boolean lastSendWasSlow;
    private long lastSlowSendEndNanos;
    private long limitedUntilNanos;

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

    /** Admits the sends of one call, or returns empty if they must be rejected. */
    synchronized Optional<Permit> tryAcquire(int sendCount, int sizeBytes, long deadlineNanos, long nowNanos) {
        if (rejects(deadlineNanos - nowNanos, nowNanos)) {
            return Optional.empty();
        }
        Permit permit = new Permit(sendCount * Math.max(COST_MIN, Math.min(COST_MAX, sizeBytes / sendCount)), nowNanos);
        costInFlight += permit.cost;
        return Optional.of(permit);
    }

    /** Returns whether a send must be rejected, and then assumes that the caller rejects it. */
    synchronized boolean rejects(long timeoutNanos, long nowNanos) {
        endIntervalIfDue(nowNanos);
        if (state != State.LIMITING
                || costInFlight
                        < Math.max((double) BACKLOG_COST_MIN, costPerNanoAtLeast(INTERVAL_NANOS) * timeoutNanos / 3)) {
            return false;
        }
        limitedUntilNanos = lastSlowSendEndNanos + LIMIT_EXTENSION_NANOS;
        return true;
    }

    private synchronized void onEnded(Permit send, boolean answered, long nowNanos) {
        lastSendWasSlow = nowNanos - send.startNanos >= SLOW_SEND_NANOS;
        lastSlowSendEndNanos = lastSendWasSlow ? nowNanos : lastSlowSendEndNanos;
        costInFlight -= send.cost;
        costAnsweredInInterval += answered ? send.cost : 0;
        if (state == State.UNLIMITED && hasSlowBacklog()) {
            limitedUntilNanos = nowNanos;
            startInterval(State.MEASURING, nowNanos);
        } else if (state == State.MEASURING && costInFlight < BACKLOG_COST_MIN) {
            state = State.UNLIMITED;
        }
        endIntervalIfDue(nowNanos);
    }

    private boolean hasSlowBacklog() {
        return lastSendWasSlow && costInFlight >= BACKLOG_COST_MIN;
    }

    /** Arriving sends also end an interval, because an overloaded leader may answer nothing for seconds. */
    private void endIntervalIfDue(long nowNanos) {
        long elapsedNanos = nowNanos - intervalStartNanos;
        if (state != State.UNLIMITED && elapsedNanos >= INTERVAL_NANOS) {
            if (state == State.MEASURING) {
                costPerNano = (double) costAnsweredInInterval / elapsedNanos;
            } else {
                costPerNano = hasSlowBacklog() ? averageCostPerNano(elapsedNanos) : costPerNanoAtLeast(elapsedNanos);
            }
            boolean overloaded = hasSlowBacklog() || nowNanos - limitedUntilNanos < 0;
            startInterval(overloaded ? State.LIMITING : State.UNLIMITED, nowNanos);
        }
    }

    /** Sends finish in batches, so the throughput of a single interval varies widely. */
    private double averageCostPerNano(long intervalNanos) {
        return (costPerNano + (double) costAnsweredInInterval / intervalNanos) / 2;
    }

    /** An interval that is unfinished, or has no slow backlog, does not show all that the broker can store. */
    private double costPerNanoAtLeast(long intervalNanos) {
        return Math.max(costPerNano, averageCostPerNano(intervalNanos));
    }

    private void startInterval(State next, long nowNanos) {
        state = next;
        intervalStartNanos = nowNanos;
        costAnsweredInInterval = 0;
    }
}
