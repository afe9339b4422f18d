package io.argosy.broker.leader.timer;

import java.util.function.LongSupplier;

/**
 * Paces the delivery of a backlog of due delayed messages, so that it does not crowd out producers. Used on one thread.
 *
 * <p>The pacer limits the bytes of delayed messages that are proposed to the log but not yet applied. It admits more
 * messages only when half of the limit is free, so that one scan for due messages fills many log entries.
 *
 * <p>While producers send, the limit is lower. When it is reached, delivery waits until nothing is in flight, and then
 * pauses for as long as that wait took. Producers thus have the log to themselves half of the time.
 */
final class DelayedDeliveryPacer {

    static final long IN_FLIGHT_BYTES_MAX = 8 << 20;

    /** Limits the due messages in replication while producers send, to bound how long a send waits behind them. */
    static final long IN_FLIGHT_BYTES_DURING_SENDS_MAX = 2 << 20;

    /** Keeps producers that saturate the log from starving delayed messages. */
    static final long PAUSE_MILLIS_MAX = 25;

    /** Producers count as idle when no send was noticed for this long. */
    static final long PRODUCER_IDLE_MILLIS = 50;

    /** Added to each message's size, so that the byte limit also bounds the number of small messages. */
    static final int MESSAGE_OVERHEAD_BYTES = 256;

    private final LongSupplier sendCount;

    private long inFlightBytes;
    private long lastSendCount;
    private long producersActiveUntilMillis;
    private boolean drainingInFlightDeliveries;
    private long drainStartMillis;
    private long pauseEndMillis;

    /**
     * Creates the pacer.
     *
     * @param sendCount a counter of send requests, which shows whether producers are active
     */
    DelayedDeliveryPacer(LongSupplier sendCount) {
        this.sendCount = sendCount;
    }

    void onProposed(int messages, long bytes) {
        inFlightBytes += costBytes(messages, bytes);
    }

    void onCompleted(int messages, long bytes) {
        inFlightBytes -= costBytes(messages, bytes);
    }

    static long costBytes(int messages, long bytes) {
        return bytes + (long) messages * MESSAGE_OVERHEAD_BYTES;
    }

    /** Returns the bytes that may be proposed now. If 0, retry after a proposal or {@link #pauseMillis} ends. */
    long freeBytes(long nowMillis) {
        boolean shared = producersAreActive(nowMillis);
        long windowBytes = shared ? IN_FLIGHT_BYTES_DURING_SENDS_MAX : IN_FLIGHT_BYTES_MAX;
        boolean full = inFlightBytes > windowBytes / 2;
        if (full && shared && !drainingInFlightDeliveries) {
            drainingInFlightDeliveries = true;
            drainStartMillis = nowMillis;
        } else if (drainingInFlightDeliveries && inFlightBytes == 0) {
            drainingInFlightDeliveries = false;
            pauseEndMillis = nowMillis + Math.min(nowMillis - drainStartMillis, PAUSE_MILLIS_MAX);
        }
        return full || drainingInFlightDeliveries || pauseMillis(nowMillis) > 0 ? 0 : windowBytes - inFlightBytes;
    }

    /** Returns the rest of the pause in favor of producers; 0 if there is none. */
    long pauseMillis(long nowMillis) {
        return remainingMillis(pauseEndMillis - nowMillis, PAUSE_MILLIS_MAX);
    }

    private boolean producersAreActive(long nowMillis) {
        long sends = sendCount.getAsLong();
        if (sends != lastSendCount) {
            lastSendCount = sends;
            producersActiveUntilMillis = nowMillis + PRODUCER_IDLE_MILLIS;
        }
        return remainingMillis(producersActiveUntilMillis - nowMillis, PRODUCER_IDLE_MILLIS) > 0;
    }

    /** Returns {@code millis}, or 0 if it is negative or above the maximum (the wall clock was set back). */
    private static long remainingMillis(long millis, long millisMax) {
        return millis > 0 && millis <= millisMax ? millis : 0;
    }
}
