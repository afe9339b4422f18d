package io.argosy.broker.leader.quota;

import java.util.concurrent.TimeUnit;

/**
 * A token bucket that may go into debt. A request can exceed the per-second rate, and later requests then wait until
 * the debt is repaid. A single message may therefore be larger than one second's allowance. Thread-safe.
 */
final class QuotaTokenBucket {

    /** The burst allowance: unused capacity accumulates for at most one second. */
    private static final long SAVED_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The maximum debt, so that a large message under a tiny rate does not block a user for days. */
    private static final long DEBT_MAX_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final double perNano;

    /**
     * The time by which all tokens that were taken so far will have been refilled. New requests must wait until then.
     */
    private long paidNanos;

    QuotaTokenBucket(long perSecond, long nowNanos) {
        this.perNano = perSecond / (double) TimeUnit.SECONDS.toNanos(1);
        this.paidNanos = nowNanos - SAVED_NANOS;
    }

    /** Returns how long the next request must wait; 0 if it may proceed now. */
    synchronized long waitNanos(long nowNanos) {
        return Math.max(0, paidNanos - nowNanos);
    }

    synchronized void take(long amount, long nowNanos) {
        long owedNanos = Math.max(-SAVED_NANOS, paidNanos - nowNanos) + (long) (amount / perNano);
        paidNanos = nowNanos + Math.min(DEBT_MAX_NANOS, owedNanos);
    }
}
