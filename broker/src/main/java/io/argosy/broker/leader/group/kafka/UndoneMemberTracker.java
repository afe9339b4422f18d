package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.Caller;
import io.argosy.broker.leader.core.PerUserLruCache;
import java.util.concurrent.TimeUnit;

/**
 * Remembers the clients whose membership a restore has undone. Before it joins again, aiokafka commits its undone offsets
 * without a generation, which an empty consumer group would accept (docs/adr/0080).
 */
final class UndoneMemberTracker {

    private static final int CLIENTS_MAX = 10_000;
    private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final PerUserLruCache<Long> lastSeenNanos = new PerUserLruCache<>(CLIENTS_MAX);

    void add(Caller caller, String group, long nowNanos) {
        lastSeenNanos.put(key(caller, group), nowNanos);
    }

    boolean contains(Caller caller, String group, long nowNanos) {
        return lastSeenNanos
                .get(key(caller, group))
                .filter(seen -> nowNanos - seen < MEMORY_NANOS)
                .isPresent();
    }

    private static PerUserLruCache.Key key(Caller caller, String group) {
        return PerUserLruCache.keyOfUser(caller.identity().user(), group, caller.clientId());
    }
}
