package io.argosy.broker.leader.group.remoting;

import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static io.argosy.broker.TestProtos.resource;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.core.FakeLeadership;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.protocol.rocketmq.RemotingRpcMethods;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.ClassicQueue;
import io.argosy.proto.v1.LockQueuesRequest;
import io.argosy.proto.v1.LockQueuesResponse;
import io.argosy.proto.v1.SoughtPlaces;
import io.argosy.proto.v1.WatchMembersRequest;
import io.argosy.proto.v1.WatchMembersResponse;
import io.argosy.proto.v2.Code;
import io.argosy.wire.access.AuthenticationResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The members and queue locks of a remoting consumer group, with a manual clock. */
final class RemotingGroupCoordinatorTest {

    private static final Duration ONE_MILLI = Duration.ofMillis(1);
    private static final int LONG_POLLS_MAX = 100;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final ManualTimers timers = new ManualTimers();
    private final FakeLeadership leadership = new FakeLeadership();
    private final TopicAccessChecker topicAccess = new TopicAccessChecker(leader.topics, ALLOW_ALL);
    private final RemotingGroupCoordinator coordinator =
            new RemotingGroupCoordinator(topicAccess, leadership, timers, LONG_POLLS_MAX);
    private final QueueLockTable locks = new QueueLockTable(topicAccess, leadership, timers, coordinator.registry());
    private AuthenticationResult caller = AuthenticationResult.NONE;

    @BeforeEach
    void becomeLeaderAndSkipGracePeriod() {
        leadership.becomeLeader(1, 1);
        timers.advance(RemotingGroupCoordinator.GRACE_PERIOD.plus(ONE_MILLI));
    }

    private <Q extends MessageLite> LeaderFixture.Response call(
            Parser<Q> parser, LeaderRpcHandler.ParsedRequestHandler<Q> call, Q request) {
        LeaderFixture.Response response = new LeaderFixture.Response();
        long deadlineNanos = timers.nanoTime() + Duration.ofSeconds(30).toNanos();
        LeaderRpcHandler.withRequestParser(parser, call)
                .handle(
                        new CallContext("client", caller, "", "JAVA", "", "", "", deadlineNanos, 0),
                        request.toByteString(),
                        response);
        timers.advance(ONE_MILLI);
        return response;
    }

    private LeaderFixture.Response watchMembers(String member, String... known) {
        var request = WatchMembersRequest.newBuilder()
                .setGroup(resource("g"))
                .setMember(member)
                .setConnection(member)
                .addAllKnown(List.of(known))
                .addTopics(resource("t"))
                .setWaitMillis(20_000)
                .build();
        return call(WatchMembersRequest.parser(), RemotingRpcMethods.watchMembersHandler(coordinator), request);
    }

    private static List<String> memberIds(LeaderFixture.Response response) throws InvalidProtocolBufferException {
        assertThat(response.completed).isTrue();
        return WatchMembersResponse.parseFrom(response.bytes().get(0)).getMembersList();
    }

    @Test
    void allMembersAreNotifiedOfANewMember() throws Exception {
        assertThat(memberIds(watchMembers("a"))).containsExactly("a");
        LeaderFixture.Response waiting = watchMembers("a", "a");
        assertThat(waiting.completed).isFalse();

        assertThat(memberIds(watchMembers("b"))).containsExactly("a", "b");

        assertThat(memberIds(waiting)).containsExactly("a", "b");
        assertThat(coordinator.registry().isConsuming("g", "t")).isTrue();
    }

    @Test
    void eachMemberIsNotifiedOnceOfAnOffsetReset() throws Exception {
        watchMembers("a");
        watchMembers("b");
        LeaderFixture.Response waiting = watchMembers("a", "a", "b");

        coordinator.notifyOffsetReset("g", "t", Map.of(0, 7L));
        timers.advance(ONE_MILLI);

        SoughtPlaces moved =
                SoughtPlaces.newBuilder().setTopic("t").putOffsets(0, 7).build();
        for (LeaderFixture.Response told : List.of(waiting, watchMembers("b", "a", "b"))) {
            assertThat(WatchMembersResponse.parseFrom(told.bytes().get(0)).getSoughtList())
                    .containsExactly(moved);
        }
        assertThat(watchMembers("a", "a", "b").completed).isFalse();
        assertThat(watchMembers("b", "a", "b").completed).isFalse();
    }

    @Test
    void memberThatStopsPollingIsRemoved() throws Exception {
        memberIds(watchMembers("a"));
        memberIds(watchMembers("b"));
        LeaderFixture.Response waiting = watchMembers("a", "a", "b");

        timers.advance(RemotingGroupCoordinator.IDLE_TIMEOUT.plus(ONE_MILLI));

        assertThat(memberIds(waiting)).containsExactly("a");
    }

    /** Else its consumers would share the queues among the few that asked first, and again a moment later. */
    @Test
    void newLeaderKeepsPreviousMembersDuringAGracePeriod() throws Exception {
        leadership.becomeLeader(2, 1);

        LeaderFixture.Response first = watchMembers("a", "a", "b");
        assertThat(first.completed).isFalse();

        timers.advance(RemotingGroupCoordinator.GRACE_PERIOD.plus(ONE_MILLI));
        assertThat(memberIds(first)).containsExactly("a");
    }

    @Test
    void onlyQueuesThatExistAreLocked() throws Exception {
        leader.commit(new CreateTopic(1, "t", 4, Duration.ofDays(3)));

        assertThat(lockOrUnlockQueues("a", "t", 3)).containsExactly(0);
        assertThat(lockOrUnlockQueues("a", "t", 4)).isEmpty();
        assertThat(lockOrUnlockQueues("a", "invented", 0)).isEmpty();
        // There may be failed messages any time.
        assertThat(lockOrUnlockQueues("a", "%RETRY%g", 0)).containsExactly(0);
        assertThat(lockOrUnlockQueues("a", "%RETRY%g", 1)).isEmpty();
        assertThat(lockOrUnlockQueues("a", "%RETRY%other", 0)).isEmpty();
    }

    @Test
    void queueHasOneOwnerUntilItsLockEnds() throws Exception {
        leader.commit(new CreateTopic(1, "t", 4, Duration.ofDays(3)));
        assertThat(lockOrUnlockQueues("a", false)).containsExactly(0);
        assertThat(lockOrUnlockQueues("b", false)).isEmpty();
        assertThat(lockOrUnlockQueues("a", false)).containsExactly(0);

        lockOrUnlockQueues("b", true);
        assertThat(lockOrUnlockQueues("b", false)).isEmpty();
        lockOrUnlockQueues("a", true);
        assertThat(lockOrUnlockQueues("b", false)).containsExactly(0);

        timers.advance(QueueLockTable.LOCK_DURATION.plus(ONE_MILLI));
        assertThat(lockOrUnlockQueues("a", false)).containsExactly(0);
    }

    private List<Integer> lockOrUnlockQueues(String member, boolean unlock) throws InvalidProtocolBufferException {
        return lockOrUnlockQueues(member, "t", 3, unlock);
    }

    private List<Integer> lockOrUnlockQueues(String member, String topic, int queueId)
            throws InvalidProtocolBufferException {
        return lockOrUnlockQueues(member, topic, queueId, false);
    }

    private List<Integer> lockOrUnlockQueues(String member, String topic, int queueId, boolean unlock)
            throws InvalidProtocolBufferException {
        var request = LockQueuesRequest.newBuilder()
                .setGroup(resource("g"))
                .setMember(member)
                .setUnlock(unlock)
                .addQueues(ClassicQueue.newBuilder().setTopic(resource(topic)).setQueueId(queueId))
                .build();
        LeaderFixture.Response response =
                call(LockQueuesRequest.parser(), RemotingRpcMethods.lockQueuesHandler(locks), request);
        return LockQueuesResponse.parseFrom(response.bytes().get(0)).getLockedList();
    }

    /** Returns whether the call is waiting or was answered with a member list. */
    private boolean isWatchAccepted(String group, String member, int waitMillis) throws InvalidProtocolBufferException {
        var request = WatchMembersRequest.newBuilder()
                .setGroup(resource(group))
                .setMember(member)
                .setConnection("connection")
                .addKnown(member)
                .setWaitMillis(waitMillis)
                .build();
        LeaderFixture.Response response =
                call(WatchMembersRequest.parser(), RemotingRpcMethods.watchMembersHandler(coordinator), request);
        return !response.completed
                || WatchMembersResponse.parseFrom(response.bytes().get(0))
                                .getStatus()
                                .getCode()
                        == Code.OK;
    }

    @Test
    void oneUserCannotExhaustTheLongPollSlots() throws Exception {
        caller = new AuthenticationResult("greedy", "");
        int accepted = 0;
        while (accepted < LONG_POLLS_MAX && isWatchAccepted("g", "a", 20_000)) {
            accepted++;
        }

        assertThat(accepted).isBetween(LONG_POLLS_MAX / 2, LONG_POLLS_MAX * 2 / 3);
        caller = new AuthenticationResult("modest", "");
        assertThat(isWatchAccepted("other", "a", 20_000)).isTrue();
    }

    @Test
    void userAtTheMemberQuotaKeepsExistingMembersButCannotAddMore() throws Exception {
        String longId = "m".repeat(512 * 999); // It counts as 1,000 members.
        caller = new AuthenticationResult("greedy", "");
        int accepted = 0;
        while (accepted < 100 && isWatchAccepted("g" + accepted, longId, 0)) {
            accepted++;
        }

        assertThat(accepted * 1000)
                .isBetween(
                        RemotingGroupCoordinator.CONNECTIONS_MAX / 2, RemotingGroupCoordinator.CONNECTIONS_MAX * 2 / 3);
        assertThat(isWatchAccepted("g0", longId, 0)).isTrue();
        caller = new AuthenticationResult("modest", "");
        assertThat(isWatchAccepted("other", "a", 0)).isTrue();

        timers.advance(RemotingGroupCoordinator.IDLE_TIMEOUT.plus(ONE_MILLI));
        caller = new AuthenticationResult("greedy", "");
        assertThat(isWatchAccepted("later", longId, 0)).isTrue();
    }

    @Test
    void userAtTheQueueLockQuotaCanRenewAndLeavesRoomForOthers() throws Exception {
        leader.commit(new CreateTopic(1, "wide", 256, Duration.ofDays(3)));
        String longId = "m".repeat(256 * 999); // Each of its locks counts as 1,000.
        caller = new AuthenticationResult("greedy", "");
        int locked = 0;
        while (locked < 200 && !lockOrUnlockQueues(longId, "wide", locked).isEmpty()) {
            locked++;
        }

        assertThat(locked * 1000).isBetween(QueueLockTable.LOCKS_MAX / 2, QueueLockTable.LOCKS_MAX * 2 / 3);
        caller = new AuthenticationResult("modest", "");
        assertThat(lockOrUnlockQueues(longId + "2", "wide", 255)).containsExactly(0);
        caller = new AuthenticationResult("greedy", "");
        assertThat(lockOrUnlockQueues(longId, "wide", 0)).containsExactly(0);

        timers.advance(QueueLockTable.LOCK_DURATION.plusSeconds(1));
        assertThat(lockOrUnlockQueues(longId, "wide", 254)).containsExactly(0);
    }
}
