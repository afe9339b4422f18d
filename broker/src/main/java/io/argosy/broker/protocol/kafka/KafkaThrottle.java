package io.argosy.broker.protocol.kafka;

import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.leader.quota.UserQuota;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Delays the Produce and Fetch requests of one connection while its user's rate quota is exhausted. Below a minute of debt,
 * a request waits only for the traffic that was charged before it arrived. So the user's other connections do not starve it,
 * and a client that has observed the throttle time of its last response does not wait twice. Used on the connection's thread.
 */
final class KafkaThrottle {
    /** No request passes above this debt. Otherwise a user could outrun its quota by adding connections. */
    private static final long DEBT_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

    private final MonotonicScheduler timers;
    private final Runnable wake;
    private MonotonicScheduler.@Nullable Handle timer;
    private long endNanos;

    KafkaThrottle(MonotonicScheduler timers, Runnable wake) {
        this.timers = timers;
        this.wake = wake;
    }

    /** Returns whether the next request must stay in the socket. */
    boolean delays(KafkaApi<?, ?> api, Optional<UserQuota> quota) {
        if (quota.isPresent() && (api == Produce.API || api == Fetch.API)) {
            long now = timers.nanoTime();
            var exhausted =
                    quota.get().exhaustedQuota(api == Produce.API ? TrafficDirection.IN : TrafficDirection.OUT, now);
            if (exhausted.isPresent()
                    && (timer == null || (now - endNanos >= 0 && exhausted.get().waitNanos() > DEBT_NANOS_MAX))) {
                endDelay();
                endNanos = now + exhausted.get().waitNanos();
                timer = timers.schedule(exhausted.get().waitNanos(), wake);
            }
            if (exhausted.isPresent() && now - endNanos < 0) {
                return true;
            }
        }
        endDelay();
        return false;
    }

    boolean isDelaying() {
        return timer != null;
    }

    void endDelay() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
