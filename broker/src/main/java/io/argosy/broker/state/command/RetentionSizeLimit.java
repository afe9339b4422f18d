package io.argosy.broker.state.command;

/**
 * The most bytes that a topic keeps in each queue. After the limit is lowered, the previous limit still applies for a
 * grace period. Commands carry only {@code bytes}; the {@link RetentionGracePeriod} of the command sets the period.
 *
 * @param bytes the limit, or {@link #UNLIMITED}
 * @param graceUntilMillis the end of the grace period, in epoch milliseconds; 0 if there is none
 * @param previousBytes the limit during the grace period
 */
public record RetentionSizeLimit(long bytes, long graceUntilMillis, long previousBytes) {

    public static final long UNLIMITED = Long.MAX_VALUE;

    public static final RetentionSizeLimit NONE = of(UNLIMITED);

    /** Returns a limit without a grace period. */
    public static RetentionSizeLimit of(long bytes) {
        return new RetentionSizeLimit(bytes, 0, 0);
    }

    /** Returns the limit of a request, in which only 0 means unlimited. */
    public static RetentionSizeLimit ofRequested(long bytes) {
        return bytes == 0 ? NONE : of(Math.min(bytes, UNLIMITED - 1));
    }

    /** Returns a limit as responses show it. */
    public static long zeroIfUnlimited(long bytes) {
        return bytes == UNLIMITED ? 0 : bytes;
    }

    public long bytesAt(long millis) {
        return millis < graceUntilMillis ? previousBytes : bytes;
    }

    /**
     * Returns the limit after a command has set it.
     *
     * @param untilMillis the end of the grace period if the command lowers the limit; 0 to apply it immediately
     */
    public RetentionSizeLimit changedTo(long wantedBytes, long untilMillis, long entryTimeMillis) {
        if (untilMillis != 0 && wantedBytes == bytes) {
            return this; // A retried command must not prolong the grace period.
        }
        long currentBytes = bytesAt(entryTimeMillis);
        return untilMillis != 0 && wantedBytes < currentBytes
                ? new RetentionSizeLimit(wantedBytes, untilMillis, currentBytes)
                : of(wantedBytes);
    }
}
