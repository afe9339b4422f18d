package io.argosy.broker.protocol.stream;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Lets reads of old messages give way to publishers: the less CPU the machine has left, the longer a thread rests after
 * each piece of work. It does not rest while there are no new messages, nor while a reader gets fewer than four old
 * messages for each new one of all topics: so every reader catches up. Any thread.
 */
final class CatchUpPace {

    /** Rests change so often. */
    static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** Old messages for each reader and new message, at least. */
    static final int GAIN_MIN = 4;

    /** Share of the machine's CPU in use up to which no thread has to rest. */
    static final double EASY_LOAD = 0.35;

    /** Rest after work of length 1, when no CPU is left. See {@code docs/reference/benchmarks.md}. */
    static final int REST_MAX = 30;

    private final DoubleSupplier cpuLoad;
    private final LongSupplier newMessages;
    private final LongSupplier readers;
    private final LongSupplier nanoClock;
    private final LongAdder oldMessages = new LongAdder();

    // Guarded by this.
    private long windowNanos;
    private long newBefore;
    private long oldBefore;
    private double restFactor;

    /**
     * @param cpuLoad of the machine since the last call, 0 to 1; negative if unknown
     * @param newMessages that ever came
     * @param readers of old messages now
     */
    CatchUpPace(DoubleSupplier cpuLoad, LongSupplier newMessages, LongSupplier readers, LongSupplier nanoClock) {
        this.cpuLoad = cpuLoad;
        this.newMessages = newMessages;
        this.readers = readers;
        this.nanoClock = nanoClock;
        this.windowNanos = nanoClock.getAsLong();
        this.newBefore = newMessages.getAsLong();
    }

    /** Old messages left. */
    void sent(long messages) {
        oldMessages.add(messages);
    }

    /** How long a thread rests that read old messages for so long. */
    synchronized long restNanos(long workNanos) {
        long nowNanos = nanoClock.getAsLong();
        if (nowNanos - windowNanos >= WINDOW_NANOS) {
            windowNanos = nowNanos;
            look();
        }
        return Math.min(WINDOW_NANOS / 2, (long) (workNanos * restFactor));
    }

    private void look() {
        long newNow = newMessages.getAsLong();
        long oldNow = oldMessages.sum();
        long came = newNow - newBefore;
        long left = oldNow - oldBefore;
        newBefore = newNow;
        oldBefore = oldNow;
        double load = cpuLoad.getAsDouble();
        double wanted = came == 0 || left < GAIN_MIN * came * readers.getAsLong()
                ? 0
                : REST_MAX * Math.max(0, load - EASY_LOAD) / (1 - EASY_LOAD);
        // By halves: else whole windows without rests would take turns with such that only rest.
        restFactor = (restFactor + wanted) / 2;
    }
}
