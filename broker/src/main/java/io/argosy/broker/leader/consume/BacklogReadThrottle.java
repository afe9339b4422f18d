package io.argosy.broker.leader.consume;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Throttles reads of old messages in favor of producers. The higher the CPU load, the longer a disk thread pauses after
 * each task. Thread-safe.
 *
 * <p>There is no pause while nothing is published. So that readers can catch up, there is also no pause unless every
 * reader is at least four times as fast as the producers.
 */
final class BacklogReadThrottle {

    /** How often the ratio of pause time to work time is recomputed. */
    static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** So that readers catch up, throttle only while each reads at least this many messages per message sent. */
    static final int READ_TO_PRODUCE_RATIO_MIN = 4;

    /** The CPU load, from 0 to 1, up to which backlog reads are not throttled. */
    static final double CPU_LOAD_THRESHOLD = 0.35;

    /** The ratio of pause time to work time at full CPU load. See {@code docs/reference/benchmarks.md}. */
    static final int PAUSE_TO_WORK_RATIO_MAX = 2;

    private final DoubleSupplier cpuLoad;
    private final LongSupplier newMessageCount;
    private final LongSupplier backlogReaderCount;
    private final LongSupplier nanoClock;
    private final LongAdder backlogReadCount = new LongAdder();

    // Guarded by this.
    private long windowStartNanos;
    private long lastNewMessageCount;
    private long lastBacklogReadCount;
    private double pauseToWorkRatio;

    /**
     * @param cpuLoad the machine's CPU load since the last call, from 0 to 1; negative if unknown
     * @param newMessageCount the total number of published messages
     * @param backlogReaderCount the current number of backlog readers
     */
    BacklogReadThrottle(
            DoubleSupplier cpuLoad,
            LongSupplier newMessageCount,
            LongSupplier backlogReaderCount,
            LongSupplier nanoClock) {
        this.cpuLoad = cpuLoad;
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
        long nowNanos = nanoClock.getAsLong();
        if (nowNanos - windowStartNanos >= WINDOW_NANOS) {
            windowStartNanos = nowNanos;
            recomputePauseFactor();
        }
        return Math.min(WINDOW_NANOS / 2, (long) (workNanos * pauseToWorkRatio));
    }

    private void recomputePauseFactor() {
        long newNow = newMessageCount.getAsLong();
        long oldNow = backlogReadCount.sum();
        long came = newNow - lastNewMessageCount;
        long left = oldNow - lastBacklogReadCount;
        lastNewMessageCount = newNow;
        lastBacklogReadCount = oldNow;
        double load = cpuLoad.getAsDouble();
        double wanted = came == 0 || left < READ_TO_PRODUCE_RATIO_MIN * came * backlogReaderCount.getAsLong()
                ? 0
                : PAUSE_TO_WORK_RATIO_MAX * Math.max(0, load - CPU_LOAD_THRESHOLD) / (1 - CPU_LOAD_THRESHOLD);
        // Smooth the pause-to-work ratio by averaging it with its previous value. Otherwise the throttle would
        // oscillate between never pausing and hardly working.
        pauseToWorkRatio = (pauseToWorkRatio + wanted) / 2;
    }
}
