package io.argosy.server.listener;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the rate at which one caller can make a server unpack small requests into large ones.
 *
 * <p>A request can always expand to 16 times its size or to 64 KiB, because that work is proportional to the bytes that
 * the caller has sent. Any further expansion is charged to the user, or to the connection if there is no user, whether
 * or not the request then succeeds. Thread-safe.
 */
public final class DecompressionRateLimiter {

    /** The rate at which a caller's requests can expand beyond their free size. */
    public static final int BYTES_PER_SECOND = 128 << 20;

    /** The reason for a rejection. The request can be retried. */
    public static final String EXCEEDED = "the requests of this caller expand to more than " + (BYTES_PER_SECOND >> 20)
            + " MiB per second when they are unpacked; nothing was stored, send again";

    private static final int FREE_FACTOR = 16;
    private static final int FREE_BYTES_MIN = 64 << 10;
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoClock;

    /** The time at which each caller's charges are paid off. The key is a user name or a connection. */
    private final Map<Object, Long> paidNanos = new ConcurrentHashMap<>();

    public DecompressionRateLimiter(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /**
     * Returns the size to which a request can expand now.
     *
     * @param user an authenticated user, or empty
     * @return {@link Long#MAX_VALUE} unless the caller has exceeded its rate
     */
    public long allowedBytes(String user, ClientConnection connection, long requestBytes) {
        Long paid = paidNanos.get(user.isEmpty() ? connection : user);
        return paid != null && debtNanos(paid, nanoClock.getAsLong()) > 0 ? freeBytes(requestBytes) : Long.MAX_VALUE;
    }

    /** Charges the caller for a request that expands to the given size. */
    public void charge(String user, ClientConnection connection, long requestBytes, long expandedBytes) {
        long chargedBytes = expandedBytes - freeBytes(requestBytes);
        if (chargedBytes <= 0) {
            return;
        }
        long nowNanos = nanoClock.getAsLong();
        long costNanos = (long) ((double) chargedBytes / BYTES_PER_SECOND * SECOND_NANOS);
        boolean newConnection = user.isEmpty() && !paidNanos.containsKey(connection);
        paidNanos.compute(user.isEmpty() ? connection : user, (caller, paid) -> {
            long debt = paid == null ? -SECOND_NANOS : debtNanos(paid, nowNanos);
            return nowNanos + Math.min(SECOND_NANOS, debt + costNanos);
        });
        if (newConnection) {
            connection.onClosed(() -> paidNanos.remove(connection));
        }
    }

    /**
     * Returns the caller's debt, limited to one second of credit or debt. A larger debt means that the clock was set
     * back.
     */
    private static long debtNanos(long paidNanos, long nowNanos) {
        long debt = paidNanos - nowNanos;
        return debt > SECOND_NANOS ? 0 : Math.max(-SECOND_NANOS, debt);
    }

    private static long freeBytes(long requestBytes) {
        return Math.max(FREE_BYTES_MIN, FREE_FACTOR * requestBytes);
    }
}
