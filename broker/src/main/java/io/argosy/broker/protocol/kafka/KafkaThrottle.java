package io.argosy.broker.protocol.kafka;

import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.leader.quota.UserQuota;
import io.argosy.server.listener.ClientConnection;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Applies a user's rate quotas to one direction of one connection. A request is served at once, and its response has a
 * throttle time. The connection is paused for that time, so a client that observes it waits before it sends, where no request
 * can time out. The pause lasts until the user's debt is repaid, but leaves the connection half of an equal share of the
 * quota, whatever other connections do. The other half repays the debt. Thread-safe.
 */
final class KafkaThrottle {
    /**
     * Traffic waits above this debt. Otherwise a user could outrun its quota by adding connections. By default, clients give up
     * records that are older than this anyway.
     */
    private static final long DEBT_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

    /** A request up to this size passes at twice that debt, so that large requests cannot stop it. */
    private static final int SMALL_REQUEST_BYTES_MAX = 32 << 10;

    /** By default, the Java producer sends this many further requests before it has read a throttle time. */
    private static final int REQUESTS_BEHIND_MAX = 4;

    /** Clients count whole milliseconds, so their pause can end a little early. */
    private static final long TOLERANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final TrafficDirection direction;
    private final MonotonicScheduler timers;
    private final ClientConnection connection;
    private long pauseEndNanos;
    private int exemptRequests;
    private long debtNanosMax = DEBT_NANOS_MAX;
    private long arrivalNanos;
    private long waitedNanos;
    private MonotonicScheduler.@Nullable Handle timer;

    KafkaThrottle(TrafficDirection direction, MonotonicScheduler timers, ClientConnection connection) {
        this.connection = connection;
        this.direction = direction;
        this.timers = timers;
        this.pauseEndNanos = timers.nanoTime();
    }

    /** Charges traffic, and returns the throttle time. A request without traffic does not extend the pause. */
    synchronized long charge(UserQuota quota, long records, long bytes) {
        long now = timers.nanoTime();
        if (records > 0 || bytes > 0) {
            quota.charge(direction, records, bytes, now);
            double ownNanos = Math.max(0, pauseEndNanos - now)
                    + 2 * quota.nanosAtEqualShare(direction, connection, records, bytes);
            quota.exhaustedQuota(direction, now).ifPresent(found -> {
                quota.countThrottled(found.quota());
                pauseEndNanos = now + Math.min(found.waitNanos(), (long) ownNanos);
            });
        }
        return delayNanos(quota, pauseEndNanos - now);
    }

    /** Returns the time until traffic may pass. */
    synchronized long delayNanos(UserQuota quota) {
        return delayNanos(quota, exemptRequests > 0 ? 0 : remainingPauseNanos());
    }

    /** The debt ends before the pause if an operator raises the quota. */
    private long delayNanos(UserQuota quota, long pauseNanos) {
        long debt = quota.exhaustedQuota(direction, timers.nanoTime())
                .map(UserQuota.Exhaustion::waitNanos)
                .orElse(0L);
        return Math.max(0, Math.max(Math.min(debt, pauseNanos), debt - debtNanosMax));
    }

    private long remainingPauseNanos() {
        return pauseEndNanos - TOLERANCE_NANOS - timers.nanoTime();
    }

    /** Returns whether the next Produce request may start. If not, {@code wake} runs when it is time to ask again. */
    synchronized boolean admitsRequest(Optional<UserQuota> quota, int bytes, Runnable wake) {
        arrivalNanos = isDelaying() ? arrivalNanos : timers.nanoTime();
        debtNanosMax = bytes <= SMALL_REQUEST_BYTES_MAX ? 2 * DEBT_NANOS_MAX : DEBT_NANOS_MAX;
        endDelay();
        long delay = quota.isPresent() ? delayNanos(quota.get()) : 0;
        if (delay > 0) {
            timer = timers.schedule(delay, wake);
            return false;
        }
        waitedNanos = timers.nanoTime() - arrivalNanos;
        exemptRequests = remainingPauseNanos() <= 0 ? REQUESTS_BEHIND_MAX : exemptRequests - 1;
        return true;
    }

    /** Returns how long the last admitted request has waited. */
    synchronized long waitedNanos() {
        return waitedNanos;
    }

    synchronized boolean isDelaying() {
        return timer != null;
    }

    synchronized void endDelay() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
