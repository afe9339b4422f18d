package io.argosy.broker.protocol.remoting;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Delays redirecting a connection's pulls to the replica that should serve their queues. That replica may be shutting
 * down, and may itself have redirected the client to this replica. Its port closes some seconds before its peers
 * notice, and a client that is sent back to it stalls until its next route refresh. Thread-safe.
 */
final class PullRedirectDelay {

    static final long STAY_MILLIS = Duration.ofSeconds(10).toMillis();

    /**
     * The time after which a redirect delay is forgotten. All pulls have been redirected by then, so a later pull
     * starts a new delay.
     */
    static final long EXPIRY_MILLIS = Duration.ofMinutes(1).toMillis();

    /** The time of the first response to a pull for another replica, by the ID of that replica. */
    private final Map<Integer, Long> sinceMillis = new HashMap<>();

    /** Returns whether a pull that is assigned to the given replica should keep coming to this one. */
    synchronized boolean shouldStay(int replica, long nowMillis) {
        long firstMillis = sinceMillis.merge(
                replica, nowMillis, (first, now) -> now >= first && now - first < EXPIRY_MILLIS ? first : now);
        return nowMillis - firstMillis < STAY_MILLIS;
    }
}
