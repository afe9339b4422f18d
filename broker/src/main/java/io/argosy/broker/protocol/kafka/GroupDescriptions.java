package io.argosy.broker.protocol.kafka;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.ShareGroupApi;
import io.argosy.broker.protocol.kafka.ConsumerGroupDescribe.Assignment;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupGeneration.Member;
import io.argosy.broker.state.group.GroupGeneration.Phase;
import io.argosy.broker.state.group.MemberState;
import io.argosy.broker.state.group.MemberState.Partition;
import io.argosy.wire.name.HostPortFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Converts consumer groups for the responses of Kafka's admin requests. */
final class GroupDescriptions {

    private static final String STABLE = "Stable";
    private static final byte CONSUMER_MEMBER = 1;

    private GroupDescriptions() {}

    static ListGroups.Group listed(String name, FoundGroup found) {
        if (found.shareGroup().isPresent()) {
            return new ListGroups.Group(name, "share", shareStateOf(found), "share");
        }
        GroupGeneration group = found.generation();
        return group.isAssignedByBroker()
                ? new ListGroups.Group(name, group.protocolType(), consumerStateOf(group), "consumer")
                : new ListGroups.Group(name, group.protocolType(), classicStateOf(group), "classic");
    }

    private static String shareStateOf(FoundGroup group) {
        return group.hasShareMembers() ? STABLE : "Empty";
    }

    /** As in Kafka, the requests about the other types of group do not find a share group. */
    private static Optional<GroupGeneration> generationOf(Optional<FoundGroup> found) {
        return found.filter(group -> group.shareGroup().isEmpty()).map(FoundGroup::generation);
    }

    private static String classicStateOf(GroupGeneration group) {
        return switch (group.phase()) {
            case STABLE -> group.members().isEmpty() ? "Empty" : STABLE;
            case JOINING -> "PreparingRebalance";
            case ASSIGNING -> "CompletingRebalance";
        };
    }

    private static String consumerStateOf(GroupGeneration group) {
        return group.phase() == Phase.STABLE ? classicStateOf(group) : "Reconciling";
    }

    /** Unlike Kafka, this also describes the members of the consumer protocol, so that older tools see them. */
    static DescribeGroups.Group classic(
            String name, Optional<FoundGroup> found, Predicate<String> isHidden, int operations) {
        String state =
                generationOf(found).map(GroupDescriptions::classicStateOf).orElse("Dead");
        GroupGeneration group = generationOf(found).orElse(GroupGeneration.NONE);
        boolean stable = state.equals(STABLE);
        List<DescribeGroups.Member> members = new ArrayList<>();
        for (Member member : group.members()) {
            GroupGeneration.Profile profile = member.profile();
            boolean detailed = profile.topics().stream().noneMatch(isHidden);
            ByteString subscription = profile.protocols().stream()
                    .filter(protocol -> detailed && stable && protocol.name().equals(group.protocol()))
                    .map(GroupGeneration.Protocol::metadata)
                    .findFirst()
                    .orElse(ByteString.EMPTY);
            members.add(new DescribeGroups.Member(
                    member.id(),
                    nullIfEmpty(member.instanceId()),
                    profile.clientName(),
                    hostOf(member),
                    subscription,
                    detailed ? member.assignment() : ByteString.EMPTY));
        }
        return new DescribeGroups.Group(
                KafkaError.NONE,
                name,
                state,
                group.protocolType(),
                stable ? group.protocol() : "",
                members,
                operations);
    }

    /** Clients try this request first, and send DescribeGroups after GROUP_ID_NOT_FOUND, which is therefore not logged. */
    static ConsumerGroupDescribe.Group consumer(
            String name, Optional<FoundGroup> found, Predicate<String> isHidden, int operations) {
        GroupGeneration group = generationOf(found).orElse(GroupGeneration.NONE);
        if (name.isEmpty()) {
            throw new AdminRejection(KafkaError.INVALID_GROUP_ID, "the consumer group must not be blank");
        }
        if (!group.isAssignedByBroker()) {
            return rejected(
                    name, KafkaError.GROUP_ID_NOT_FOUND, "no consumer group of this name has group.protocol=consumer");
        }
        if (group.members().stream()
                .flatMap(member -> member.profile().topics().stream())
                .anyMatch(isHidden)) {
            throw readsHiddenTopic(name);
        }
        return new ConsumerGroupDescribe.Group(
                KafkaError.NONE,
                null,
                name,
                consumerStateOf(group),
                group.number(),
                group.number(),
                group.protocol(),
                group.members().stream().map(GroupDescriptions::describe).toList(),
                operations);
    }

    private static AdminRejection readsHiddenTopic(String name) {
        return new AdminRejection(
                KafkaError.TOPIC_AUTHORIZATION_FAILED,
                "consumer group " + name + " reads a topic that this user may not describe");
    }

    static ShareGroupDescribe.Group share(
            String name, Optional<FoundGroup> found, Predicate<String> isHidden, int operations) {
        if (name.isEmpty()) {
            throw new AdminRejection(KafkaError.INVALID_GROUP_ID, "the share group must not be blank");
        }
        ShareGroupApi.ShareGroup group = found.flatMap(FoundGroup::shareGroup)
                .orElseThrow(
                        () -> new AdminRejection(KafkaError.GROUP_ID_NOT_FOUND, "there is no share group " + name));
        List<ShareGroupDescribe.Member> members = new ArrayList<>();
        for (ShareGroupApi.ShareMember member : group.members()) {
            if (member.topics().stream().anyMatch(isHidden)) {
                throw readsHiddenTopic(name);
            }
            members.add(new ShareGroupDescribe.Member(
                    member.id(),
                    member.rack().orElse(null),
                    member.epoch(),
                    member.clientName(),
                    "/" + HostPortFormat.host(member.address()),
                    member.topics(),
                    assignmentOf(member.assignment())));
        }
        int epoch = Math.max(1, group.epoch()); // The coordinator forgets it with the last member.
        return new ShareGroupDescribe.Group(
                KafkaError.NONE,
                null,
                name,
                shareStateOf(found.orElseThrow()),
                epoch,
                epoch,
                "simple",
                members,
                operations);
    }

    static ShareGroupDescribe.Group rejectedShareGroup(String name, AdminRejection rejection) {
        return new ShareGroupDescribe.Group(
                rejection.error, rejection.reason, name, "", 0, 0, "", List.of(), AuthorizedOperations.NOT_REPORTED);
    }

    static ConsumerGroupDescribe.Group rejected(String name, KafkaError error, String reason) {
        return new ConsumerGroupDescribe.Group(
                error, reason, name, "", 0, 0, "", List.of(), AuthorizedOperations.NOT_REPORTED);
    }

    private static ConsumerGroupDescribe.Member describe(Member member) {
        MemberState state = member.state().orElseThrow();
        return new ConsumerGroupDescribe.Member(
                member.id(),
                nullIfEmpty(member.instanceId()),
                nullIfEmpty(state.subscription().rack()),
                state.epoch(),
                member.profile().clientName(),
                hostOf(member),
                state.subscription().topics(),
                state.subscription().pattern(),
                assignmentOf(state.owned().keySet()),
                assignmentOf(state.target()),
                CONSUMER_MEMBER);
    }

    private static Assignment assignmentOf(Set<Partition> partitions) {
        return new Assignment(Partition.byTopic(partitions).entrySet().stream()
                .map(topic -> new ConsumerGroupDescribe.TopicPartitions(
                        topic.getKey().id(), topic.getKey().name(), topic.getValue()))
                .toList());
    }

    private static String hostOf(Member member) {
        return "/" + HostPortFormat.host(member.profile().address());
    }

    private static @Nullable String nullIfEmpty(String text) {
        return text.isEmpty() ? null : text;
    }
}
