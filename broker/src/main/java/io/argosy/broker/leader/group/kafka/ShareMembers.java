package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.Caller;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.api.ShareGroupApi;
import io.argosy.broker.api.ShareGroupApi.Heartbeat;
import io.argosy.broker.api.ShareGroupApi.ShareGroup;
import io.argosy.broker.api.ShareGroupApi.ShareMember;
import io.argosy.broker.leader.cluster.TopicLocation.Part;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.state.group.MemberState;
import io.argosy.broker.state.group.MemberState.Partition;
import io.argosy.server.session.ClientKey;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;

/** The members of share groups. They are only in memory, because a member repeats its subscription to a new leader. Event loop only. */
final class ShareMembers {

    private static final int MEMBER_BYTES = 2048;
    private static final int TOPIC_BYTES = 1024;

    /** One topic in one broker group. A re-created topic and a replaced broker group have other UUIDs. */
    private record PartId(Optional<UUID> topic, Optional<UUID> host) {
        PartId(Part part) {
            this(part.topicUuid(), part.peerUuid());
        }
    }

    /** The partitions of one topic that a member may read. */
    record Assigned(MemberState.Topic topic, BitSet partitions) {}

    /** One member. */
    static final class Member {
        final String id;
        final Caller caller;
        final String clientName;
        Optional<String> rack = Optional.empty();
        int epoch;
        long lastHeartbeatNanos;

        /** When the member subscribed to each topic, in epoch milliseconds. */
        final Map<String, Long> subscribedMillis = new TreeMap<>();

        Map<String, Assigned> assignment = Map.of();

        /** Whether the hosts have yet to check the current subscription. */
        boolean isUnchecked = true;

        /** The parts that have stored the consumer group's start, by topic. */
        private final Map<String, Set<PartId>> startedParts = new HashMap<>();

        private long reservedBytes;

        private Member(Caller caller, Heartbeat request) {
            this.id = request.memberId();
            this.caller = caller;
            this.clientName = request.clientName();
        }

        boolean hasStarted(String topic, Part part) {
            return startedParts.getOrDefault(topic, Set.of()).contains(new PartId(part));
        }

        void onStarted(String topic, Part part) {
            if (subscribedMillis.containsKey(topic)) {
                Set<PartId> parts = startedParts.computeIfAbsent(topic, absent -> new HashSet<>());
                parts.removeIf(earlier -> !earlier.topic.equals(part.topicUuid()));
                parts.add(new PartId(part));
            }
        }

        Set<Partition> partitions() {
            Set<Partition> partitions = new LinkedHashSet<>();
            for (Assigned each : assignment.values()) {
                each.partitions.stream().forEach(index -> partitions.add(new Partition(each.topic, index)));
            }
            return partitions;
        }
    }

    private static final class Group {
        /** By {@link ClientKey}, because two users can choose the same member ID. */
        final Map<String, Member> members = new TreeMap<>();

        int epoch;
    }

    private final LeaderMemoryBudget.Account memory;
    private final Map<String, Group> groups = new HashMap<>();

    ShareMembers(LeaderMemoryBudget.Account memory) {
        this.memory = memory;
    }

    boolean hasMembers(String group) {
        return groups.containsKey(group);
    }

    Optional<Member> find(Caller caller, Heartbeat request) {
        return Optional.ofNullable(groups.get(request.group()))
                .map(group -> group.members.get(ClientKey.of(caller.identity(), request.memberId())));
    }

    /**
     * Adds the member if necessary, and replaces its topics.
     *
     * @throws GroupError if there is no memory for it
     */
    Member subscribe(Caller caller, Heartbeat request, Set<String> topics, long nowMillis) {
        Member member = find(caller, request).orElseGet(() -> new Member(caller, request));
        long bytes = MEMBER_BYTES
                + (long) TOPIC_BYTES * topics.size()
                + 2L
                        * (request.clientName().length()
                                + request.rack().orElse("").length());
        if (bytes > member.reservedBytes) {
            if (!accountOf(member).tryReserve(bytes - member.reservedBytes)) {
                throw new GroupError(
                        GroupError.Reason.GROUP_FULL,
                        "the coordinator has no memory for more members or subscriptions of share group "
                                + request.group());
            }
            member.reservedBytes = bytes;
        }
        if (request.rack().isPresent()) {
            member.rack = request.rack();
        }
        member.isUnchecked |= !topics.equals(member.subscribedMillis.keySet());
        member.subscribedMillis.keySet().retainAll(topics);
        member.startedParts.keySet().retainAll(topics);
        topics.forEach(topic -> member.subscribedMillis.putIfAbsent(topic, nowMillis));
        groups.computeIfAbsent(request.group(), absent -> new Group()).members.put(keyOf(member), member);
        return member;
    }

    /** Gives a member an epoch above all that it may know, also from an earlier leader. */
    void raiseEpoch(String name, Member member, int knownEpoch) {
        Group group = Objects.requireNonNull(groups.get(name));
        int highest = Math.max(group.epoch, knownEpoch);
        group.epoch = highest == Integer.MAX_VALUE ? 1 : highest + 1;
        member.epoch = group.epoch;
    }

    void remove(String name, Member member) {
        Group group = groups.get(name);
        if (group != null && group.members.remove(keyOf(member), member)) {
            accountOf(member).release(member.reservedBytes);
            if (group.members.isEmpty()) {
                groups.remove(name);
            }
        }
    }

    void expire(long nowNanos) {
        removeIf(member -> nowNanos - member.lastHeartbeatNanos > ShareGroupApi.SESSION_TIMEOUT.toNanos());
    }

    void clear() {
        removeIf(member -> true);
    }

    private void removeIf(Predicate<Member> test) {
        Map.copyOf(groups)
                .forEach((name, group) ->
                        group.members.values().stream().filter(test).toList().forEach(member -> remove(name, member)));
    }

    ShareGroup describe(String name) {
        Group group = groups.getOrDefault(name, new Group());
        List<ShareMember> members = new ArrayList<>();
        for (Member member : group.members.values()) {
            members.add(new ShareMember(
                    member.id,
                    member.epoch,
                    member.clientName,
                    member.caller.address(),
                    member.rack,
                    List.copyOf(member.subscribedMillis.keySet()),
                    member.partitions()));
        }
        return new ShareGroup(group.epoch, members);
    }

    private LeaderMemoryBudget.Account accountOf(Member member) {
        return memory.forUser(member.caller.identity().user());
    }

    private static String keyOf(Member member) {
        return ClientKey.of(member.caller.identity(), member.id);
    }
}
