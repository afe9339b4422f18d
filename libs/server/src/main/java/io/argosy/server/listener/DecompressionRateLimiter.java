package io.argosy.server.listener;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits how fast one caller can make a server decompress data, as a defense against small requests that become huge. A
 * caller is a user, or a connection that has no user.
 *
 * <p>Each request has a free allowance of 16 times its compressed size, and at least 64 KiB. Decompressed bytes beyond
 * that count against the caller's rate limit, even if the request then fails. Thread-safe.
 */
public final class DecompressionRateLimiter {

    /** Decompressed bytes per user or connection. Only unusually compressible requests count against the limit. */
    public static final int BYTES_PER_SECOND = 128 << 20;

    /** The error message for a request that exceeds the decompression rate limit. The client can retry the request. */
    public static final String LIMIT_EXCEEDED_TEXT = "the requests of this caller expand to more than "
            + (BYTES_PER_SECOND >> 20) + " MiB per second when they are unpacked; nothing was stored, send again";

    private static final int EXEMPT_COMPRESSION_RATIO = 16;
    private static final int EXEMPT_BYTES_MIN = 64 << 10;
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoClock;

    /**
     * For each user or anonymous connection, the time by which the rate limit would have allowed all bytes that it has
     * decompressed so far. If that time is in the future, the caller has exceeded the limit.
     */
    private final Map<Object, Long> quotaRefilledAtNanosByCaller = new ConcurrentHashMap<>();

    public DecompressionRateLimiter(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /**
     * Returns the maximum decompressed size that a request of this caller may have now.
     *
     * @param user an authenticated user, or empty
     * @return {@link Long#MAX_VALUE} unless the caller has exceeded its rate
     */
    public long allowedBytes(String user, ClientConnection connection, long requestBytes) {
        return delayNanos(user, connection) > 0 ? bytesExemptFromRateLimit(requestBytes) : Long.MAX_VALUE;
    }

    /** Returns the time until the caller is within its rate again: from 0 to one second. */
    public long delayNanos(String user, ClientConnection connection) {
        Long paid = quotaRefilledAtNanosByCaller.get(user.isEmpty() ? connection : user);
        return paid == null ? 0 : Math.max(0, throttleNanos(paid, nanoClock.getAsLong()));
    }

    /** Counts a request's decompressed size against the caller's rate limit. */
    public void recordDecompressedBytes(
            String user, ClientConnection connection, long requestBytes, long expandedBytes) {
        long chargedBytes = expandedBytes - bytesExemptFromRateLimit(requestBytes);
        if (chargedBytes <= 0) {
            return;
        }
        long nowNanos = nanoClock.getAsLong();
        long costNanos = (long) ((double) chargedBytes / BYTES_PER_SECOND * SECOND_NANOS);
        boolean newConnection = user.isEmpty() && !quotaRefilledAtNanosByCaller.containsKey(connection);
        quotaRefilledAtNanosByCaller.compute(user.isEmpty() ? connection : user, (caller, paid) -> {
            long debt = paid == null ? -SECOND_NANOS : throttleNanos(paid, nowNanos);
            return nowNanos + Math.min(SECOND_NANOS, debt + costNanos);
        });
        if (newConnection) {
            connection.onClosed(() -> quotaRefilledAtNanosByCaller.remove(connection));
        }
    }

    /**
     * Returns how many nanoseconds a caller must wait until it is within the decompression rate limit again. A caller
     * that is below the limit gets a negative result, down to minus one second. Waits never exceed one second, so a
     * longer one means that the clock was set back, and is ignored.
     */
    private static long throttleNanos(long paidNanos, long nowNanos) {
        long debt = paidNanos - nowNanos;
        return debt > SECOND_NANOS ? 0 : Math.max(-SECOND_NANOS, debt);
    }

    public static long bytesExemptFromRateLimit(long requestBytes) {
        return Math.max(EXEMPT_BYTES_MIN, EXEMPT_COMPRESSION_RATIO * requestBytes);
    }
}
