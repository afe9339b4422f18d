package io.argosy.broker.leader.session;

import java.util.concurrent.TimeUnit;

/** Measures events per second over the last 30 to 60 seconds. Thread-safe. */
final class EventRateMeter {

    private static final long SPAN_NANOS = TimeUnit.SECONDS.toNanos(30);

    private long startNanos;
    private long count;
    /** The number of events in the previous interval. */
    private long countBefore;

    private long nanosBefore;

    EventRateMeter(long nowNanos) {
        this.startNanos = nowNanos;
    }

    synchronized void add(int things, long nowNanos) {
        rollOver(nowNanos);
        count += things;
    }

    synchronized double perSecond(long nowNanos) {
        rollOver(nowNanos);
        double seconds = (nowNanos - startNanos + nanosBefore) / 1e9;
        return (count + countBefore) / Math.max(1, seconds);
    }

    private void rollOver(long nowNanos) {
        long nanos = nowNanos - startNanos;
        if (nanos < SPAN_NANOS) {
            return;
        }
        boolean justOver = nanos < 2 * SPAN_NANOS;
        countBefore = justOver ? count : 0;
        nanosBefore = SPAN_NANOS;
        count = 0;
        startNanos = justOver ? startNanos + SPAN_NANOS : nowNanos;
    }
}
