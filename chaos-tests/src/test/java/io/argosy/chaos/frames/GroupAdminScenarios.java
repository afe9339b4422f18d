package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.AdminRequests.deleteGroups;
import static io.argosy.chaos.frames.AdminRequests.deleteOffset;
import static io.argosy.chaos.frames.AdminRequests.describeGroups;
import static io.argosy.chaos.frames.AdminRequests.onlyGroup;
import static io.argosy.chaos.frames.Batches.batch;
import static io.argosy.chaos.frames.Requests.UNKNOWN_PARTITION;
import static io.argosy.chaos.frames.Requests.commit;
import static io.argosy.chaos.frames.Requests.committed;
import static io.argosy.chaos.frames.Requests.offset;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** ListGroups, DescribeGroups, DeleteGroups and OffsetDelete. */
final class GroupAdminScenarios {

    private GroupAdminScenarios() {}

    static void description(Scenario s) {
        String group = new Member(s, s.topic()).instance("first").stable().group();
        s.observeEachVersion(
                ApiKeys.LIST_GROUPS, version -> onlyGroup(group, s.call(new ListGroupsRequestData(), version)));
        s.observeEachVersion(ApiKeys.DESCRIBE_GROUPS, version -> s.call(describeGroups(group), version));
        for (String state : List.of("Stable", "STABLE", "Empty", "other")) {
            s.observe(
                    "filter " + state,
                    onlyGroup(group, s.call(new ListGroupsRequestData().setStatesFilter(List.of(state)))));
        }
        for (String type : List.of("classic", "Classic", "consumer", "other")) {
            s.observe(
                    "type " + type,
                    onlyGroup(group, s.call(new ListGroupsRequestData().setTypesFilter(List.of(type)))));
        }
        s.ask("name with a space", describeGroups("no such group"));
        s.ask("repeated name", describeGroups("unknown", "unknown"));
        s.ask("no groups", describeGroups());
        var described =
                (DescribeGroupsResponseData) s.call(describeGroups(group).setIncludeAuthorizedOperations(true));
        s.observe("authorized operations", described.groups().get(0).authorizedOperations());
    }

    static void states(Scenario s) {
        Topic topic = s.topic(batch("a"));
        Member a = new Member(s, topic);
        String group = a.group();
        show(s, "unknown", group);
        s.given(commit(group, topic, offset(1)));
        show(s, "only offsets", group);
        a.join();
        show(s, "before the assignment", group);
        s.ask("before the assignment, delete", deleteGroups(group));
        s.given(a.sync(a));
        s.ask("stable, delete", deleteGroups(group));
        Member b = a.peer("b").startJoin();
        a.awaitRebalance();
        show(s, "while joining", group);
        s.ask("while joining, delete", deleteGroups(group));
        a.join();
        b.awaitJoin();
        s.given(a.sync(a, b));
        show(s, "stable", group);
        s.given(a.remove(a.identity(), b.identity()));
        show(s, "empty", group);
        s.ask("empty, delete", deleteGroups(group));
        show(s, "deleted", group);
        s.ask("deleted, committed", committed(group, topic));
        s.ask("deleted, delete", deleteGroups(group));
        s.observe("deleted, next generation", a.peer("c").join().generationId());
    }

    static void deletion(Scenario s) {
        Topic topic = s.topic(batch("a"));
        s.observeEachVersion(ApiKeys.DELETE_GROUPS, version -> s.call(deleteGroups(withOffsets(s, topic)), version));
        s.ask("unknown and existing", deleteGroups("unknown", withOffsets(s, topic)));
        String group = withOffsets(s, topic);
        s.ask("repeated name", deleteGroups(group, group));
        s.ask("commit afterwards", commit(group, topic, offset(0)));
        s.ask("committed afterwards", committed(group, topic, List.of(0, 1)));
        s.ask("name with a space", deleteGroups("no such group"));
        s.ask("no groups", deleteGroups());
        Member member = new Member(s, topic).stable();
        s.given(member.leave());
        show(s, "without offsets", member.group());
        s.ask("without offsets, delete", deleteGroups(member.group()));
    }

    static void offsetDeletion(Scenario s) {
        Topic topic = s.topic(batch("a"));
        String group = withOffsets(s, topic);
        s.observeEachVersion(ApiKeys.OFFSET_DELETE, version -> s.call(deleteOffset(group, topic, 0), version));
        s.ask("committed", committed(group, topic, List.of(0, 1)));
        s.ask("again", deleteOffset(group, topic, 0));
        s.ask("unknown partition", deleteOffset(group, topic, UNKNOWN_PARTITION));
        s.ask("unknown topic", deleteOffset(group, s.unknownTopic(), 0));
        s.ask("unknown group", deleteOffset(s.group(), topic, 0));
        s.ask("empty group name", deleteOffset("", topic, 0));
        s.ask("no topics", new OffsetDeleteRequestData().setGroupId(group));
        s.ask("last offset", deleteOffset(group, topic, 1));
        show(s, "without offsets", group);
    }

    static void offsetDeletionWithMembers(Scenario s) {
        Topic topic = s.topic(batch("a"));
        Topic former = s.topic(batch("a"));
        Member member = new Member(s, topic);
        s.given(commit(member.group(), former, offset(1)));
        s.given(member.stable().commit(0));
        s.ask("subscribed topic", deleteOffset(member.group(), topic, 0));
        s.ask("subscribed topic without an offset", deleteOffset(member.group(), topic, 1));
        s.ask("other topic", deleteOffset(member.group(), former, 0));
        s.ask("committed", committed(member.group(), topic).setTopics(null));
        Member worker = new Member(s, topic)
                .with(join -> join.setProtocolType("connect"))
                .stable();
        s.ask("other protocol type", deleteOffset(worker.group(), former, 0));
        show(s, "other protocol type", worker.group());
    }

    private static String withOffsets(Scenario s, Topic topic) {
        String group = s.group();
        s.given(commit(group, topic, offset(1), offset(0).setPartitionIndex(1)));
        return group;
    }

    private static void show(Scenario s, String label, String group) {
        s.observe(label + ", list", onlyGroup(group, s.call(new ListGroupsRequestData())));
        s.ask(label + ", describe", describeGroups(group));
    }
}
