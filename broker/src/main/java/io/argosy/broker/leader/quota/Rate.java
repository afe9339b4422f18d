package io.argosy.broker.leader.quota;

import java.util.concurrent.TimeUnit;

/**
 * So much a second. What is taken beyond that is a debt, which time pays off: until then the next one waits. So a
 * single message may be larger than what a second allows. Any thread.
 */
final class Rate {

    /** What was not used in the last second may still be. */
    private static final long SAVED_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A large message and a tiny rate must not shut a user out for days. */
    private static final long DEBT_MAX_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final double perNano;

    /** When all that was taken is paid off. */
    private long paidNanos;

    Rate(long perSecond, long nowNanos) {
        this.perNano = perSecond / (double) TimeUnit.SECONDS.toNanos(1);
        this.paidNanos = nowNanos - SAVED_NANOS;
    }

    /** Until the next one may pass; 0 if it may now. */
    synchronized long waitNanos(long nowNanos) {
        return Math.max(0, paidNanos - nowNanos);
    }

    synchronized void take(long amount, long nowNanos) {
        long owedNanos = Math.max(-SAVED_NANOS, paidNanos - nowNanos) + (long) (amount / perNano);
        paidNanos = nowNanos + Math.min(DEBT_MAX_NANOS, owedNanos);
    }
}
