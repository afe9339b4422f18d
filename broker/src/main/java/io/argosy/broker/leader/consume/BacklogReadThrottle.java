package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.core.CommitLatencyMeter;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Throttles reads of old messages in favor of producers (ADR 121). The more the commit latency exceeds its usual value, the
 * longer a disk thread pauses after each task. Thread-safe.
 *
 * <p>There is no pause while nothing is published, or on a follower. So that readers can catch up, there is also no pause
 * unless every reader is at least four times as fast as the producers.
 */
final class BacklogReadThrottle {

    /** How often the ratio of pause time to work time is recomputed. */
    static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** So that readers catch up, throttle only while each reads at least this many messages per message sent. */
    static final int READ_TO_PRODUCE_RATIO_MIN = 4;

    /** Pauses begin when the commit latency has doubled, and has risen by at least this much. */
    static final long TOLERATED_INCREASE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(10);

    /** The ratio of pause time to work time when the latency has risen by twice the tolerated increase. */
    static final int PAUSE_TO_WORK_RATIO_MAX = 2;

    /** Only a read ends a window, so one of this length had hardly any reads. */
    static final long IDLE_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** While reads continue, a higher latency becomes the usual one within about this time. */
    static final long ADAPTATION_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final CommitLatencyMeter commitLatency;
    private final LongSupplier newMessageCount;
    private final LongSupplier backlogReaderCount;
    private final LongSupplier nanoClock;
    private final LongAdder backlogReadCount = new LongAdder();

    // Guarded by this.
    private long windowStartNanos;
    private long lastNewMessageCount;
    private long lastBacklogReadCount;
    private long usualLatencyNanos = Long.MAX_VALUE;
    private double pauseToWorkRatio;

    /**
     * @param newMessageCount the total number of published messages
     * @param backlogReaderCount the current number of backlog readers
     */
    BacklogReadThrottle(
            CommitLatencyMeter commitLatency,
            LongSupplier newMessageCount,
            LongSupplier backlogReaderCount,
            LongSupplier nanoClock) {
        this.commitLatency = commitLatency;
        this.newMessageCount = newMessageCount;
        this.backlogReaderCount = backlogReaderCount;
        this.nanoClock = nanoClock;
        this.windowStartNanos = nanoClock.getAsLong();
        this.lastNewMessageCount = newMessageCount.getAsLong();
    }

    void recordSent(long messages) {
        backlogReadCount.add(messages);
    }

    /** Returns how long a thread must pause after reading backlog messages for the given time. */
    synchronized long pauseNanos(long workNanos) {
        long elapsedNanos = nanoClock.getAsLong() - windowStartNanos;
        if (elapsedNanos >= WINDOW_NANOS) {
            windowStartNanos += elapsedNanos;
            endWindow(elapsedNanos);
        }
        return Math.min(WINDOW_NANOS / 2, (long) (workNanos * pauseToWorkRatio));
    }

    private void endWindow(long lengthNanos) {
        long published = newMessageCount.getAsLong() - lastNewMessageCount;
        long read = backlogReadCount.sum() - lastBacklogReadCount;
        lastNewMessageCount += published;
        lastBacklogReadCount += read;
        OptionalLong latencyNanos = commitLatency.takeMeanNanos();
        double wanted = 0;
        if (published > 0 && latencyNanos.isPresent()) {
            updateUsualLatency(latencyNanos.getAsLong(), lengthNanos);
            if (read >= READ_TO_PRODUCE_RATIO_MIN * published * backlogReaderCount.getAsLong()) {
                wanted = ratioAt(latencyNanos.getAsLong());
            }
        }
        // Smooth the pause-to-work ratio by averaging it with its previous value. Otherwise the throttle would
        // oscillate between never pausing and hardly working.
        pauseToWorkRatio = (pauseToWorkRatio + wanted) / 2;
    }

    private void updateUsualLatency(long latencyNanos, long windowNanos) {
        if (latencyNanos < usualLatencyNanos || windowNanos >= IDLE_WINDOW_NANOS) {
            usualLatencyNanos = latencyNanos;
        } else {
            usualLatencyNanos += (long) ((double) (latencyNanos - usualLatencyNanos) * windowNanos / ADAPTATION_NANOS);
        }
    }

    private double ratioAt(long latencyNanos) {
        double toleratedNanos = (double) Math.max(TOLERATED_INCREASE_NANOS_MIN, usualLatencyNanos);
        double excess = (latencyNanos - usualLatencyNanos) / toleratedNanos - 1;
        return PAUSE_TO_WORK_RATIO_MAX * Math.max(0, Math.min(1, excess));
    }
}
