package io.argosy.broker.leader.group.remoting;

import io.argosy.proto.v1.FilterSummary;
import io.argosy.proto.v1.MemberConflict;
import io.argosy.proto.v1.MemberConflict.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Finds misconfigurations among the remoting consumers of a consumer group. */
final class GroupMisconfigDetector {

    private static final int CONFLICTS_MAX = 20;

    private static final int TOPICS_SHOWN_MAX = 3;

    private record Connection(String id, int replicaId) {}

    private GroupMisconfigDetector() {}

    /** Returns one example pair of members per misconfiguration, first those that lose messages. */
    static List<MemberConflict> findConflicts(GroupMembership group) {
        List<RemotingGroupMember> members = group.members().stream()
                .filter(member -> !member.isPlaceholder() && !member.mode().getBroadcasting())
                .toList();
        // Group the members that share queues with each other, keyed by the first of their member IDs.
        Map<String, List<RemotingGroupMember>> bySet = new LinkedHashMap<>();
        for (RemotingGroupMember member : members) {
            if (!member.subscription().filters().isEmpty()) {
                bySet.computeIfAbsent(group.peersOf(member.id()).get(0), first -> new ArrayList<>())
                        .add(member);
            }
        }
        List<MemberConflict> conflicts = new ArrayList<>();
        bySet.values().forEach(set -> conflicts.addAll(findMismatches(set)));
        conflicts.addAll(findDuplicateIds(members));
        List<RemotingGroupMember> firsts =
                bySet.values().stream().map(set -> set.get(0)).toList();
        for (int i = 1; i < firsts.size(); i++) {
            String detail = formatFilter(firsts.get(0).subscription());
            String otherDetail = formatFilter(firsts.get(i).subscription());
            conflicts.add(
                    newConflict(Kind.DISJOINT_SUBSCRIPTIONS, "", firsts.get(0), detail, firsts.get(i), otherDetail));
        }
        return conflicts.stream().limit(CONFLICTS_MAX).toList();
    }

    /** Clients that share an ID show up as several connections to one replica; a single client has only one. */
    private static List<MemberConflict> findDuplicateIds(List<RemotingGroupMember> members) {
        Map<Connection, RemotingGroupMember> seen = new HashMap<>();
        Map<String, MemberConflict> byId = new LinkedHashMap<>();
        for (RemotingGroupMember member : members) {
            RemotingGroupMember first = seen.putIfAbsent(new Connection(member.id(), member.replicaId()), member);
            if (first != null && member.replicaId() != 0 && !first.address().equals(member.address())) {
                byId.putIfAbsent(
                        member.id(),
                        newConflict(Kind.SAME_CLIENT_ID, "", first, first.address(), member, member.address()));
            }
        }
        return List.copyOf(byId.values());
    }

    /** Compares each member's topics and filters with the first's. Returns at most one conflict per topic. */
    private static List<MemberConflict> findMismatches(List<RemotingGroupMember> set) {
        Map<String, MemberConflict> byTopic = new TreeMap<>();
        RemotingGroupMember first = set.get(0);
        for (RemotingGroupMember member : set) {
            if (byTopic.size() < CONFLICTS_MAX && !member.id().equals(first.id())) {
                compare(first, member, byTopic);
                compare(member, first, byTopic);
            }
        }
        return List.copyOf(byTopic.values());
    }

    private static void compare(
            RemotingGroupMember one, RemotingGroupMember other, Map<String, MemberConflict> byTopic) {
        one.subscription().filters().forEach((topic, filter) -> {
            FilterSummary theirs = other.subscription().filters().get(topic);
            if (theirs == null) {
                byTopic.putIfAbsent(topic, newConflict(Kind.DIFFERENT_TOPICS, topic, one, "", other, ""));
            } else if (!theirs.equals(filter)) {
                byTopic.put(
                        topic,
                        newConflict(
                                Kind.DIFFERENT_FILTERS, topic, other, formatFilter(theirs), one, formatFilter(filter)));
            }
        });
    }

    private static MemberConflict newConflict(
            Kind kind,
            String topic,
            RemotingGroupMember one,
            String detail,
            RemotingGroupMember other,
            String otherDetail) {
        return MemberConflict.newBuilder()
                .setKind(kind)
                .setTopic(topic)
                .setClientId(one.id())
                .setDetail(detail)
                .setOtherClientId(other.id())
                .setOtherDetail(otherDetail)
                .build();
    }

    private static String formatFilter(FilterSummary filter) {
        return (filter.getSql() ? "SQL " : "tags ") + filter.getText();
    }

    private static String formatFilter(MemberSubscription subscription) {
        return subscription.filters().entrySet().stream()
                        .sorted(Map.Entry.comparingByKey())
                        .limit(TOPICS_SHOWN_MAX)
                        .map(topic -> topic.getKey() + " (" + formatFilter(topic.getValue()) + ")")
                        .collect(Collectors.joining(", "))
                + (subscription.filters().size() > TOPICS_SHOWN_MAX ? ", ..." : "");
    }
}
