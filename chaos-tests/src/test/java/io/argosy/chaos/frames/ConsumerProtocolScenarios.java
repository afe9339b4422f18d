package io.argosy.chaos.frames;

import static io.argosy.chaos.frames.Batches.batch;
import static io.argosy.chaos.frames.ReconcilingMember.LEAVE;
import static io.argosy.chaos.frames.ReconcilingMember.LEAVE_TEMPORARILY;
import static io.argosy.chaos.frames.Requests.UNKNOWN_PARTITION;
import static io.argosy.chaos.frames.Requests.commit;
import static io.argosy.chaos.frames.Requests.committed;
import static io.argosy.chaos.frames.Requests.committedOfGroups;
import static io.argosy.chaos.frames.Requests.offset;
import static io.argosy.chaos.frames.Requests.offsetsOf;

import io.argosy.chaos.frames.Scenario.Topic;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;

/**
 * ConsumerGroupHeartbeat, and the offsets of its members. A broker can compute an assignment after it has responded,
 * so the scenarios wait for assignments.
 */
final class ConsumerProtocolScenarios {

    /** The first version of OffsetCommit and OffsetFetch with a member epoch. */
    private static final int WITH_EPOCH = 9;

    private ConsumerProtocolScenarios() {}

    static void joinAndLeave(Scenario s) {
        ReconcilingMember a = new ReconcilingMember(s, s.topic()).stable();
        s.ask("all fields", a.full());
        s.observe("all fields in version 0", s.call(a.full(), 0));
        s.ask("no optional fields", a.brief());
        s.ask("only the partitions", a.brief().setTopicPartitions(a.full().topicPartitions()));
        s.observe("join again", a.outcome(a.full().setMemberEpoch(0).setTopicPartitions(List.of())));
        s.ask("leave", a.leave(LEAVE));
        s.ask("leave again", a.leave(LEAVE));
        s.ask("heartbeat afterwards", a.full());
        s.ask("same ID joins afterwards", a.peer("a").stable().full());
        var joined =
                (ConsumerGroupHeartbeatResponseData) s.call(a.peer("").full().setGroupId(s.group()), 0);
        s.observe(
                "version 0 generates an ID",
                joined.errorCode() == 0 && !joined.memberId().isEmpty());
        s.observe("heartbeat interval is positive", joined.heartbeatIntervalMs() > 0);
    }

    static void invalidRequests(Scenario s) {
        Topic topic = s.topic();
        BiConsumer<String, Consumer<ConsumerGroupHeartbeatRequestData>> attempt = (label, setting) -> {
            ConsumerGroupHeartbeatRequestData join = new ReconcilingMember(s, topic).full();
            setting.accept(join);
            s.observe(label, s.errors(s.call(join)));
        };
        ReconcilingMember a = new ReconcilingMember(s, topic).stable();
        attempt.accept("empty group name", join -> join.setGroupId(""));
        attempt.accept("empty member ID", join -> join.setMemberId(""));
        attempt.accept("empty instance ID", join -> join.setInstanceId(""));
        attempt.accept("empty rack", join -> join.setRackId(""));
        attempt.accept("no rebalance timeout", join -> join.setRebalanceTimeoutMs(-1));
        attempt.accept("null partitions", join -> join.setTopicPartitions(null));
        attempt.accept(
                "owned partitions", join -> join.setTopicPartitions(a.full().topicPartitions()));
        attempt.accept("null subscription", join -> join.setSubscribedTopicNames(null));
        attempt.accept("empty subscription", join -> join.setSubscribedTopicNames(List.of()));
        attempt.accept("invalid topic name", join -> join.setSubscribedTopicNames(List.of("a b")));
        attempt.accept("epoch -2 without an instance ID", join -> join.setMemberEpoch(LEAVE_TEMPORARILY));
        attempt.accept("epoch -3", join -> join.setMemberEpoch(-3));
        attempt.accept("leave an unknown group", join -> join.setMemberEpoch(LEAVE));
        for (String assignor : List.of("uniform", "range", "Range", "sticky", "")) {
            attempt.accept("assignor '" + assignor + "'", join -> join.setServerAssignor(assignor));
        }
        s.ask("member changes to an unknown assignor", a.brief().setServerAssignor("sticky"));
        s.ask("unknown member", a.brief().setMemberId("nobody"));
        s.ask("unknown member leaves", a.leave(LEAVE).setMemberId("nobody"));
        s.ask("heartbeat afterwards", a.full());
    }

    static void revocation(Scenario s) {
        ReconcilingMember a = new ReconcilingMember(s, s.topic()).stable();
        ConsumerGroupHeartbeatRequestData ownsBoth = a.full();
        ReconcilingMember b = a.peer("b").awaitPartitions(0);
        s.observe("waiting member has an epoch", b.epoch() > 0);
        a.awaitPartitions(1);
        s.observe("revoking member keeps its epoch", a.epoch() == ownsBoth.memberEpoch());
        s.ask("no optional fields", a.brief());
        s.observe("after no optional fields, other member", b.outcome(b.full()));
        s.observe("still owns both", a.outcome(ownsBoth));
        s.observe("still owns both, other member", b.outcome(b.full()));
        s.observe("released", a.outcome(a.brief().setTopicPartitions(a.full().topicPartitions())));
        s.observe("released, epoch rises", a.epoch() > ownsBoth.memberEpoch());
        s.observe("released, other member", b.outcome(b.brief()));
        s.observe("partitions differ", !a.partitions().equals(b.partitions()));
        s.given(b.leave(LEAVE));
        s.ask("other member has left", a.stable().full());
    }

    static void lostResponse(Scenario s) {
        ReconcilingMember a = new ReconcilingMember(s, s.topic()).stable();
        ConsumerGroupHeartbeatRequestData ownsBoth = a.full();
        a.peer("b").awaitPartitions(0);
        ConsumerGroupHeartbeatRequestData release = a.awaitPartitions(1).full();
        var lost = (ConsumerGroupHeartbeatResponseData) s.call(release);
        var repeated = (ConsumerGroupHeartbeatResponseData) a.send(release);
        s.observe("previous epoch", s.errors(repeated));
        s.observe("previous epoch, has the assignment", repeated.assignment() != null);
        s.observe("previous epoch, has the lost epoch", repeated.memberEpoch() == lost.memberEpoch());
        s.ask("previous epoch with a released partition", ownsBoth);
    }

    static void fencedMember(Scenario s) {
        ReconcilingMember a = new ReconcilingMember(s, s.topic()).stable();
        int first = a.epoch();
        s.given(a.admit(a.peer("b")).leave(LEAVE));
        a.stable();
        s.ask("epoch before the previous one", a.full().setMemberEpoch(first));
        ReconcilingMember rejoined = a.peer("a").stable();
        s.ask("rejoined", rejoined.full());
        s.ask("future epoch", rejoined.full().setMemberEpoch(rejoined.epoch() + 1));
    }

    static void staticMembers(Scenario s) {
        ReconcilingMember a =
                new ReconcilingMember(s, s.topic()).instance("first").stable();
        ReconcilingMember other = a.admit(a.peer("other"));
        ReconcilingMember successor = a.peer("successor").instance("first");
        s.observe("heartbeat without the instance ID", a.outcome(a.brief()));
        s.ask("unreleased instance ID", successor.full());
        s.ask("instance ID of another member", other.brief().setInstanceId("first"));
        s.ask("unknown instance ID", a.brief().setInstanceId("unknown"));
        s.ask("leave temporarily", a.leave(LEAVE_TEMPORARILY));
        s.ask("leave temporarily again", a.leave(LEAVE_TEMPORARILY));
        s.ask("heartbeat while away", a.full());
        s.observe("while away, other member", other.outcome(other.full()));
        s.observe("successor joins", successor.outcome(successor.full()));
        s.observe("successor has the same partition", successor.partitions().equals(a.partitions()));
        s.ask("replaced member, heartbeat", a.full());
        s.ask("replaced member, heartbeat without the instance ID", a.brief());
        s.ask("replaced member, leave", a.leave(LEAVE_TEMPORARILY));
        s.observe("replaced member, commit", s.errors(s.call(a.commit(0, 0), WITH_EPOCH)));
        s.given(successor.leave(LEAVE_TEMPORARILY));
        ReconcilingMember returned = a.peer("successor").instance("first");
        s.observe("same member ID returns", returned.outcome(returned.full()));
        s.ask("leave permanently", returned.leave(LEAVE));
        s.ask("other member afterwards", other.stable().full());
    }

    static void subscriptions(Scenario s) {
        Topic topic = s.topic();
        Topic missing = s.unknownTopic();
        ReconcilingMember a = new ReconcilingMember(s, missing).own(0);
        s.ask("missing topic", a.full());
        s.ask("missing topic, metadata", Requests.metadata(missing.name()));
        Topic created = s.createTopic(missing.name());
        s.ask("created topic", a.stable().full());
        a.with(join -> join.setSubscribedTopicNames(List.of(missing.name(), topic.name())));
        s.ask("two topics", a.own(2 * FrameSuite.PARTITIONS).full());
        s.delete(created);
        s.ask("deleted topic", a.stable().full());
        a.with(join -> join.setSubscribedTopicNames(List.of()));
        s.ask("no topics", a.own(0).full());
    }

    static void patterns(Scenario s) {
        Topic topic = s.createTopic(s.newName("matched-", "TOPIC"));
        s.createTopic(s.newName("not-matched-", "OTHER"));
        ReconcilingMember a = new ReconcilingMember(s, topic).matching("matched-.*");
        s.ask("whole name must match", a.stable().full());
        s.ask("null keeps the pattern", a.full().setSubscribedTopicRegex(null));
        s.createTopic(s.newName("matched-", "LATER"));
        s.ask("later topic", a.own(2 * FrameSuite.PARTITIONS).full());
        s.ask("member changes to an invalid pattern", a.brief().setSubscribedTopicRegex("["));
        s.ask("empty text removes the pattern", a.matching("").own(0).full());
        for (String pattern : List.of("(", "*", "(a)\\1", "(?=a)a", "a{1001}", "(?i)A", "(^a.*)|(^b)", "(a+)+b", "")) {
            ReconcilingMember member = new ReconcilingMember(s, topic).matching(pattern);
            s.observe("pattern '" + pattern + "'", s.errors(s.call(member.full().setSubscribedTopicNames(null))));
        }
        ReconcilingMember both =
                new ReconcilingMember(s, s.topic()).with(join -> join.setSubscribedTopicRegex(topic.name()));
        s.ask("names and a pattern", both.own(2 * FrameSuite.PARTITIONS).full());
    }

    static void commits(Scenario s) {
        Topic topic = s.topic(batch("a", "b", "c"));
        ReconcilingMember a = new ReconcilingMember(s, topic).stable();
        BiConsumer<String, OffsetCommitRequestData> attempt =
                (label, request) -> s.observe(label, s.errors(s.call(request, WITH_EPOCH)));
        s.observe("OFFSET_COMMIT v9", s.call(a.commit(0, 2), WITH_EPOCH));
        s.ask("committed", committed(a.group(), topic));
        s.observe("version 8", s.call(a.commit(0, 1), WITH_EPOCH - 1));
        attempt.accept("future epoch", a.commit(0, 1).setGenerationIdOrMemberEpoch(a.epoch() + 1));
        attempt.accept("unknown member", a.commit(0, 1).setMemberId("nobody"));
        attempt.accept("unknown group", a.commit(0, 1).setGroupId(s.group()));
        attempt.accept("not a member", commit(a.group(), topic, offset(1)));
        attempt.accept("unknown partition", a.commit(UNKNOWN_PARTITION, 0));
        s.ask("committed afterwards", committed(a.group(), topic));
        int first = a.epoch();
        ReconcilingMember b = a.peer("b").awaitPartitions(0);
        int kept = a.awaitPartitions(1).partitions().get(0);
        int moved = 1 - kept;
        attempt.accept("while revoking", a.commit(moved, 0));
        a.own(1);
        b.own(1);
        attempt.accept("older epoch, kept partition", a.commit(kept, 0).setGenerationIdOrMemberEpoch(first));
        attempt.accept("older epoch, released partition", a.commit(moved, 0).setGenerationIdOrMemberEpoch(first));
        attempt.accept("current epoch, released partition", a.commit(moved, 0));
        s.given(b.leave(LEAVE));
        a.stable();
        attempt.accept("older epoch, regained partition", a.commit(moved, 0).setGenerationIdOrMemberEpoch(first));
        s.given(a.leave(LEAVE));
        attempt.accept("after leaving", a.commit(0, 1));
        attempt.accept("not a member, empty group", commit(a.group(), topic, offset(1)));
        attempt.accept("classic member", new Member(s, topic).stable().commit(1));
    }

    static void offsetLookups(Scenario s) {
        Topic topic = s.topic(batch("a", "b", "c"));
        ReconcilingMember a = new ReconcilingMember(s, topic).stable();
        String group = a.group();
        s.assertSuccess(s.call(a.commit(0, 2), WITH_EPOCH));
        for (int version = 8; version <= WITH_EPOCH; version++) {
            s.observe("OFFSET_FETCH v" + version, s.call(committedOfGroups(offsetsOf(group, topic)), version));
        }
        BiConsumer<String, OffsetFetchRequestData> lookUp =
                (label, request) -> s.observe(label, s.call(request, WITH_EPOCH));
        lookUp.accept("all topics", committedOfGroups(offsetsOf(group, topic).setTopics(null)));
        lookUp.accept("no topics", committedOfGroups(offsetsOf(group, topic).setTopics(List.of())));
        lookUp.accept("unknown topic", committedOfGroups(offsetsOf(group, s.unknownTopic())));
        lookUp.accept("with an unknown group", committedOfGroups(offsetsOf(group, topic), offsetsOf("unknown", topic)));
        lookUp.accept(
                "member",
                committedOfGroups(offsetsOf(group, topic).setMemberId("a").setMemberEpoch(a.epoch())));
        lookUp.accept(
                "other epoch",
                committedOfGroups(offsetsOf(group, topic).setMemberId("a").setMemberEpoch(a.epoch() + 1)));
        lookUp.accept(
                "unknown member",
                committedOfGroups(offsetsOf(group, topic).setMemberId("nobody").setMemberEpoch(a.epoch())));
    }

    static void transactionalCommits(Scenario s) {
        Topic topic = s.topic(batch("a", "b", "c"));
        TransactionalProducer producer = new TransactionalProducer(s, topic, true).init();
        ReconcilingMember a = new ReconcilingMember(s, topic, producer.group, "a").stable();
        int first = a.epoch();
        Supplier<TxnOffsetCommitRequestData> offsets =
                () -> producer.offsets(2).setMemberId("a").setGenerationId(a.epoch());
        BiConsumer<String, TxnOffsetCommitRequestData> attempt =
                (label, request) -> s.observe(label, s.errors(producer.call(request)));
        attempt.accept("not a member", producer.offsets(1));
        attempt.accept("member", offsets.get());
        attempt.accept("future epoch", offsets.get().setGenerationId(first + 1));
        attempt.accept("unknown member", offsets.get().setMemberId("nobody"));
        var stableOffsets = committedOfGroups(offsetsOf(a.group(), topic)).setRequireStable(true);
        s.observe("while open", s.call(stableOffsets, WITH_EPOCH));
        producer.given(producer.end(true));
        s.observe(
                "committed",
                s.awaitResponse(() -> s.call(stableOffsets, WITH_EPOCH), text -> !text.contains("UNSTABLE")));
        a.admit(a.peer("b"));
        int kept = a.partitions().get(0);
        TxnOffsetCommitRequestData older = producer.offsets(0).setMemberId("a").setGenerationId(first);
        older.topics().get(0).partitions().get(0).setPartitionIndex(kept);
        attempt.accept("older epoch, kept partition", older);
        older.topics().get(0).partitions().get(0).setPartitionIndex(1 - kept);
        attempt.accept("older epoch, released partition", older);
    }

    static void bothProtocols(Scenario s) {
        Topic topic = s.topic(batch("a"));
        Member classic = new Member(s, topic).stable();
        s.given(classic.commit(1));
        ReconcilingMember a = new ReconcilingMember(s, topic, classic.group(), "new");
        s.observe("new member joins a classic group", s.errors(a.send(a.full())));
        s.given(classic.leave());
        s.ask("after the classic member has left", a.stable().full());
        s.ask("offset after the change", committed(a.group(), topic));
        s.observe("classic heartbeat", s.errors(s.call(classic.heartbeat())));
        s.observe("classic sync", s.errors(s.call(classic.sync())));
        s.observe("classic member joins", s.errors(classic.peer("b").joinOnce(9)));
        s.given(a.leave(LEAVE));
        s.ask("after the new member has left", classic.peer("c").stable().heartbeat());
        s.ask("offset after the change back", committed(a.group(), topic));
        s.observe("former member", s.errors(s.call(a.full())));
    }
}
