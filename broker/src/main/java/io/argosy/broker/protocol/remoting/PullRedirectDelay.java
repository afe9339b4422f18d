package io.argosy.broker.protocol.remoting;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Delays the redirection of a connection's pulls to the replica that is assigned to their queues. That replica may have
 * redirected them here because it is stopping: its port closes some seconds before its peers notice, and a client that
 * is sent back to it stalls until its next route refresh. Thread-safe.
 */
final class PullRedirectDelay {

    static final long STAY_MILLIS = Duration.ofSeconds(10).toMillis();

    /** The time after which all pulls have been redirected, so that a later pull starts a new delay. */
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
