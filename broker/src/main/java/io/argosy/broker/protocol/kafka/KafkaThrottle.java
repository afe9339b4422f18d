package io.argosy.broker.protocol.kafka;

import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.quota.TrafficDirection;
import io.argosy.broker.leader.quota.UserQuota;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Delays the Produce and Fetch requests of one connection while its user's rate quota is exhausted. A request waits only
 * for the traffic that was charged before it arrived. So the user's other connections cannot starve it, and a client that
 * has observed the throttle time of its last response does not wait twice. Used on the connection's thread.
 */
final class KafkaThrottle {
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
            if (exhausted.isPresent() && timer == null) {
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
