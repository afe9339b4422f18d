package io.argosy.broker.leader.consume;

import java.util.concurrent.TimeUnit;

/** The time for which a follower forwards all pulls after it has lagged. It doubles while the lag recurs. Thread-safe. */
final class FollowerLagBackoff {

    static final long NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
    private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(32);

    private long lengthNanos;
    private long endNanos;

    synchronized boolean isActive(long nowNanos) {
        return lengthNanos > 0 && nowNanos - endNanos < 0;
    }

    synchronized void onLag(long nowNanos) {
        if (isActive(nowNanos)) {
            return;
        }
        boolean recurs = lengthNanos > 0 && nowNanos - endNanos < NANOS_MIN;
        lengthNanos = recurs ? Math.min(NANOS_MAX, 2 * lengthNanos) : NANOS_MIN;
        endNanos = nowNanos + lengthNanos;
    }
}
