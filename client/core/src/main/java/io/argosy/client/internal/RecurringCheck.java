package io.argosy.client.internal;

/**
 * Repeatedly runs a monitoring task, such as a search for timed-out requests, on the timer thread for as long as there
 * is something to monitor. Each run returns the delay until the next run. A task that throws is rescheduled too, so
 * that monitoring does not stop.
 */
final class RecurringCheck {

    /** The delay that the task returns when it needs no further run. */
    static final long NEVER = Long.MAX_VALUE;

    private static final long RETRY_NANOS = 50_000_000;

    /** A monitoring task, such as a search for timed-out requests. It runs on the timer thread. */
    interface Check {

        /**
         * Runs the task once, and returns the delay in nanoseconds until its next run, or {@link #NEVER} to stop. A
         * call to {@link #scheduleWithin} can bring the next run forward.
         */
        long check();
    }

    private final ClusterLink link;
    private final Check check;

    // Whether a run of the task is scheduled, at the time dueNanos. Both fields are guarded by this object's monitor.
    private boolean scheduled;
    private long dueNanos;

    RecurringCheck(ClusterLink link, Check check) {
        this.link = link;
        this.check = check;
    }

    /** Schedules the task after the delay, unless it is already scheduled to run sooner. */
    void scheduleWithin(long nanos) {
        long wantedNanos = link.nanoTime() + nanos;
        synchronized (this) {
            if (scheduled && wantedNanos - dueNanos >= 0) {
                return;
            }
            scheduled = true;
            dueNanos = wantedNanos;
        }
        link.schedule(nanos, this::run);
    }

    private void run() {
        synchronized (this) {
            if (!scheduled || link.nanoTime() - dueNanos < 0) {
                return; // This timer is obsolete: the task was rescheduled to run sooner.
            }
            scheduled = false;
        }
        long nextNanos = RETRY_NANOS;
        try {
            nextNanos = check.check();
        } finally {
            if (nextNanos != NEVER) {
                scheduleWithin(nextNanos);
            }
        }
    }
}
