package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.AdminRequests.alterShareOffset;
import static io.argosy.chaos.frames.AdminRequests.changeConfigs;
import static io.argosy.chaos.frames.AdminRequests.createPartitions;
import static io.argosy.chaos.frames.AdminRequests.deleteGroups;
import static io.argosy.chaos.frames.AdminRequests.deleteOffset;
import static io.argosy.chaos.frames.AdminRequests.describeConfigs;
import static io.argosy.chaos.frames.AdminRequests.describeGroups;
import static io.argosy.chaos.frames.AdminRequests.onlyGroup;
import static io.argosy.chaos.frames.AdminRequests.replaceConfigs;
import static io.argosy.chaos.frames.AdminRequests.setConfigs;
import static io.argosy.chaos.frames.Batches.batch;
import static io.argosy.chaos.frames.ShareMember.ACCEPT;
import static io.argosy.chaos.frames.ShareMember.LAST;
import static io.argosy.chaos.frames.ShareMember.range;
import static io.argosy.chaos.frames.Users.APPLICATION;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** The admin requests, settings and permissions of share groups. */
final class ShareAdminScenarios {

    private static final String START = "share.auto.offset.reset";
    private static final String ATTEMPTS = "share.delivery.count.limit";
    private static final String LOCK = "share.record.lock.duration.ms";

    private ShareAdminScenarios() {}

    static void description(Scenario s) {
        ShareMember a = new ShareMember(s, s.topic()).join();
        s.assertSuccess(a.send(a.full().setRackId("east")));
        s.observeEachVersion(ApiKeys.SHARE_GROUP_DESCRIBE, version -> s.call(describe(a.group), version));
        s.ask("DescribeGroups", describeGroups(a.group));
        s.ask("ConsumerGroupDescribe", new ConsumerGroupDescribeRequestData().setGroupIds(List.of(a.group)));
        for (String type : List.of("Share", "consumer")) {
            s.observe(
                    "type " + type,
                    onlyGroup(a.group, s.call(new ListGroupsRequestData().setTypesFilter(List.of(type)))));
        }
        s.ask("classic group", describe(new Member(s, a.topic).stable().group()));
        s.ask("unknown group", describe(s.group()));
        s.ask("empty name", describe(""));
    }

    static void deletion(Scenario s) {
        ShareMember a = new ShareMember(s, s.topic()).start();
        s.ask("stable, delete", deleteGroups(a.group));
        s.ask("stable, OffsetDelete", deleteOffset(a.group, a.topic, 0));
        stop(s, a);
        s.observe("empty, list", onlyGroup(a.group, s.call(new ListGroupsRequestData())));
        s.ask("empty, describe", describe(a.group));
        s.ask("empty, OffsetDelete", deleteOffset(a.group, a.topic, 0));
        s.ask("empty, delete", deleteGroups(a.group));
        s.observe("deleted, list", onlyGroup(a.group, s.call(new ListGroupsRequestData())));
        s.ask("deleted, describe", describe(a.group));
        s.ask("deleted, offsets", a.offsets(0));
    }

    static void addedPartitions(Scenario s) {
        ShareMember a = new ShareMember(s, s.topic()).join();
        s.given(createPartitions(3, a.topic.name()));
        s.observe("heartbeat", a.join(3).send(a.full()));
    }

    static void offsets(Scenario s) {
        ShareMember a = ShareMember.before(s, "a", "b", "c", "d");
        s.observe("acquired", a.acquire());
        s.assertSuccess(a.send(a.acknowledge(range(0, 0, ACCEPT), range(2, 2, ACCEPT))));
        s.observeEachVersion(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, version -> s.call(a.offsets(0), version));
        s.ask("all topics", ofAllTopics(a.offsets()));
        s.ask("unknown partition", a.offsets(9));
        s.ask("no partitions", a.offsets());
        s.ask("unknown topic", new ShareMember(s, s.unknownTopic(), a.group, "b").offsets(0));
        s.ask("other topic", new ShareMember(s, s.topic(), a.group, "c").offsets(0));
        s.ask("unknown group", new ShareMember(s, a.topic).offsets(0));
        s.ask("unknown group, all topics", ofAllTopics(new ShareMember(s, a.topic).offsets()));
        s.ask("empty name", new ShareMember(s, a.topic, "", "d").offsets(0));
    }

    static void offsetChanges(Scenario s) {
        ShareMember a = ShareMember.before(s, "a", "b", "c");
        s.ask("with a member", alterShareOffset(a.group, a.topic, 0, 1));
        stop(s, a);
        s.observeEachVersion(
                ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
                version -> s.call(alterShareOffset(a.group, a.topic, 0, 1), version));
        s.ask("afterwards", a.offsets(0));
        s.ask("unknown partition", alterShareOffset(a.group, a.topic, 9, 1));
        s.ask("unknown topic", alterShareOffset(a.group, s.unknownTopic(), 0, 1));
        s.ask("empty name", alterShareOffset("", a.topic, 0, 1));
        s.ask("classic group", alterShareOffset(new Member(s, a.topic).stable().group(), a.topic, 0, 1));

        ShareMember b = new ShareMember(s, a.topic);
        s.ask("new group", alterShareOffset(b.group, b.topic, 0, 2));
        s.ask("new group, describe", describe(b.group));
        s.observe("new group, fetch", b.join().acquire());
        s.observe("beyond the end", s.errors(s.call(alterShareOffset(s.group(), a.topic, 0, 9))));
        s.observe("negative", s.errors(s.call(alterShareOffset(s.group(), a.topic, 0, -2))));
    }

    static void offsetDeletion(Scenario s) {
        ShareMember a = ShareMember.before(s, "a");
        s.ask("with a member", delete(a.group, a.topic));
        stop(s, a);
        s.observeEachVersion(ApiKeys.DELETE_SHARE_GROUP_OFFSETS, version -> s.call(delete(a.group, a.topic), version));
        s.ask("afterwards", ofAllTopics(a.offsets()));
        s.ask("again", delete(a.group, a.topic));
        s.ask("unknown topic", delete(a.group, s.unknownTopic()));
        s.ask("unknown group", delete(s.group(), a.topic));
        s.ask("empty name", delete("", a.topic));
        s.ask("classic group", delete(new Member(s, a.topic).stable().group(), a.topic));
    }

    static void settings(Scenario s) {
        ShareMember a = new ShareMember(s, s.topic(batch("older")));
        ConfigResource group = configOfGroup(a.group);
        s.ask("defaults", describeConfigs(group, START, ATTEMPTS, LOCK));
        s.observe(
                "other defaults",
                ConfigProbes.configs(s, describeConfigs(group)).stream()
                        .filter(config -> config.name().startsWith("share."))
                        .map(config -> config.name() + '=' + config.value())
                        .toList());
        s.ask("set", setConfigs(group, START + "=earliest", ATTEMPTS + "=3", LOCK + "=45000"));
        s.awaitEarlierChanges();
        s.ask("changed", describeConfigs(group, START, ATTEMPTS, LOCK));
        s.observe("fetch", a.join().take(a.fetch()));
        s.ask("delete", changeConfigs(group, OpType.DELETE.id(), ATTEMPTS));
        s.ask("append", changeConfigs(group, OpType.APPEND.id(), START + "=latest"));
        s.awaitEarlierChanges();
        s.ask("deleted", describeConfigs(group, ATTEMPTS));
        s.ask("AlterConfigs", replaceConfigs(group, ATTEMPTS + "=4"));
        s.awaitEarlierChanges();
        s.ask("replaced", describeConfigs(group, START, ATTEMPTS));
        s.observe("empty name", s.errors(s.call(describeConfigs(configOfGroup("")))));
        s.observe("empty name, set", s.errors(s.call(setConfigs(configOfGroup(""), ATTEMPTS + "=3"))));
    }

    static void acceptedValues(Scenario s) {
        for (String setting : List.of(
                START + "=none",
                START + "=by_duration:PT1H",
                ATTEMPTS + "=0",
                ATTEMPTS + "=1",
                ATTEMPTS + "=11",
                ATTEMPTS + "=many",
                LOCK + "=1000",
                LOCK + "=15000",
                LOCK + "=600000",
                "share.isolation.level=read_committed",
                "share.isolation.level=read_uncommitted",
                "share.partition.max.record.locks=1000",
                "share.renew.acknowledge.enable=false",
                "share.session.timeout.ms=45000",
                "share.session.timeout.ms=50000",
                "consumer.session.timeout.ms=50000",
                "unknown=1")) {
            s.observe(setting, s.errors(s.call(setConfigs(configOfGroup(s.group()), setting))));
        }
    }

    static void permissions(Scenario s) {
        Topic readable = s.createTopic(s.newName("subscribe", "READABLE"));
        Topic hidden = s.createTopic(s.newName("none", "HIDDEN"));
        String allowed = s.newName("subscribe", "ALLOWED");
        String forbidden = s.newName("none", "FORBIDDEN");
        for (ShareMember member : List.of(
                new ShareMember(s, readable, forbidden, "a").join(), new ShareMember(s, hidden, allowed, "b").join())) {
            String label = member.group.equals(forbidden) ? "forbidden group, " : "forbidden topic, ";
            s.observe(label + "describe", s.errors(s.callAs(APPLICATION, describe(member.group))));
            s.observe(label + "offsets", s.errors(s.callAs(APPLICATION, member.offsets(0))));
            s.given(member.leave());
            s.observe(
                    label + "alter",
                    s.errors(s.callAs(APPLICATION, alterShareOffset(member.group, member.topic, 0, 0))));
            s.observe(label + "delete", s.errors(s.callAs(APPLICATION, delete(member.group, member.topic))));
            ShareMember other = member.peer("c").as(APPLICATION);
            s.observe(label + "heartbeat", s.errors(other.send(other.full())));
            s.observe(label + "fetch", s.errors(other.send(other.fetch())));
            s.observe(label + "acknowledge", s.errors(other.send(other.acknowledge(range(0, 0, ACCEPT)))));
        }
        s.observe("allowed, alter", s.errors(s.callAs(APPLICATION, alterShareOffset(allowed, readable, 0, 0))));
        s.observe("settings", s.errors(s.callAs(APPLICATION, describeConfigs(configOfGroup(forbidden)))));
        s.observe("set", s.errors(s.callAs(APPLICATION, setConfigs(configOfGroup(allowed), ATTEMPTS + "=3"))));
    }

    private static void stop(Scenario s, ShareMember member) {
        s.assertSuccess(member.send(member.acknowledge().setShareSessionEpoch(LAST)));
        s.given(member.leave());
    }

    private static ShareGroupDescribeRequestData describe(String group) {
        return new ShareGroupDescribeRequestData().setGroupIds(List.of(group));
    }

    private static DescribeShareGroupOffsetsRequestData ofAllTopics(DescribeShareGroupOffsetsRequestData request) {
        request.groups().get(0).setTopics(null);
        return request;
    }

    private static DeleteShareGroupOffsetsRequestData delete(String group, Topic topic) {
        return new DeleteShareGroupOffsetsRequestData()
                .setGroupId(group)
                .setTopics(List.of(new DeleteShareGroupOffsetsRequestTopic().setTopicName(topic.name())));
    }

    private static ConfigResource configOfGroup(String group) {
        return new ConfigResource(ConfigResource.Type.GROUP, group);
    }
}
