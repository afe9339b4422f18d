package io.argosy.broker.protocol.remoting;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Keeps a connection's pulls on this replica for a few seconds before redirecting them to the replica that normally
 * serves their queue. The other replica may be shutting down, and may itself have just sent the client here. Its port
 * closes some seconds before its peers notice, and a client that is sent back to it stalls until the next route
 * refresh. Thread-safe.
 */
final class PullRedirectDelay {

    static final long STAY_MILLIS = Duration.ofSeconds(10).toMillis();

    /**
     * The time after which the start of a delay before redirecting pulls is forgotten. The earlier pulls were
     * redirected by then, so a pull that arrives later starts a new delay.
     */
    static final long EXPIRY_MILLIS = Duration.ofMinutes(1).toMillis();

    /**
     * For each other replica, by ID, the time at which this replica first served a pull that belongs there. The delay
     * before redirecting counts from that time.
     */
    private final Map<Integer, Long> sinceMillis = new HashMap<>();

    /**
     * Returns whether a consumer should keep pulling from the local replica for now, instead of being redirected to the
     * given replica, which normally serves the queue.
     */
    synchronized boolean shouldStay(int replica, long nowMillis) {
        long firstMillis = sinceMillis.merge(
                replica, nowMillis, (first, now) -> now >= first && now - first < EXPIRY_MILLIS ? first : now);
        return nowMillis - firstMillis < STAY_MILLIS;
    }
}
