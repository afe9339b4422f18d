package io.argosy.client.internal;

/**
 * Runs a check on the timer thread for as long as there is work to monitor. Each run returns the delay until the next.
 * A check that throws is rescheduled, so that no work is forgotten.
 */
final class RecurringCheck {

    /** The result of a check when nothing is left to monitor. */
    static final long NEVER = Long.MAX_VALUE;

    private static final long AGAIN_NANOS = 50_000_000;

    /** The check, which runs on the timer thread. */
    interface Check {

        /** Returns the delay in nanoseconds until the next check, or {@link #NEVER}. {@link #within} can shorten it. */
        long check();
    }

    private final ClusterLink link;
    private final Check check;

    // Guarded by this: whether a check is scheduled, and when it is due.
    private boolean scheduled;
    private long dueNanos;

    RecurringCheck(ClusterLink link, Check check) {
        this.link = link;
        this.check = check;
    }

    /** Ensures that the check runs within the given number of nanoseconds. */
    void within(long nanos) {
        long wantedNanos = link.nanoTime() + nanos;
        synchronized (this) {
            if (scheduled && wantedNanos - dueNanos >= 0) {
                return;
            }
            scheduled = true;
            dueNanos = wantedNanos;
        }
        link.later(nanos, this::run);
    }

    private void run() {
        synchronized (this) {
            if (!scheduled || link.nanoTime() - dueNanos < 0) {
                return; // An earlier timer has superseded this one.
            }
            scheduled = false;
        }
        long nextNanos = AGAIN_NANOS;
        try {
            nextNanos = check.check();
        } finally {
            if (nextNanos != NEVER) {
                within(nextNanos);
            }
        }
    }
}
