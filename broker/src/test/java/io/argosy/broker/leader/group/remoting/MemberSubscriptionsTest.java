package io.argosy.broker.leader.group.remoting;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static io.argosy.broker.BrokerFixtures.anonymousContext;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnknownFieldSet;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.RawFilterExpression;
import io.argosy.broker.leader.core.FakeLeadership;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.protocol.rocketmq.RemotingRpcMethods;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.message.ProtoMessageValidator;
import io.argosy.broker.state.queue.StoredMessage;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.ClassicPart;
import io.argosy.proto.v1.ClassicProperty;
import io.argosy.proto.v1.ClassicQueue;
import io.argosy.proto.v1.ConsumerMode;
import io.argosy.proto.v1.LockQueuesRequest;
import io.argosy.proto.v1.LockQueuesResponse;
import io.argosy.proto.v1.WatchMembersRequest;
import io.argosy.proto.v1.WatchMembersResponse;
import io.argosy.proto.v2.Code;
import io.argosy.proto.v2.Message;
import io.argosy.proto.v2.Resource;
import io.argosy.proto.v2.SystemProperties;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Remoting consumers of one group whose subscriptions differ, on virtual time. */
final class MemberSubscriptionsTest {

    private static final Duration ONE_MILLI = Duration.ofMillis(1);
    private static final Resource GROUP = Resource.newBuilder().setName("g").build();
    private static final GroupQueueKey QUEUE = new GroupQueueKey("g", 1, 0);

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final ManualTimers timers = new ManualTimers();
    private final FakeLeadership leadership = new FakeLeadership();
    private final TopicAccessChecker topicAccess = new TopicAccessChecker(leader.topics, ALLOW_ALL);
    private final RemotingGroupCoordinator coordinator = new RemotingGroupCoordinator(topicAccess, leadership, timers);
    private final RemotingGroupRegistry groups = coordinator.registry();
    private final QueueLockTable locks = new QueueLockTable(topicAccess, leadership, timers, groups);

    @BeforeEach
    void becomeLeader() {
        leadership.becomeLeader(1, 1);
        timers.advance(RemotingGroupCoordinator.GRACE_PERIOD.plus(ONE_MILLI));
    }

    private CallContext context(String member) {
        long deadlineNanos = timers.nanoTime() + Duration.ofHours(1).toNanos();
        return anonymousContext(member + "@g", "JAVA", "", "", "", deadlineNanos);
    }

    private <Q extends MessageLite> LeaderFixture.Response call(
            String member, Parser<Q> parser, LeaderRpcHandler.ParsedRequestHandler<Q> call, Q request) {
        LeaderFixture.Response response = new LeaderFixture.Response();
        LeaderRpcHandler.withRequestParser(parser, call).handle(context(member), request.toByteString(), response);
        timers.advance(ONE_MILLI);
        return response;
    }

    /** @param subscription entries {@code topic:filter} with commas between them; a filter with {@code =} is SQL */
    private static WatchMembersRequest.Builder watchRequest(String id, String subscription) {
        WatchMembersRequest.Builder request = WatchMembersRequest.newBuilder()
                .setGroup(GROUP)
                .setMember(id)
                .setConnection(id)
                .setReplicaId(1)
                .setAddress(id + ":1")
                .setWaitMillis((int) Duration.ofHours(1).toMillis());
        for (String entry : subscription.split(",", -1)) {
            String[] parts = entry.split(":", -1);
            request.addTopics(Resource.newBuilder().setName(parts[0]))
                    .addFilters(FilterSummarizer.of(new RawFilterExpression(parts[1].contains("="), parts[1])));
        }
        return request;
    }

    private LeaderFixture.Response watchMembers(WatchMembersRequest.Builder request) {
        return call(
                request.getMember(),
                WatchMembersRequest.parser(),
                RemotingRpcMethods.watchMembersHandler(coordinator),
                request.build());
    }

    private WatchMembersResponse memberList(String member) throws InvalidProtocolBufferException {
        WatchMembersRequest request =
                WatchMembersRequest.newBuilder().setGroup(GROUP).build();
        return WatchMembersResponse.parseFrom(
                call(member, WatchMembersRequest.parser(), RemotingRpcMethods.watchMembersHandler(coordinator), request)
                        .bytes()
                        .get(0));
    }

    private String memberIdsSeenBy(String member) throws InvalidProtocolBufferException {
        return String.join(" ", memberList(member).getMembersList());
    }

    private List<String> subscriptionConflicts() {
        return groups.conflicts("g").stream()
                .map(conflict -> (conflict.getKind() + " " + conflict.getTopic()).strip())
                .toList();
    }

    /** Returns the tags among w, x, y and z that a pull of the member with this filter gets. */
    private String pulledTags(String member, MessageFilter own) {
        MessageFilter applied = groups.filterOfPull(context(member), "g", "t", own);
        ProtoMessageValidator scan = new ProtoMessageValidator();
        return Stream.of("w", "x", "y", "z")
                .filter(tag -> scan.scan(retryMessage("t", tag).bytes()) && applied.matches(scan))
                .collect(joining());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '"',
            value = {"t:TAGS = 'y'; xy", "t:y || z; xyz", "t:*; wxyz", "u:*; x", "t:= invalid; x"})
    void sqlFilterIsCombinedWithTheFiltersOfMembersSharingTheQueues(String other, String tags) {
        watchMembers(watchRequest("a", "t:TAGS = 'x'"));
        watchMembers(watchRequest("b", other));

        assertThat(pulledTags("a", MessageFilter.ofSql("TAGS = 'x'"))).isEqualTo(tags);
    }

    @Test
    void longFilterExpressionIsSharedWithTheGroupFromFirstPullUntilReplaced() {
        String longFilter = "TAGS = 'y'" + " OR TAGS = 'unused'".repeat(20);
        watchMembers(watchRequest("a", "t:TAGS = 'x'"));
        watchMembers(watchRequest("b", "t:" + longFilter));

        assertThat(pulledTags("b", MessageFilter.ofSql(longFilter))).isEqualTo("xy");
        assertThat(pulledTags("a", MessageFilter.ofSql("TAGS = 'x'"))).isEqualTo("xy");

        watchMembers(watchRequest("b", "t:TAGS = 'x'"));
        assertThat(pulledTags("a", MessageFilter.ofSql("TAGS = 'x'"))).isEqualTo("x");
    }

    @Test
    void filtersOfBroadcastAndPullConsumersAreNotCombined() {
        watchMembers(watchRequest("a", "t:TAGS = 'x'"));
        watchMembers(watchRequest("b", "t:TAGS = 'y'")
                .setMode(ConsumerMode.newBuilder().setBroadcasting(true)));
        watchMembers(watchRequest("c", "t:TAGS = 'z'")
                .setMode(ConsumerMode.newBuilder().setPulling(true)));

        assertThat(pulledTags("a", MessageFilter.ofSql("TAGS = 'x'"))).isEqualTo("x");
        assertThat(pulledTags("b", MessageFilter.ofSql("TAGS = 'y'"))).isEqualTo("y");
        assertThat(pulledTags("c", MessageFilter.ofSql("TAGS = 'z'"))).isEqualTo("z");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "t:*; t:*; a b;",
                "t:x || y; t:y||x; a b;",
                "t:*; u:*; a; DISJOINT_SUBSCRIPTIONS",
                "t:x; t:y || z; a; DISJOINT_SUBSCRIPTIONS",
                "t:x,u:*; t:y,v:*; a; DISJOINT_SUBSCRIPTIONS",
                "t:a || c || e; t:b || d || e; a b; DIFFERENT_FILTERS t",
                "t:x; t:x || y; a b; DIFFERENT_FILTERS t",
                "t:*; t:y; a b; DIFFERENT_FILTERS t",
                "t:n = 1; t:n = 2; a b; DIFFERENT_FILTERS t",
                "t:x,u:*; t:y,u:*; a b; DIFFERENT_FILTERS t",
                "t:*; t:*,u:*; a b; DIFFERENT_TOPICS u",
                "t:*,u:*; t:*; a b; DIFFERENT_TOPICS u"
            })
    void membersShareQueuesOnlyIfTheirFiltersOverlap(String ofA, String ofB, String peers, String conflict)
            throws Exception {
        watchMembers(watchRequest("a", ofA));
        watchMembers(watchRequest("b", ofB));

        assertThat(memberIdsSeenBy("a")).isEqualTo(peers);
        assertThat(subscriptionConflicts()).isEqualTo(conflict == null ? List.of() : List.of(conflict));
    }

    @Test
    void memberOverlappingTwoSubscriptionSetsMergesThem() throws Exception {
        watchMembers(watchRequest("a", "t:x"));
        watchMembers(watchRequest("b", "t:y"));
        LeaderFixture.Response waiting = watchMembers(watchRequest("a", "t:x").addKnown("a"));
        assertThat(waiting.completed).isFalse();

        watchMembers(watchRequest("c", "t:*"));

        assertThat(waiting.completed).isTrue();
        assertThat(memberIdsSeenBy("a")).isEqualTo("a b c");
    }

    @Test
    void subscriptionsAboveTheCountLimitAreMergedIntoOneSet() throws Exception {
        for (int i = 0; i <= GroupMembership.SUBSCRIPTIONS_MAX; i++) {
            watchMembers(watchRequest("m" + i, "t:tag" + i));
        }

        assertThat(memberList("m0").getMembersCount()).isEqualTo(GroupMembership.SUBSCRIPTIONS_MAX + 1);
        assertThat(subscriptionConflicts()).containsExactly("DIFFERENT_FILTERS t");
    }

    @Test
    void broadcastingMemberTakesNoQueuesFromOthers() throws Exception {
        ConsumerMode broadcasting =
                ConsumerMode.newBuilder().setBroadcasting(true).build();
        assertThat(watchMembers(watchRequest("b", "t:x").setMode(broadcasting)).completed)
                .isTrue();
        watchMembers(watchRequest("a", "t:*"));

        assertThat(memberIdsSeenBy("a")).isEqualTo("a");
        assertThat(subscriptionConflicts()).isEmpty();
    }

    @Test
    void unknownCallerGetsNoMemberListIfSubscriptionsAreDisjoint() throws Exception {
        watchMembers(watchRequest("a", "t:x"));
        assertThat(memberIdsSeenBy("unknown")).isEqualTo("a");

        watchMembers(watchRequest("b", "t:y"));

        assertThat(memberList("unknown").getStatus().getCode()).isEqualTo(Code.HA_NOT_AVAILABLE);
    }

    @Test
    void newLeaderKeepsSubscriptionSetsWhileMembersReconnect() {
        leadership.becomeLeader(2, 1);

        LeaderFixture.Response first =
                watchMembers(watchRequest("a1", "t:x").addKnown("a1").addKnown("a2"));
        LeaderFixture.Response second = watchMembers(watchRequest("b", "t:y").addKnown("b"));

        assertThat(first.completed).isFalse();
        assertThat(second.completed).isFalse();
    }

    @Test
    void subscriptionChangeCompletesThePendingMembershipLongPoll() {
        watchMembers(watchRequest("a", "t:x"));
        LeaderFixture.Response waiting = watchMembers(watchRequest("a", "t:x").addKnown("a"));

        watchMembers(WatchMembersRequest.newBuilder().setGroup(GROUP).setChangedConnection("a"));

        assertThat(waiting.completed).isTrue();
    }

    @Test
    void duplicateIdIsAConflictOnlyWithTwoConnectionsToTheSameReplica() {
        watchMembers(watchRequest("a", "t:*"));
        watchMembers(watchRequest("a", "t:*")
                .setConnection("second replica")
                .setReplicaId(2)
                .setAddress("a:2"));
        assertThat(subscriptionConflicts()).isEmpty();

        watchMembers(watchRequest("a", "t:*").setConnection("second process").setAddress("b:1"));

        assertThat(subscriptionConflicts()).containsExactly("SAME_CLIENT_ID");
    }

    @Test
    void groupOffsetIsTheMinimumOfThePerSubscriptionOffsets() {
        watchMembers(watchRequest("a", "t:x"));
        watchMembers(watchRequest("b", "t:y"));

        assertThat(groups.commit(context("b"), QUEUE, 10)).isEqualTo(10);
        assertThat(groups.commit(context("a"), QUEUE, 100)).isEqualTo(10);
        assertThat(groups.onOffsetQuery(context("a"), QUEUE)).hasValue(100);
        assertThat(groups.commit(context("b"), QUEUE, 200)).isEqualTo(100);

        groups.onOffsetReset(QUEUE, 0);
        assertThat(groups.onOffsetQuery(context("a"), QUEUE)).isEmpty();
    }

    @Test
    void staleMemberCommitRightAfterAnOffsetResetIsClampedToTheResetOffset() {
        groups.onOffsetReset(QUEUE, 500);
        watchMembers(watchRequest("a", "t:x").addKnown("a"));
        assertThat(groups.commit(context("a"), QUEUE, 100)).isEqualTo(100);

        groups.onOffsetReset(QUEUE, 500);
        timers.advance(RemotingGroupRegistry.OFFSET_RESET_PROPAGATION_TIME.minus(ONE_MILLI));
        assertThat(groups.commit(context("a"), QUEUE, 100)).isEqualTo(500);
        assertThat(groups.onOffsetQuery(context("a"), QUEUE)).isEmpty();
        assertThat(groups.commit(context("a"), QUEUE, 100)).isEqualTo(500);
        assertThat(groups.commit(context("a"), QUEUE, 600)).isEqualTo(600);
        assertThat(groups.commit(context("tool"), QUEUE, 100)).isEqualTo(100);

        timers.advance(ONE_MILLI);
        assertThat(groups.commit(context("a"), QUEUE, 100)).isEqualTo(100);
    }

    @Test
    void commitDoesNotUndoABackwardResetBeforeItsMemberHasQueriedTheOffset() {
        watchMembers(watchRequest("a", "t:x").addKnown("a"));
        watchMembers(watchRequest("b", "t:x"));
        groups.onOffsetReset(QUEUE, 0);
        assertThat(groups.commit(context("a"), QUEUE, 200)).isZero();

        assertThat(groups.onOffsetQuery(context("a"), QUEUE)).isEmpty();
        assertThat(groups.commit(context("b"), QUEUE, 200)).isZero();
        assertThat(groups.commit(context("a"), QUEUE, 100)).isEqualTo(100);

        groups.onOffsetReset(QUEUE, 0);
        assertThat(groups.commit(context("a"), QUEUE, 100))
                .as("after another reset")
                .isZero();
        timers.advance(RemotingGroupRegistry.OFFSET_RESET_PROPAGATION_TIME);
        assertThat(groups.commit(context("a"), QUEUE, 100))
                .as("if the member ignores the reset")
                .isEqualTo(100);
    }

    @Test
    void departedSubscriptionCapsTheCommittedOffsetUntilItExpires() {
        watchMembers(watchRequest("a", "t:x").addKnown("a"));
        watchMembers(watchRequest("b", "t:y"));
        groups.commit(context("b"), QUEUE, 10);

        timers.advance(RemotingGroupCoordinator.IDLE_TIMEOUT.plus(ONE_MILLI));
        assertThat(subscriptionConflicts()).isEmpty();
        assertThat(groups.commit(context("a"), QUEUE, 100)).isEqualTo(10);

        timers.advance(RemotingGroupRegistry.COMMIT_RETENTION);
        assertThat(groups.commit(context("a"), QUEUE, 101)).isEqualTo(101);
    }

    @Test
    void eachSubscriptionResumesAtItsOwnOffsetAfterAllMembersRestart() {
        watchMembers(watchRequest("old", "t:x"));
        watchMembers(watchRequest("new", "t:y"));
        groups.commit(context("old"), QUEUE, 10);
        groups.commit(context("new"), QUEUE, 100);

        timers.advance(RemotingGroupCoordinator.IDLE_TIMEOUT.plus(ONE_MILLI));
        assertThat(groups.names()).isEmpty();
        watchMembers(watchRequest("restarted", "t:y"));

        assertThat(groups.onOffsetQuery(context("restarted"), QUEUE)).hasValue(100);
        groups.discardCommits("g", topicId -> topicId == QUEUE.topicId());
        assertThat(groups.onOffsetQuery(context("restarted"), QUEUE)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"128, a", "129, a b"})
    void oversizedSubscriptionIsExcludedFromOverlapDetection(int topicsWithOneTag, String peers) throws Exception {
        watchMembers(watchRequest(
                "a",
                IntStream.range(0, topicsWithOneTag)
                        .mapToObj(i -> "t" + i + ":x")
                        .collect(joining(","))));
        watchMembers(watchRequest("b", "u:*"));

        assertThat(memberIdsSeenBy("a")).isEqualTo(peers);
    }

    @Test
    void repeatedMemberPollDoesNotRecomputeSubscriptionSets() {
        watchMembers(watchRequest("a", "t:x"));
        GroupMembership before = groups.membership("g");

        watchMembers(watchRequest("a", "t:x"));

        assertThat(groups.membership("g")).isSameAs(before);
    }

    @Test
    void membersOfOneSubscriptionSetDoNotCapEachOthersOffsets() {
        watchMembers(watchRequest("a", "t:x"));
        watchMembers(watchRequest("b", "t:x"));

        groups.commit(context("a"), QUEUE, 10);

        assertThat(groups.commit(context("b"), QUEUE, 100)).isEqualTo(100);
    }

    @Test
    void retryMessageIsDeliveredToMembersWithAMatchingSubscription() {
        watchMembers(watchRequest("a", "t:x"));
        watchMembers(watchRequest("b", "t:y,u:*"));

        assertThat(groups.isRetryForOtherMembers(context("a"), "g", retryMessage("t", "x")))
                .isFalse();
        assertThat(groups.isRetryForOtherMembers(context("b"), "g", retryMessage("t", "x")))
                .isTrue();
        assertThat(groups.isRetryForOtherMembers(context("a"), "g", retryMessage("u", "x")))
                .isTrue();
        assertThat(groups.isRetryForOtherMembers(context("a"), "g", retryMessage("of-nobody", "x")))
                .isFalse();
    }

    private static StoredMessage retryMessage(String topic, String tag) {
        ClassicPart part = ClassicPart.newBuilder()
                .addProperties(
                        ClassicProperty.newBuilder().setName("RETRY_TOPIC").setValue(topic))
                .build();
        UnknownFieldSet.Field field = UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(part.toByteString())
                .build();
        Message message = Message.newBuilder()
                .setSystemProperties(SystemProperties.newBuilder().setTag(tag))
                .setUnknownFields(
                        UnknownFieldSet.newBuilder().addField(1000, field).build())
                .build();
        return new StoredMessage(0, message.toByteString().asReadOnlyByteBuffer(), 0, 0, 0, Optional.empty());
    }

    @Test
    void queueLocksAreIndependentPerSubscriptionSet() throws Exception {
        leader.commit(new CreateTopic(1, "t", 1, Duration.ofDays(3)));
        watchMembers(watchRequest("a1", "t:x"));
        watchMembers(watchRequest("a2", "t:x"));
        watchMembers(watchRequest("b", "t:y"));

        assertThat(tryLockQueue("a1")).isTrue();
        assertThat(tryLockQueue("b")).isTrue();
        assertThat(tryLockQueue("a2")).isFalse();
        assertThat(tryLockQueue("unknown")).isFalse();
    }

    private boolean tryLockQueue(String member) throws InvalidProtocolBufferException {
        LockQueuesRequest request = LockQueuesRequest.newBuilder()
                .setGroup(GROUP)
                .setMember(member)
                .addQueues(
                        ClassicQueue.newBuilder().setTopic(Resource.newBuilder().setName("t")))
                .build();
        LeaderFixture.Response response =
                call(member, LockQueuesRequest.parser(), RemotingRpcMethods.lockQueuesHandler(locks), request);
        return LockQueuesResponse.parseFrom(response.bytes().get(0)).getLockedCount() == 1;
    }
}
