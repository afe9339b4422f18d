package io.argosy.broker.leader.group.remoting;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * An immutable snapshot of the members of one consumer group that use RocketMQ's remoting protocol (ADR 36).
 *
 * <p>The members are divided into sets ({@link QueueSharingMembers}). Each set reads all queues, and splits them among
 * its members. Two members are in the same set if their subscriptions may match the same message, so no message is
 * delivered twice. A set spans all topics, because a client computes all its queues from one member list. Broadcasting
 * consumers share no queues and are in no set.
 */
final class GroupMembership {

    static final GroupMembership EMPTY = new GroupMembership(List.of());

    /**
     * The maximum number of distinct subscriptions in a consumer group that are compared for overlap, which has
     * quadratic cost. Beyond this number, all subscriptions are assumed to overlap, so all members split the queues
     * among themselves.
     */
    static final int SUBSCRIPTIONS_MAX = 16;

    private final List<RemotingGroupMember> members;
    private final List<QueueSharingMembers> queueSharingSets;
    private final Set<String> topics = new HashSet<>();
    private final Map<String, String> memberIdsByClient = new HashMap<>();
    private final Map<String, QueueSharingMembers> memberSetsById = new HashMap<>();

    GroupMembership(Collection<RemotingGroupMember> connections) {
        members = connections.stream()
                .sorted(Comparator.comparing(RemotingGroupMember::id).thenComparing(RemotingGroupMember::address))
                .toList();
        Map<MemberSubscription, List<String>> subscribers = new LinkedHashMap<>();
        for (RemotingGroupMember member : members) {
            topics.addAll(member.subscription().filters().keySet());
            if (!member.isPlaceholder()) {
                memberIdsByClient.put(member.client(), member.id());
            }
            if (!member.mode().getBroadcasting()) {
                subscribers
                        .computeIfAbsent(member.subscription(), first -> new ArrayList<>())
                        .add(member.id());
            }
        }
        queueSharingSets = partitionMembers(subscribers.entrySet().stream()
                .map(entry -> new QueueSharingMembers(
                        entry.getValue().stream().distinct().toList(), List.of(entry.getKey())))
                .toList());
        queueSharingSets.forEach(set -> set.ids().forEach(id -> memberSetsById.put(id, set)));
    }

    /**
     * Partitions a consumer group's members into sets that split the queues among themselves. Merges two of the given
     * sets if their subscriptions overlap or they have a member in common.
     *
     * @param parts one set of members for each distinct subscription
     */
    private static List<QueueSharingMembers> partitionMembers(List<QueueSharingMembers> parts) {
        if (parts.size() > SUBSCRIPTIONS_MAX) {
            return List.of(union(parts));
        }
        List<QueueSharingMembers> sets = new ArrayList<>();
        for (QueueSharingMembers part : parts) {
            // Also merge two sets of members if they have a member in common. When a member changes its subscription,
            // it is listed under both the old and the new one until all replicas have seen the change.
            Set<String> ids = Set.copyOf(part.ids());
            List<QueueSharingMembers> linked = new ArrayList<>(sets);
            linked.removeIf(set -> !set.overlaps(part) && set.ids().stream().noneMatch(ids::contains));
            sets.removeAll(linked);
            linked.add(part);
            sets.add(union(linked));
        }
        return List.copyOf(sets);
    }

    private static QueueSharingMembers union(List<QueueSharingMembers> parts) {
        List<String> memberIds = parts.stream()
                .flatMap(part -> part.ids().stream())
                .distinct()
                .sorted()
                .toList();
        return new QueueSharingMembers(
                memberIds,
                parts.stream().flatMap(part -> part.subscriptions().stream()).toList());
    }

    /** Returns the consumer group's members, with one element per connection, sorted by member ID. */
    List<RemotingGroupMember> members() {
        return members;
    }

    List<QueueSharingMembers> queueSharingSets() {
        return queueSharingSets;
    }

    boolean hasMultipleMemberSets() {
        return queueSharingSets.size() > 1;
    }

    Set<String> topics() {
        return Collections.unmodifiableSet(topics);
    }

    boolean subscribesTo(String topic) {
        return topics.contains(topic);
    }

    Optional<String> memberIdOf(String client) {
        return Optional.ofNullable(memberIdsByClient.get(client));
    }

    Optional<QueueSharingMembers> queueSharingMembersOf(String id) {
        return Optional.ofNullable(memberSetsById.get(id));
    }

    /** Returns the members that share queues with this one; for an empty (unknown) ID, all non-broadcast ones. */
    List<String> peersOf(String id) {
        return id.isEmpty()
                ? union(queueSharingSets).ids()
                : queueSharingMembersOf(id).map(QueueSharingMembers::ids).orElse(List.of(id));
    }
}
