package io.argosy.broker.leader.quota;

import io.argosy.broker.leader.core.LogWriteMeter;
import io.argosy.broker.leader.core.MonotonicScheduler;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Limits one {@linkplain LogWriteMeter.Kind kind} of one user's log writes to a free allowance plus the quota on inbound bytes.
 * Requests above that rate wait in order. Thread-safe.
 */
final class LogWriteThrottle {

    private static final int FREE_BYTES_PER_SECOND = 16 << 10;
    private static final int FREE_BURST_BYTES = 256 << 10;

    /** Waiting requests notice a changed quota within this time. */
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final double totalBytesPerSecond;
    private final Set<Waiter> waiters = new LinkedHashSet<>();

    /** The unused allowance. A negative value is a debt, which the allowance and the quota repay together. */
    private double balanceBytes = FREE_BURST_BYTES;

    private long updatedNanos;

    /** Whether a timer will run the waiters, or is running them. */
    private boolean draining;

    private boolean lifted;

    LogWriteThrottle(long quotaBytesPerSecond, long nowNanos) {
        this.totalBytesPerSecond = (double) quotaBytesPerSecond + FREE_BYTES_PER_SECOND;
        this.updatedNanos = nowNanos;
    }

    /** Returns how many of the bytes the quota pays for. */
    synchronized long charge(long bytes, long nowNanos) {
        refill(nowNanos);
        double excess = Math.max(0, bytes - Math.max(0, balanceBytes));
        balanceBytes -= bytes;
        return Math.round(excess * (1 - FREE_BYTES_PER_SECOND / totalBytesPerSecond));
    }

    synchronized long waitNanos(long nowNanos) {
        refill(nowNanos);
        return lifted ? 0 : (long) (debtSeconds() * 1e9);
    }

    private double debtSeconds() {
        return Math.max(0, -balanceBytes) / totalBytesPerSecond;
    }

    private void refill(long nowNanos) {
        long elapsedNanos = Math.max(0, nowNanos - updatedNanos);
        updatedNanos += elapsedNanos;
        double repaying = Math.min(elapsedNanos / 1e9, debtSeconds());
        double saving = elapsedNanos / 1e9 - repaying;
        balanceBytes = Math.min(
                FREE_BURST_BYTES, balanceBytes + repaying * totalBytesPerSecond + saving * FREE_BYTES_PER_SECOND);
    }

    /** Ends the limit, because the user's quotas have changed. */
    synchronized void lift() {
        lifted = true;
    }

    synchronized boolean mustWait(long nowNanos) {
        return draining || waitNanos(nowNanos) > 0;
    }

    void enqueue(MonotonicScheduler timers, Consumer<Runnable> onCancel, Runnable request) {
        Waiter waiter = new Waiter(request);
        onCancel.accept(() -> cancel(waiter));
        synchronized (this) {
            if (!waiter.cancelled) {
                waiters.add(waiter);
            }
            if (!draining) {
                scheduleNext(timers);
            }
        }
    }

    private synchronized void cancel(Waiter waiter) {
        waiter.cancelled = true;
        waiters.remove(waiter);
    }

    private synchronized void scheduleNext(MonotonicScheduler timers) {
        draining = !waiters.isEmpty();
        if (draining) {
            timers.schedule(Math.min(waitNanos(timers.nanoTime()), CHECK_INTERVAL_NANOS), () -> {
                try {
                    takeNext(timers.nanoTime()).ifPresent(waiter -> waiter.request.run());
                } finally {
                    scheduleNext(timers);
                }
            });
        }
    }

    private synchronized Optional<Waiter> takeNext(long nowNanos) {
        Optional<Waiter> next =
                waitNanos(nowNanos) > 0 ? Optional.empty() : waiters.stream().findFirst();
        next.ifPresent(waiters::remove);
        return next;
    }

    private static final class Waiter {
        final Runnable request;
        boolean cancelled;

        Waiter(Runnable request) {
            this.request = request;
        }
    }
}
