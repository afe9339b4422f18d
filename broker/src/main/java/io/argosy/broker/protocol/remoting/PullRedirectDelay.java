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

    /** After this time, the delayed pulls have been redirected, so a later pull starts a new delay. */
    static final long EXPIRY_MILLIS = Duration.ofMinutes(1).toMillis();

    /** By replica ID, when this replica first served a pull that the other replica normally serves. */
    private final Map<Integer, Long> delayStartMillis = new HashMap<>();

    /** Returns whether the consumer should keep pulling here instead of at the queue's usual replica. */
    synchronized boolean shouldDelayRedirect(int replica, long nowMillis) {
        long firstMillis = delayStartMillis.merge(
                replica, nowMillis, (first, now) -> now >= first && now - first < EXPIRY_MILLIS ? first : now);
        return nowMillis - firstMillis < DELAY_MILLIS;
    }
}
