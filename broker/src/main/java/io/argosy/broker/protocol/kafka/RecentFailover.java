package io.argosy.broker.protocol.kafka;

import io.argosy.broker.leader.core.LeadershipView;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Tells whether this broker group has just changed its leader. Meanwhile, librdkafka must still find the failed replica among the
 * brokers. It stops connecting to a broker that is not listed, and only a failed connection makes a transactional producer look up
 * the new coordinator of its consumer group. Thread-safe.
 */
final class RecentFailover {

    /** Covers several connection attempts. Kafka lists a dead broker for about as long. */
    static final Duration DURATION = Duration.ofSeconds(10);

    private final LongSupplier nanoClock;
    private volatile long endNanos;

    RecentFailover(LeadershipView leadership, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        endNanos = nanoClock.getAsLong();
        leadership.onChange(() -> endNanos = nanoClock.getAsLong() + DURATION.toNanos());
    }

    boolean isActive() {
        return nanoClock.getAsLong() - endNanos < 0;
    }
}
