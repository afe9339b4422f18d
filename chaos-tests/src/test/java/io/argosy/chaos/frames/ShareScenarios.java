package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.Batches.batch;
import static io.argosy.chaos.frames.Requests.commit;
import static io.argosy.chaos.frames.Requests.committed;
import static io.argosy.chaos.frames.Requests.offset;
import static io.argosy.chaos.frames.Requests.produce;
import static io.argosy.chaos.frames.ShareMember.ACCEPT;
import static io.argosy.chaos.frames.ShareMember.GAP;
import static io.argosy.chaos.frames.ShareMember.LAST;
import static io.argosy.chaos.frames.ShareMember.REJECT;
import static io.argosy.chaos.frames.ShareMember.RELEASE;
import static io.argosy.chaos.frames.ShareMember.RENEW;
import static io.argosy.chaos.frames.ShareMember.acquired;
import static io.argosy.chaos.frames.ShareMember.range;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.ForgottenTopic;
import org.apache.kafka.common.protocol.ApiKeys;

/** ShareGroupHeartbeat, ShareFetch and ShareAcknowledge. */
final class ShareScenarios {

    private ShareScenarios() {}

    static void membership(Scenario s) {
        ShareMember a = new ShareMember(s, s.topic()).join();
        s.observeEachVersion(ApiKeys.SHARE_GROUP_HEARTBEAT, version -> a.send(a.full(), version));
        s.observe("unchanged", a.send(a.brief()));
        s.ask("higher epoch", a.brief().setMemberEpoch(1000));
        s.observe("joins again", a.send(a.full().setMemberEpoch(0)));
        s.ask("unknown member", a.peer("b").brief().setMemberEpoch(1));
        s.observe(
                "unknown member with topics", s.errors(s.call(a.peer("c").full().setMemberEpoch(1))));
        s.ask("unknown member leaves", a.peer("d").leave());
        s.observe("no topics", a.send(a.brief().setSubscribedTopicNames(List.of())));
        s.ask("leaves", a.leave());
        s.ask("after leaving", a.brief());
        s.ask("unknown group", new ShareMember(s, a.topic).brief().setMemberEpoch(1));
        s.ask("unknown group, leaves", new ShareMember(s, a.topic).leave());
        s.ask("unknown topic", new ShareMember(s, s.unknownTopic()).full());
    }

    static void invalidHeartbeats(Scenario s) {
        ShareMember a = new ShareMember(s, s.topic());
        s.ask("empty group", a.full().setGroupId(""));
        s.ask("empty member ID", a.full().setMemberId(""));
        s.ask("empty rack", a.full().setRackId(""));
        s.ask("epoch -2", a.full().setMemberEpoch(-2));
        s.ask("without a subscription", a.brief());
        s.ask("empty subscription", a.brief().setSubscribedTopicNames(List.of()));
        s.observe("group with an asterisk", s.errors(s.call(a.full().setGroupId("share*"))));
    }

    static void otherGroupTypes(Scenario s) {
        Topic topic = s.topic(batch("a"));
        String classic = new Member(s, topic).stable().group();
        s.ask("joins a classic group", new ShareMember(s, topic, classic, "a").full());
        String reconciling = new ReconcilingMember(s, topic).stable().group();
        s.ask("joins a consumer group", new ShareMember(s, topic, reconciling, "b").full());
        String withOffsets = s.group();
        s.given(commit(withOffsets, topic, offset(1)));
        s.observe("joins a group with offsets", s.errors(s.call(new ShareMember(s, topic, withOffsets, "c").full())));

        ShareMember member = new ShareMember(s, topic).start();
        s.ask("consumer joins", new ReconcilingMember(s, topic, member.group, "d").full());
        s.ask("OffsetCommit", commit(member.group, topic, offset(1)));
        s.ask("OffsetFetch", committed(member.group, topic));
    }

    static void newGroup(Scenario s) {
        ShareMember a = new ShareMember(s, s.topic(batch("older"))).join();
        s.observe("older record", acquired(a.send(a.fetch())));
        s.ask("offsets", a.offsets(0));
        String first = s.awaitResponse(
                () -> {
                    s.given(produce(a.topic, batch("newer")));
                    return acquired(a.send(a.fetch()));
                },
                offsets -> !offsets.equals("[]"));
        s.observe("starts at the older record", first.startsWith("[0 "));
    }

    static void versions(Scenario s) {
        ShareMember a = new ShareMember(s, s.topic()).start();
        s.observeEachVersion(ApiKeys.SHARE_FETCH, version -> {
            s.given(produce(a.topic, batch("a", "b")));
            return a.send(a.fetch().setMaxWaitMs(30_000), version);
        });
        s.observeEachVersion(
                ApiKeys.SHARE_ACKNOWLEDGE,
                version -> a.send(a.acknowledge(range(version - 1, version - 1, ACCEPT)), version));
        s.observe("no records", a.send(a.fetch()));
        s.observe("acknowledges in a fetch", a.send(a.fetch(range(2, 3, ACCEPT))));
    }

    static void decisions(Scenario s) {
        ShareMember a = ShareMember.before(s, "accept", "release", "reject", "renew", "gap");
        s.observe("first", a.acquire());
        ShareMember b = a.peer("b");
        s.observe("other member", acquired(b.send(b.fetch())));
        s.observe("mixed", a.send(a.acknowledge(range(0, 2, ACCEPT, RELEASE, REJECT))));
        s.observe("released", a.acquire());
        s.observe("renew", a.send(a.acknowledge(range(3, 3, RENEW)).setIsRenewAck(true)));
        s.observe(
                "renew in a fetch",
                a.send(withoutRecords(a.fetch(range(3, 3, RENEW))).setIsRenewAck(true)));
        s.observe(
                "renew in a fetch for records",
                a.send(a.fetch(range(3, 3, RENEW)).setIsRenewAck(true)));
        s.observe("gap", a.send(a.acknowledge(range(1, 1, ACCEPT), range(3, 4, RELEASE, GAP))));
        s.observe("after the gap", a.acquire());
    }

    static void deliveryLimit(Scenario s) {
        ShareMember a = ShareMember.before(s, "a");
        for (int delivery = 1; delivery <= 5; delivery++) {
            s.observe("delivery " + delivery, a.acquire());
            s.assertSuccess(a.send(a.acknowledge(range(0, 0, RELEASE))));
        }
        s.given(produce(a.topic, batch("b")));
        s.observe("afterwards", a.acquire());
    }

    static void recordLimits(Scenario s) {
        for (int mode = 0; mode <= 1; mode++) {
            ShareMember a = ShareMember.before(s, "a", "b", "c", "d");
            s.observe("mode " + mode, a.take(a.fetch().setMaxRecords(1).setShareAcquireMode((byte) mode)));
        }
        ShareMember a = ShareMember.before(s, "a", "b");
        s.observe("no records", acquired(a.send(a.fetch().setMaxRecords(0))));
        s.observe("one byte", acquired(a.take(a.fetch().setMaxBytes(1))));
    }

    static void invalidAcknowledgements(Scenario s) {
        ShareMember a = ShareMember.before(s, "a", "b", "c", "d");
        s.observe("acquired", a.acquire());
        s.assertSuccess(a.send(a.acknowledge(range(1, 1, ACCEPT))));
        s.observe("twice", a.send(a.acknowledge(range(1, 1, ACCEPT))));
        s.observe("twice, in a fetch", a.send(a.fetch(range(1, 1, ACCEPT))));
        ShareMember b = a.peer("b");
        s.assertSuccess(b.send(b.fetch()));
        s.observe("of another member", s.errors(b.send(b.acknowledge(range(0, 0, ACCEPT)))));
        s.observe("beyond the end", s.errors(a.send(a.acknowledge(range(9, 9, ACCEPT)))));
        s.observe("reversed", s.errors(a.send(a.acknowledge(range(3, 2, ACCEPT)))));
        s.observe("descending", s.errors(a.send(a.acknowledge(range(3, 3, ACCEPT), range(2, 2, ACCEPT)))));
        s.observe("no type", s.errors(a.send(a.acknowledge(range(0, 0)))));
        s.observe("too many types", s.errors(a.send(a.acknowledge(range(0, 0, ACCEPT, ACCEPT)))));
        s.observe("unknown type", a.send(a.acknowledge(range(0, 0, 9))));
        s.observe("renew without the flag", s.errors(a.send(a.acknowledge(range(0, 0, RENEW)))));
        s.observe("renew in version 1", s.errors(a.send(a.acknowledge(range(0, 0, RENEW)), 1)));
        s.observe("no batches", a.send(a.acknowledge()));
        s.observe("partly valid", s.errors(a.send(a.acknowledge(range(0, 1, ACCEPT)))));
        s.observe("its valid part again", s.errors(a.send(a.acknowledge(range(0, 0, ACCEPT)))));
        s.assertSuccess(a.send(a.acknowledge(range(2, 3, ACCEPT))));
        s.observe("below the start offset", s.errors(a.send(a.acknowledge(range(0, 0, ACCEPT)))));
    }

    static void sessionEpochs(Scenario s) {
        ShareMember a = new ShareMember(s, s.topic()).join();
        s.observe("fetch without a session", a.send(a.fetch().setShareSessionEpoch(1)));
        s.observe("acknowledge without a session", a.send(a.acknowledge().setShareSessionEpoch(1)));
        s.observe("fetch closes no session", a.send(a.fetch().setShareSessionEpoch(LAST)));
        s.observe("acknowledge closes no session", a.send(a.acknowledge().setShareSessionEpoch(LAST)));
        s.observe("acknowledge opens", a.send(a.acknowledge()));
        s.observe("opens with acknowledgements", a.send(a.fetch(range(0, 0, ACCEPT))));
        s.observe("opens", a.send(a.fetch()));
        s.observe("fetch skips an epoch", a.send(a.fetch().setShareSessionEpoch(5)));
        s.observe("acknowledge skips an epoch", a.send(a.acknowledge().setShareSessionEpoch(5)));
        s.observe("continues", s.errors(a.send(a.fetch())));
        s.observe("other connection", s.errors(s.call(a.fetch())));
        s.ask("null group", a.fetch().setShareSessionEpoch(0).setGroupId(null));
        s.ask("null member ID", a.fetch().setShareSessionEpoch(0).setMemberId(null));
        s.ask("empty member ID", a.fetch().setShareSessionEpoch(0).setMemberId(""));
    }

    static void sessionEnds(Scenario s) {
        ShareMember a = ShareMember.before(s, "a", "b", "c", "d");
        s.observe("first", a.acquire());
        s.observe(
                "acknowledge closes", a.send(a.acknowledge(range(0, 0, ACCEPT)).setShareSessionEpoch(LAST)));
        s.observe("after acknowledge", a.acquire());
        s.observe("fetch closes", a.send(a.fetch(range(1, 1, ACCEPT)).setShareSessionEpoch(LAST)));
        s.observe("closed", a.send(a.fetch().setShareSessionEpoch(2)));

        ShareMember b = ShareMember.before(s, "a");
        s.observe("before a disconnect", b.acquire());
        b.disconnect();
        s.observe("after a disconnect", b.peer("c").acquire());

        ShareMember d = ShareMember.before(s, "a");
        s.observe("before reopening", d.acquire());
        s.observe("reopens", acquired(d.send(d.fetch().setShareSessionEpoch(0).setMaxRecords(0))));
        s.observe("acknowledges after reopening", s.errors(d.send(d.acknowledge(range(0, 0, ACCEPT)))));
    }

    static void sessionPartitions(Scenario s) {
        ShareMember a = ShareMember.before(s, "a");
        ShareFetchRequestData implicit = a.fetch();
        implicit.topics().clear();
        s.observe("not repeated", acquired(a.take(implicit)));
        ShareFetchRequestData forgetting = a.fetch()
                .setForgottenTopicsData(
                        List.of(new ForgottenTopic().setTopicId(a.topic.id()).setPartitions(List.of(0))));
        forgetting.topics().clear();
        s.given(produce(a.topic, batch("b")));
        s.observe("forgotten", a.send(forgetting));
        s.observe("acknowledges a forgotten partition", s.errors(a.send(a.acknowledge(range(0, 0, ACCEPT)))));

        ShareMember b = a.peer("b");
        ShareFetchRequestData unknownPartition = b.fetch();
        unknownPartition
                .topics()
                .iterator()
                .next()
                .partitions()
                .iterator()
                .next()
                .setPartitionIndex(9);
        s.observe("unknown partition", b.send(unknownPartition));
        ShareMember c = new ShareMember(s, new Topic("", new Uuid(7, 7)), a.group, "c");
        s.observe("unknown topic", s.errors(c.send(c.fetch())));

        ShareMember d = a.peer("d");
        ShareFetchRequestData large = d.fetch();
        for (int index = 1; index <= 30_000; index++) {
            large.topics().iterator().next().partitions().add(new FetchPartition().setPartitionIndex(index));
        }
        s.observe("30,001 partitions", s.errors(d.send(large)));
    }

    private static ShareFetchRequestData withoutRecords(ShareFetchRequestData request) {
        return request.setMaxWaitMs(0)
                .setMinBytes(0)
                .setMaxBytes(0)
                .setMaxRecords(0)
                .setBatchSize(0);
    }
}
