package io.argosy.broker.protocol.remoting;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Pulls of one connection for queues that are another replica's turn. That one may have sent them here because it
 * stops: its port is closed some seconds before its peers miss it, and a client that is sent back there stands still
 * until it looks for routes again. Any thread.
 */
final class Guests {

    static final long STAY_MILLIS = Duration.ofSeconds(10).toMillis();

    /** By then each of them was answered once more, and has left. */
    static final long GONE_MILLIS = Duration.ofMinutes(1).toMillis();

    /** By replica: when the first of its guests was answered. */
    private final Map<Integer, Long> sinceMillis = new HashMap<>();

    /** Whether a pull that is the turn of that replica is told to come here again. */
    synchronized boolean stay(int replica, long nowMillis) {
        long firstMillis = sinceMillis.merge(
                replica, nowMillis, (first, now) -> now >= first && now - first < GONE_MILLIS ? first : now);
        return nowMillis - firstMillis < STAY_MILLIS;
    }
}
