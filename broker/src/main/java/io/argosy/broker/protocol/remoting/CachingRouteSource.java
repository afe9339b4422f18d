package io.argosy.broker.protocol.remoting;

import io.argosy.wire.route.RouteSource;
import java.time.InstantSource;
import java.util.List;

/**
 * A route source that caches {@link #localBrokerGroups} briefly. Every message ID that a remoting client gets
 * contains the leader's address, and every pull response suggests a replica. Looking these up each time would cost more than storing
 * the message. Thread-safe.
 */
final class CachingRouteSource implements RouteSource {

    static final long AGE_MILLIS_MAX = 100;

    private record Cached(List<BrokerGroup> groups, long atMillis) {}

    private final RouteSource source;
    private final InstantSource clock;
    private volatile Cached cached = new Cached(List.of(), 0);

    CachingRouteSource(RouteSource source, InstantSource clock) {
        this.source = source;
        this.clock = clock;
    }

    @Override
    public List<BrokerGroup> localBrokerGroups() {
        Cached known = cached;
        long nowMillis = clock.millis();
        // Use the absolute age of the cached value, because the age is negative after the clock was set back.
        if (known.groups.isEmpty() || Math.abs(nowMillis - known.atMillis) > AGE_MILLIS_MAX) {
            known = new Cached(source.localBrokerGroups(), nowMillis);
            cached = known;
        }
        return known.groups;
    }

    @Override
    public List<BrokerGroup> allBrokerGroups() {
        return source.allBrokerGroups();
    }

    @Override
    public List<TopicQueues> queuesPerBrokerGroup(String topic) {
        return source.queuesPerBrokerGroup(topic);
    }
}
