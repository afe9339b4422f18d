package io.argosy.broker.protocol.remoting;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Delays, by a few seconds, the redirect of a client's pulls to the replica that normally serves their queue.
 * Thread-safe.
 *
 * <p>That replica may be shutting down, and may itself have just sent the client here. The other replicas notice a
 * shutdown only some seconds after the port has closed. A client that was sent back during that time would stall until
 * its next route refresh.
 */
final class PullRedirectDelay {

    static final long DELAY_MILLIS = Duration.ofSeconds(10).toMillis();

    /**
     * How long the start time of a redirect delay is remembered. By then, the pulls that it delayed have been
     * redirected, so a later pull starts a new delay.
     */
    static final long EXPIRY_MILLIS = Duration.ofMinutes(1).toMillis();

    /**
     * When this replica first served a pull that another replica normally serves, keyed by that other replica's ID.
     * Such pulls are redirected only after a delay, which starts at this time.
     */
    private final Map<Integer, Long> delayStartMillis = new HashMap<>();

    /**
     * Returns whether the consumer should keep pulling from this replica for now. Otherwise it is redirected to the
     * given replica, which normally serves the queue.
     */
    synchronized boolean shouldDelayRedirect(int replica, long nowMillis) {
        long firstMillis = delayStartMillis.merge(
                replica, nowMillis, (first, now) -> now >= first && now - first < EXPIRY_MILLIS ? first : now);
        return nowMillis - firstMillis < DELAY_MILLIS;
    }
}
