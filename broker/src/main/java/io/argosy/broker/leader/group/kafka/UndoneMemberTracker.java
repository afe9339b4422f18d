package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.Caller;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.state.group.GroupGeneration.Member;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Remembers the clients whose membership a restore or the {@link MemberRemover} has undone. Before it joins again, aiokafka commits its undone offsets
 * without a generation, which an empty consumer group would accept (docs/adr/0080).
 */
final class UndoneMemberTracker {

    private static final int CLIENTS_MAX = 10_000;
    private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final PerUserLruCache<Long> lastSeenNanos = new PerUserLruCache<>(CLIENTS_MAX);

    private final PerUserLruCache<Long> removalNanos = new PerUserLruCache<>(CLIENTS_MAX);

    void onRemoved(String group, Member member, long nowNanos) {
        removalNanos.put(PerUserLruCache.keyOfUser(member.profile().user(), group, member.id()), nowNanos);
    }

    /** Returns whether the claim is that of a member that {@link #onRemoved} has reported recently. */
    boolean wasRemoved(Caller caller, Membership claimed, long nowNanos) {
        var key = PerUserLruCache.keyOfUser(
                caller.identity().user(), claimed.group(), claimed.member().memberId());
        return isRecent(removalNanos.get(key), nowNanos);
    }

    void add(Caller caller, String group, long nowNanos) {
        lastSeenNanos.put(key(caller, group), nowNanos);
    }

    boolean contains(Caller caller, String group, long nowNanos) {
        return isRecent(lastSeenNanos.get(key(caller, group)), nowNanos);
    }

    private static boolean isRecent(Optional<Long> nanos, long nowNanos) {
        return nanos.isPresent() && nowNanos - nanos.get() < MEMORY_NANOS;
    }

    private static PerUserLruCache.Key key(Caller caller, String group) {
        return PerUserLruCache.keyOfUser(caller.identity().user(), group, caller.clientId());
    }
}
