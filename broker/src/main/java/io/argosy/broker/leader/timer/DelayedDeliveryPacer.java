package io.argosy.broker.leader.timer;

import java.util.function.LongSupplier;

/**
 * Decides how much of a backlog of due messages may be proposed now. Used on one thread.
 *
 * <p>Releases are limited by a window of bytes in flight, which is refilled only when half of it is free, so that one
 * scan of the index serves many entries. While producers send, the window is smaller. Once it is full, releases then
 * wait until it is empty and pause for as long as that took, so sends have the log to themselves half of the time.
 */
final class DelayedDeliveryPacer {

    static final long WINDOW_BYTES = 8 << 20;

    /** The window while producers send. It bounds the releases that can precede a send in the log. */
    static final long SHARED_WINDOW_BYTES = 2 << 20;

    /** Bounds the pause, so that producers that saturate the log cannot starve releases. */
    static final long PAUSE_MILLIS_MAX = 25;

    /** Producers count as idle when no send was noticed for this long. */
    static final long IDLE_MILLIS = 50;

    /** The bytes charged per message in addition to its size, which bounds the number of small messages in flight. */
    static final int MESSAGE_OVERHEAD_BYTES = 256;

    private final LongSupplier sendCount;

    private long inFlightBytes;
    private long sendsSeen;
    private long idleFromMillis;
    private boolean draining;
    private long drainStartMillis;
    private long pauseEndMillis;

    /** @param sendCount grows with each send request of a producer */
    DelayedDeliveryPacer(LongSupplier sendCount) {
        this.sendCount = sendCount;
    }

    void proposed(int messages, long bytes) {
        inFlightBytes += charge(messages, bytes);
    }

    void completed(int messages, long bytes) {
        inFlightBytes -= charge(messages, bytes);
    }

    static long charge(int messages, long bytes) {
        return bytes + (long) messages * MESSAGE_OVERHEAD_BYTES;
    }

    /** Returns the bytes that may be proposed now. After 0, ask again when an entry completes or the pause ends. */
    long freeBytes(long nowMillis) {
        boolean shared = producersAreActive(nowMillis);
        long windowBytes = shared ? SHARED_WINDOW_BYTES : WINDOW_BYTES;
        boolean full = inFlightBytes > windowBytes / 2;
        if (full && shared && !draining) {
            draining = true;
            drainStartMillis = nowMillis;
        } else if (draining && inFlightBytes == 0) {
            draining = false;
            pauseEndMillis = nowMillis + Math.min(nowMillis - drainStartMillis, PAUSE_MILLIS_MAX);
        }
        return full || draining || pauseMillis(nowMillis) > 0 ? 0 : windowBytes - inFlightBytes;
    }

    /** Returns the rest of the current pause, or 0. */
    long pauseMillis(long nowMillis) {
        return remaining(pauseEndMillis - nowMillis, PAUSE_MILLIS_MAX);
    }

    private boolean producersAreActive(long nowMillis) {
        long sends = sendCount.getAsLong();
        if (sends != sendsSeen) {
            sendsSeen = sends;
            idleFromMillis = nowMillis + IDLE_MILLIS;
        }
        return remaining(idleFromMillis - nowMillis, IDLE_MILLIS) > 0;
    }

    /** Returns the remaining time of a period, or 0 if it exceeds the maximum because the wall clock was set back. */
    private static long remaining(long millis, long millisMax) {
        return millis > 0 && millis <= millisMax ? millis : 0;
    }
}
