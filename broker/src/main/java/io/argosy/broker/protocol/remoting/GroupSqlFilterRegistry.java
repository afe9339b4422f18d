package io.argosy.broker.protocol.remoting;

import io.argosy.broker.api.RawFilterExpression;
import io.argosy.proto.v2.Subscription;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The SQL filters of the consumer groups that have a member on this replica. A consumer sends its filter in a
 * heartbeat, but on a new connection its first pull may arrive earlier. Such a pull uses the filter from this registry.
 * {@link SessionMemoryBudget} charges the memory of the filters to the members' sessions. Thread-safe.
 */
final class GroupSqlFilterRegistry {

    private record Member(Object session, Subscription subscription) {}

    /** By full consumer group name. Each list is non-empty, and ends with the most recent subscriber. */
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

    /** Returns the SQL filter of the most recent subscription. Clients apply tag filters themselves. */
    synchronized Optional<RawFilterExpression> find(String group, String topic) {
        return Optional.ofNullable(members.get(group))
                .flatMap(all -> RemotingClientSessions.filter(all.get(all.size() - 1).subscription, topic))
                .filter(RawFilterExpression::sql);
    }
}
