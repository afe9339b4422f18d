package io.argosy.broker.leader.quota;

import java.util.concurrent.TimeUnit;

/**
 * A token bucket that may go into debt. A request can exceed the per-second rate, and later requests then wait until
 * the debt is repaid. A single message may therefore be larger than one second's allowance. Thread-safe.
 */
final class QuotaTokenBucket {

    /** The burst allowance: unused capacity accumulates for at most one second. */
    private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The most debt that one request adds, so that a large message under a tiny rate does not block a user for days. */
    private static final long DEBT_MAX_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final double tokensPerNano;

    /** When all tokens taken so far will have been refilled. New requests must wait until then. */
    private long tokensRefilledAtNanos;

    QuotaTokenBucket(long perSecond, long nowNanos) {
        this.tokensPerNano = perSecond / (double) TimeUnit.SECONDS.toNanos(1);
        this.tokensRefilledAtNanos = nowNanos - BURST_NANOS;
    }

    /** Returns how long the next request must wait; 0 if it may proceed now. */
    synchronized long waitNanos(long nowNanos) {
        return Math.max(0, tokensRefilledAtNanos - nowNanos);
    }

    synchronized void take(long amount, long nowNanos) {
        long owedNanos = Math.max(-BURST_NANOS, tokensRefilledAtNanos - nowNanos);
        long limitNanos = Math.max(0, owedNanos) + DEBT_MAX_NANOS;
        tokensRefilledAtNanos = nowNanos + Math.min(limitNanos, owedNanos + (long) (amount / tokensPerNano));
    }
}
