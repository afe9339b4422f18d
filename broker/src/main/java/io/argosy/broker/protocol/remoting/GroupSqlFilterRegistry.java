package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.RawFilterExpression;
import io.argosy.proto.v2.Subscription;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The SQL filters of the consumer groups that have a member on this replica, for pulls that arrive on a new connection
 * before its first heartbeat. The subscriptions belong to the members' sessions, which {@link SessionMemoryBudget} charges
 * for them. Thread-safe.
 */
final class GroupSqlFilterRegistry {

    private record Member(Object session, Subscription subscription) {}

    /** The members by full consumer group name. Each list is non-empty and ends with the latest subscription. */
    private final Map<String, List<Member>> members = new HashMap<>();

    /** Records a subscription that the leader has authorized. */
    synchronized void put(String group, Object session, Subscription subscription) {
        remove(group, session);
        members.computeIfAbsent(group, first -> new ArrayList<>(1)).add(new Member(session, subscription));
    }

    synchronized void remove(String group, Object session) {
        members.computeIfPresent(group, (name, all) -> {
            all.removeIf(member -> member.session.equals(session));
            return all.isEmpty() ? null : all;
        });
    }

    /** Returns the SQL filter in the group's most recent subscription. Clients check tag filters themselves. */
    synchronized Optional<RawFilterExpression> find(String group, String topic) {
        return Optional.ofNullable(members.get(group))
                .flatMap(all -> RemotingClientSessions.filter(all.get(all.size() - 1).subscription, topic))
                .filter(RawFilterExpression::sql);
    }
}
