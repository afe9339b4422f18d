package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.PerUserLruCache;
import io.argosy.broker.leader.group.ConsumerMetadataReplicator;
import io.argosy.broker.leader.leases.LeaseContext;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.group.GroupGeneration.Member;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Keeps topics for the Kafka members that another broker group coordinates. The copy of these members is only in memory, so
 * each of their topics has a replicated record. After a change of this leader or of the coordinator, a record reserves its topic
 * until the coordinator reports the consumer group, or has had the time to do so. Event loop only, unless noted.
 */
final class TopicReservations {
    private static final long NO_TERM = -1;

    private final LeaseContext context;
    private final ConsumerMetadataReplicator records;

    /** The term in which the coordinator has reported all members, so that the records need not be read. */
    private volatile long completeTerm = NO_TERM;

    /** The term in which the present coordinator has reached this leader, which has started the deadline. */
    private long contactTerm = NO_TERM;

    private long deadlineNanos;

    TopicReservations(LeaseContext context, ConsumerMetadataReplicator records) {
        this.context = context;
        this.records = records;
    }

    /** Thread-safe. */
    boolean isReserved(String group, String topic) {
        return awaitsReports() && records.get(key(group, topic)) != 0;
    }

    /** Thread-safe. */
    boolean hasReservedTopic(String group) {
        return awaitsReports() && topicsWithProgress(group).anyMatch(topic -> isReserved(group, topic));
    }

    private boolean awaitsReports() {
        LeadershipView.View view = context.leadership().view();
        return view.isLeader() && view.term() != completeTerm;
    }

    /** Replaces the records of a consumer group with the topics of the reported members. */
    void replace(String group, Set<String> formerTopics, List<Member> members) {
        Map<String, String> usersByTopic = new TreeMap<>();
        members.forEach(member -> member.profile()
                .topics()
                .forEach(topic ->
                        usersByTopic.putIfAbsent(topic, member.profile().user())));
        Stream.concat(formerTopics.stream(), topicsWithProgress(group))
                .filter(topic -> !usersByTopic.containsKey(topic))
                .forEach(topic -> records.remove(key(group, topic)));
        usersByTopic.forEach((topic, user) -> records.put(user, key(group, topic), 1));
    }

    /** Call it for each batch of the coordinator, which repeats its unconfirmed reports every few seconds. */
    void onContact(boolean isNewCoordinator) {
        if (isNewCoordinator || contactTerm != records.term()) {
            completeTerm = NO_TERM;
            contactTerm = records.term();
            deadlineNanos = context.loop().nanoTime() + ClientRegistry.NEW_LEADER_GRACE.toNanos();
        }
    }

    /** Ends the reservations of the consumer groups that the coordinator has not reported in time. */
    void expire(Set<String> reportedGroups) {
        if (awaitsReports() && contactTerm == records.term() && context.loop().nanoTime() - deadlineNanos >= 0) {
            context.groupTable().groups().stream()
                    .filter(group -> !reportedGroups.contains(group))
                    .forEach(group -> replace(group, Set.of(), List.of()));
            completeTerm = contactTerm;
        }
    }

    /** Ends all reservations, because this leader coordinates, and the members of an earlier epoch have ended. */
    void onCoordinating(long term) {
        completeTerm = term;
    }

    /** The records cannot be listed, but a subscription gives its consumer group progress in the topic. */
    private Stream<String> topicsWithProgress(String group) {
        return context.groupTable().unreadByTopic(group).keySet().stream().map(context.topics()::nameOf);
    }

    private static UUID key(String group, String topic) {
        return PerUserLruCache.key("kafka topic", group, topic).digest();
    }
}
