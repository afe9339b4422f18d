package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.AdminRequests.createPartitions;
import static io.argosy.chaos.frames.AdminRequests.deleteGroups;
import static io.argosy.chaos.frames.AdminRequests.deleteOffset;
import static io.argosy.chaos.frames.AdminRequests.describeGroups;
import static io.argosy.chaos.frames.AdminRequests.onlyGroup;
import static io.argosy.chaos.frames.Batches.batch;
import static io.argosy.chaos.frames.ReconcilingMember.LEAVE;
import static io.argosy.chaos.frames.ReconcilingMember.LEAVE_TEMPORARILY;
import static io.argosy.chaos.frames.Requests.commit;
import static io.argosy.chaos.frames.Requests.committed;
import static io.argosy.chaos.frames.Requests.committedOfGroups;
import static io.argosy.chaos.frames.Requests.offset;
import static io.argosy.chaos.frames.Requests.offsetsOf;
import static io.argosy.chaos.frames.Users.APPLICATION;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** ConsumerGroupDescribe, the other admin requests and the permissions of consumer groups that use KIP-848. */
final class ConsumerProtocolAdminScenarios {

    private ConsumerProtocolAdminScenarios() {}

    static void description(Scenario s) {
        Topic topic = s.topic();
        String group = new ReconcilingMember(s, topic)
                .with(join -> join.setInstanceId("first").setRackId("east"))
                .stable()
                .group();
        s.observeEachVersion(ApiKeys.CONSUMER_GROUP_DESCRIBE, version -> s.call(describe(group), version));
        s.ask("DescribeGroups", describeGroups(group));
        for (String type : List.of("consumer", "Consumer", "classic")) {
            s.observe("type " + type, list(s, group, new ListGroupsRequestData().setTypesFilter(List.of(type))));
        }
        for (String state : List.of("stable", "Reconciling")) {
            s.observe("filter " + state, list(s, group, new ListGroupsRequestData().setStatesFilter(List.of(state))));
        }
        ReconcilingMember ranged =
                new ReconcilingMember(s, topic).matching(topic.name()).with(join -> join.setServerAssignor("range"));
        s.ask("range and a pattern", describe(ranged.stable().group()));
        s.ask("classic group", describe(new Member(s, topic).stable().group()));
        String withOffsets = s.group();
        s.given(commit(withOffsets, topic, offset(0)));
        s.ask("only offsets", describe(withOffsets));
        s.ask("unknown group", describe(s.group()));
        s.ask("empty name", describe(""));
        s.ask("no groups", describe());
    }

    static void states(Scenario s) {
        Topic topic = s.topic(batch("a"));
        ReconcilingMember a = new ReconcilingMember(s, topic).stable();
        String group = a.group();
        s.assertSuccess(s.call(a.commit(0, 1), 9));
        s.ask("stable, delete", deleteGroups(group));
        ReconcilingMember b = a.peer("b").awaitPartitions(0);
        a.awaitPartitions(1);
        showShares(s, "revoking", group);
        a.own(1);
        showShares(s, "released", group);
        b.own(1);
        showShares(s, "stable", group);
        s.given(a.leave(LEAVE));
        s.given(b.leave(LEAVE));
        s.observe("empty, list", list(s, group, new ListGroupsRequestData()));
        s.ask("empty, describe", describe(group));
        s.ask("empty, DescribeGroups", describeGroups(group));
        s.ask("empty, delete", deleteGroups(group));
        s.observe("deleted, list", list(s, group, new ListGroupsRequestData()));
        s.ask("deleted, describe", describe(group));
        s.ask("deleted, committed", committed(group, topic));
        s.ask("deleted, heartbeat", a.full());
    }

    static void offsetDeletion(Scenario s) {
        Topic topic = s.topic(batch("a"));
        Topic former = s.topic(batch("a"));
        for (String subscription : List.of("name", "pattern")) {
            ReconcilingMember a = new ReconcilingMember(s, topic);
            s.given(commit(a.group(), topic, offset(1)));
            s.given(commit(a.group(), former, offset(1)));
            (subscription.equals("name") ? a : a.matching(topic.name())).stable();
            s.ask(subscription + ", subscribed topic", deleteOffset(a.group(), topic, 0));
            s.ask(subscription + ", other topic", deleteOffset(a.group(), former, 0));
            s.ask(subscription + ", committed", committed(a.group(), topic).setTopics(null));
            s.given(a.leave(LEAVE));
            s.ask(subscription + ", empty", deleteOffset(a.group(), topic, 0));
        }
    }

    static void memberRemoval(Scenario s) {
        ReconcilingMember a =
                new ReconcilingMember(s, s.topic()).instance("first").stable();
        ReconcilingMember b = a.admit(a.peer("b"));
        s.ask("unknown member", remove(a, new MemberIdentity().setMemberId("nobody")));
        s.ask("unknown instance ID", remove(a, new MemberIdentity().setGroupInstanceId("unknown")));
        s.ask(
                "instance ID of another member",
                remove(a, new MemberIdentity().setMemberId("b").setGroupInstanceId("first")));
        s.ask("by member ID", remove(a, new MemberIdentity().setMemberId("b")));
        s.ask("by member ID, heartbeat", b.full());
        s.given(a.stable().leave(LEAVE_TEMPORARILY));
        s.ask("away, describe", describe(a.group()));
        s.ask("away, delete", deleteGroups(a.group()));
        s.ask("by instance ID", remove(a, new MemberIdentity().setGroupInstanceId("first")));
        s.ask("by instance ID, heartbeat", a.full());
        s.ask("next member", a.peer("c").stable().full());
    }

    static void addedPartitions(Scenario s) {
        Topic topic = s.topic();
        ReconcilingMember a = new ReconcilingMember(s, topic).stable();
        s.given(createPartitions(3, topic.name()));
        s.ask("heartbeat", a.own(3).full());
    }

    static void permissions(Scenario s) {
        Topic readable = s.createTopic(s.newName("subscribe", "READABLE"));
        Topic hidden = s.createTopic(s.newName("none", "HIDDEN"));
        String allowed = s.newName("subscribe", "ALLOWED");
        String forbidden = s.newName("none", "FORBIDDEN");
        ReconcilingMember a = new ReconcilingMember(s, readable, forbidden, "a");
        s.observe("forbidden group, heartbeat", s.callAs(APPLICATION, a.full()));
        s.observe("forbidden group, describe", s.callAs(APPLICATION, describe(forbidden)));
        s.observe(
                "forbidden and allowed group, offsets",
                s.connectAs(APPLICATION)
                        .send(committedOfGroups(offsetsOf(forbidden, readable), offsetsOf(allowed, readable)), 9)
                        .receive());
        ReconcilingMember b = new ReconcilingMember(s, hidden, allowed, "b");
        s.observe("forbidden topic, heartbeat", s.callAs(APPLICATION, b.full()));
        ReconcilingMember c = b.peer("c").as(APPLICATION).matching(readable.name() + '|' + hidden.name());
        s.observe("pattern omits a forbidden topic", c.stable().send(c.full()));
        s.observe("allowed topic, describe", s.errors(s.callAs(APPLICATION, describe(allowed))));
        b.stable();
        s.observe("forbidden topic, describe", s.callAs(APPLICATION, describe(allowed)));
    }

    private static ConsumerGroupDescribeRequestData describe(String... groups) {
        return new ConsumerGroupDescribeRequestData().setGroupIds(List.of(groups));
    }

    private static LeaveGroupRequestData remove(ReconcilingMember ofGroup, MemberIdentity member) {
        return new LeaveGroupRequestData().setGroupId(ofGroup.group()).setMembers(List.of(member));
    }

    private static Object list(Scenario s, String group, ListGroupsRequestData request) {
        return onlyGroup(group, s.call(request));
    }

    /** Observes how many partitions each member has, because the assignor is free to choose them. */
    private static void showShares(Scenario s, String label, String group) {
        s.observe(label + ", list", list(s, group, new ListGroupsRequestData()));
        var described = ((ConsumerGroupDescribeResponseData) s.call(describe(group)))
                .groups()
                .get(0);
        s.observe(label + ", state", described.groupState());
        s.observe(
                label + ", members",
                described.members().stream()
                        .map(member -> "%s has %s of %s"
                                .formatted(
                                        member.memberId(), size(member.assignment()), size(member.targetAssignment())))
                        .toList());
    }

    private static int size(ConsumerGroupDescribeResponseData.Assignment assignment) {
        return assignment.topicPartitions().stream()
                .mapToInt(topic -> topic.partitions().size())
                .sum();
    }
}
