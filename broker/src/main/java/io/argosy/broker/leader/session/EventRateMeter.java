package io.argosy.broker.leader.session;

import java.util.concurrent.TimeUnit;

/** Measures events per second over the last 30 to 60 seconds. Thread-safe. */
final class EventRateMeter {

    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(30);

    private long startNanos;
    private long count;
    private long previousCount;

    private long previousWindowNanos;

    EventRateMeter(long nowNanos) {
        this.startNanos = nowNanos;
    }

    synchronized void add(int events, long nowNanos) {
        rollOver(nowNanos);
        count += events;
    }

    synchronized double perSecond(long nowNanos) {
        rollOver(nowNanos);
        double seconds = (nowNanos - startNanos + previousWindowNanos) / 1e9;
        return (count + previousCount) / Math.max(1, seconds);
    }

    private void rollOver(long nowNanos) {
        long nanos = nowNanos - startNanos;
        if (nanos < WINDOW_NANOS) {
            return;
        }
        boolean justOver = nanos < 2 * WINDOW_NANOS;
        previousCount = justOver ? count : 0;
        previousWindowNanos = WINDOW_NANOS;
        count = 0;
        startNanos = justOver ? startNanos + WINDOW_NANOS : nowNanos;
    }
}
