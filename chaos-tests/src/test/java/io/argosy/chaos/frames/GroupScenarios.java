package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.Batches.batch;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** JoinGroup, SyncGroup, Heartbeat and LeaveGroup, and the commits of members. */
final class GroupScenarios {

    private static final int SHORTEST_SESSION_MILLIS = 6_000;

    private GroupScenarios() {}

    static void versions(Scenario s) {
        Topic topic = s.topic();
        s.observeEachVersion(ApiKeys.JOIN_GROUP, version -> {
            Member member = new Member(s, topic);
            if (version >= 4) {
                s.observe("without an ID in version " + version, member.joinOnce(version));
            }
            return member.joinOnce(version);
        });
        Member a = first(s);
        a.join();
        s.observeEachVersion(ApiKeys.SYNC_GROUP, version -> s.call(a.sync(a), version));
        s.observeEachVersion(ApiKeys.HEARTBEAT, version -> s.call(a.heartbeat(), version));
        s.observeEachVersion(ApiKeys.LEAVE_GROUP, version -> {
            Member member = new Member(s, topic).stable();
            return s.call(
                    version < 3 ? member.remove().setMemberId(member.identity().memberId()) : member.leave(), version);
        });
    }

    static void invalidJoins(Scenario s) {
        Topic topic = s.topic();
        BiConsumer<String, Consumer<JoinGroupRequestData>> attempt = (label, setting) ->
                s.observe(label, new Member(s, topic).with(setting).joinOnce(9));
        attempt.accept("empty name", join -> join.setGroupId(""));
        attempt.accept("name with dots", join -> join.setGroupId("shop.billing"));
        attempt.accept("name with a space", join -> join.setGroupId("a b"));
        attempt.accept("name of 200 characters", join -> join.setGroupId("n".repeat(200)));
        attempt.accept("name of 256 characters", join -> join.setGroupId("n".repeat(256)));
        attempt.accept("name with an asterisk", join -> join.setGroupId("a*"));
        for (int millis : List.of(SHORTEST_SESSION_MILLIS - 1, SHORTEST_SESSION_MILLIS, 1_800_000, 1_800_001)) {
            attempt.accept("session of " + millis + " ms", join -> join.setSessionTimeoutMs(millis));
        }
        attempt.accept("no protocol type", join -> join.setProtocolType(""));
        attempt.accept("no protocols", join -> join.protocols().clear());
        attempt.accept("member of an unknown group", join -> join.setMemberId("nobody"));
        s.observe(
                "metadata of 5 MiB",
                new Member(s, topic)
                        .with(join -> join.protocols().find("range").setMetadata(new byte[5 << 20]))
                        .joinOnce(3));
        Member a = first(s).stable();
        s.observe(
                "unknown member",
                a.peer("b").with(join -> join.setMemberId("unknown-member")).joinOnce(9));
        s.observe(
                "other protocol type",
                a.peer("b").with(join -> join.setProtocolType("connect")).joinOnce(9));
        s.observe("no common protocol", a.peer("b").offering("sticky").joinOnce(9));
        s.ask("heartbeat afterwards", a.heartbeat());
    }

    static void rebalance(Scenario s) {
        Member a = first(s).stable();
        Member b = a.peer("b").startJoin();
        a.awaitRebalance();
        probe(s, "while joining", a);
        s.observe("leader joins", a.join());
        s.observe("follower joins", b.awaitJoin());
        s.observe("follower repeats its join", b.join());
        s.ask("before the assignment, heartbeat", b.heartbeat());
        s.ask("before the assignment, commit", a.commit(2));
        s.ask("before the assignment, stale commit", a.commit(2).setGenerationIdOrMemberEpoch(1));
        s.ask(
                "before the assignment, committed",
                new OffsetFetchRequestData().setGroupId(a.group()).setTopics(null));
        FrameConnection follower = s.connect().send(b.sync(b, a));
        s.ask("leader syncs", a.sync(a, b));
        s.observe("follower syncs", follower.receive());
        s.observe("follower rejoins unchanged", b.join());
        probe(s, "stable", a);
        a.startJoin();
        b.awaitRebalance();
        s.observe("after the leader rejoined", b.join());
        a.awaitJoin();
        s.given(a.sync(a));
        s.ask("member without an assignment", b.sync());
    }

    static void staleRequests(Scenario s) {
        Member a = first(s).stable();
        a.admit(a.peer("b"));
        for (int generation : List.of(-1, 1, 3)) {
            s.ask("generation " + generation + ", heartbeat", a.heartbeat().setGenerationId(generation));
            s.ask("generation " + generation + ", sync", a.sync().setGenerationId(generation));
            s.ask("generation " + generation + ", commit", a.commit(1).setGenerationIdOrMemberEpoch(generation));
        }
        s.ask("sync of another protocol", a.sync().setProtocolName("sticky"));
        s.ask("sync of another protocol type", a.sync().setProtocolType("connect"));
        s.ask("sync without a protocol", a.sync().setProtocolName(null));
        s.ask("commit from outside", a.peer("c").commit(1));
        probe(s, "unknown member", a.with(join -> join.setMemberId("nobody")));
        s.ask("unknown member, leave", a.leave());
        s.observe("unknown member, leave in version 2", s.call(a.remove().setMemberId("nobody"), 2));
        probe(s, "unknown group", a.with(join -> join.setGroupId(s.group())));
        s.ask("unknown group, leave", a.leave());
        a.with(join -> join.setGroupId(""));
        s.ask("empty name, heartbeat", a.heartbeat());
        s.ask("empty name, sync", a.sync());
        s.ask("empty name, leave", a.leave());
    }

    static void leaving(Scenario s) {
        Member a = first(s).stable();
        Member b = a.admit(a.peer("b"));
        s.ask("nobody", a.remove());
        s.ask("leader and an unknown member", a.remove(a.identity(), new MemberIdentity().setMemberId("nobody")));
        probe(s, "after leaving", a);
        s.ask("remaining member", b.heartbeat());
        s.observe("new leader", b.join());
        s.ask("last member", b.leave());
        probe(s, "empty group", b);
        s.ask("commit from outside", a.peer("c").commit(1));
        s.observe("next member", a.peer("c").offering("sticky").join());
    }

    static void leaderLeavesBeforeTheAssignment(Scenario s) {
        Member a = first(s).stable();
        Member b = a.peer("b").startJoin();
        a.awaitRebalance();
        a.join();
        b.awaitJoin();
        FrameConnection follower = s.connect().send(b.sync());
        s.given(a.leave());
        s.observe(
                "sync",
                Errors.forCode(((SyncGroupResponseData) follower.receive()).errorCode())
                        .name());
        s.observe("join", b.join());
    }

    static void pendingMember(Scenario s) {
        Member a = first(s).stable();
        Member b = a.peer("b");
        b.joinOnce(9);
        s.ask("heartbeat", b.heartbeat());
        s.ask("heartbeat of the leader", a.heartbeat());
        s.ask("leave", b.leave());
    }

    static void protocols(Scenario s) {
        Member a = first(s).offering("range", "sticky").stable();
        Member b = a.admit(a.peer("b"));
        b.offering("range", "sticky").startJoin();
        a.awaitRebalance();
        s.observe("only common protocol", a.offering("other", "sticky").join());
        Member worker = first(s).with(join ->
                join.setProtocolType("connect").protocols().find("range").setMetadata(new byte[] {'x'}));
        s.observe("opaque metadata", worker.join());
        s.ask("opaque assignment", worker.sync(worker));
        s.observe(
                "unreadable subscription",
                first(s).with(join -> join.protocols().find("range").setMetadata(new byte[] {'x'}))
                        .join());
    }

    static void sessionTimeout(Scenario s) {
        Member a = first(s).with(join -> join.setSessionTimeoutMs(SHORTEST_SESSION_MILLIS));
        a.joinOnce(3);
        s.awaitSuccess(a.peer("outsider").commit(1));
        probe(s, "expired", a);
        s.observe("join with the old ID", a.join());
    }

    static void rebalanceTimeout(Scenario s) {
        Member a = first(s).with(join -> join.setRebalanceTimeoutMs(1_000));
        a.join();
        s.awaitResponse(a.heartbeat(), "UNKNOWN_MEMBER_ID");
        s.ask("late assignment", a.sync(a));

        // The longest timeout among the members applies, so it is short only after the leader has left.
        Member leader = first(s).stable();
        Member b = leader.admit(leader.peer("b").with(join -> join.setRebalanceTimeoutMs(1_000)));
        s.given(leader.leave());
        s.awaitResponse(b.heartbeat(), "UNKNOWN_MEMBER_ID");
        s.observe("late join", b.join());
    }

    static void staticMembers(Scenario s) {
        Member a = first(s).instance("one").stable();
        Member b = a.admit(a.peer("b").instance("two"));
        Member b2 = a.peer("b2").instance("two");
        s.observe("follower restarts", b2.join());
        probe(s, "successor", b2);
        probe(s, "fenced", b);
        s.observe("fenced, join", b.join());
        s.ask("fenced, leave", b.leave());
        s.ask("unknown instance", a.heartbeat().setGroupInstanceId("three"));
        s.ask("without the instance", a.heartbeat().setGroupInstanceId(null));
        s.observe("leader restarts in version 8", a.peer("a2").instance("one").joinOnce(8));
        Member a3 = a.peer("a3").instance("one");
        s.observe("leader restarts", a3.join());
        probe(s, "restarted leader", a3);
        s.ask(
                "removal by instance",
                a.remove(
                        new MemberIdentity().setGroupInstanceId("two"),
                        new MemberIdentity().setGroupInstanceId("three")));
        s.ask("heartbeat after the removal", a3.heartbeat());
    }

    static void staticMemberRestartsDuringARebalance(Scenario s) {
        Member a = first(s).stable();
        Member b = a.peer("b").instance("two").startJoin();
        a.awaitRebalance();
        Member b2 = a.peer("b2").instance("two").startJoin();
        s.observe("waiting join", b.awaitJoin());
        s.observe("leader", a.join());
        b2.awaitJoin();
        Member b3 = a.peer("b3").instance("two").startJoin();
        a.awaitRebalance();
        a.join();
        s.observe("restart before the assignment", b3.awaitJoin());
    }

    private static Member first(Scenario s) {
        return new Member(s, s.topic(batch("a", "b", "c")));
    }

    private static void probe(Scenario s, String label, Member member) {
        s.ask(label + ", heartbeat", member.heartbeat());
        s.ask(label + ", sync", member.sync());
        s.ask(label + ", commit", member.commit(1));
    }
}
