package io.argosy.broker.leader.group.pull;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.argosy.broker.BrokerFixtures.ALLOW_ALL;
import static io.argosy.broker.TestProtos.assertOk;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.LeaderFixture;
import io.argosy.broker.TestProtos;
import io.argosy.broker.TestSettings;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.leader.core.FakeLeadership;
import io.argosy.broker.leader.core.ManualTimers;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.protocol.rocketmq.AssignmentHandler;
import io.argosy.broker.protocol.rocketmq.LeaderRpcHandler;
import io.argosy.broker.state.command.ConfigureTopic;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.TopicPermission;
import io.argosy.broker.state.store.InMemoryStateStore;
import io.argosy.proto.v1.ShareQueuesRequest;
import io.argosy.proto.v1.ShareQueuesResponse;
import io.argosy.proto.v2.Code;
import io.argosy.wire.access.AuthenticationResult;
import io.argosy.wire.testing.LongRun;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Queue assignment at the leader, with real topics and a manual clock. */
final class QueueAssignmentCoordinatorTest {

    private static final Duration ONE_MILLI = Duration.ofMillis(1);
    private static final int MEMBERS_MAX = LongRun.ENABLED ? QueueAssignmentCoordinator.MEMBERS_MAX : 50;
    private static final int TOTAL_MEMBERS_MAX = QueueAssignmentCoordinator.MEMBERS_MAX + 10;

    private final LeaderFixture leader = new LeaderFixture(new InMemoryStateStore());
    private final ManualTimers timers = new ManualTimers();
    private final FakeLeadership leadership = new FakeLeadership();
    private final Set<String> groups = new HashSet<>();
    private boolean allGroupsAreLogged = true;
    private AuthenticationResult caller = AuthenticationResult.NONE;
    private final QueueAssignmentCoordinator coordinator = new QueueAssignmentCoordinator(
            leader.topics,
            new QueueAssignmentCoordinator.ConsumerGroupAccess(
                    () -> List.copyOf(groups), () -> allGroupsAreLogged, (group, sink, action) -> {
                        groups.add(group);
                        action.run();
                    }),
            new TopicAccessChecker(leader.topics, ALLOW_ALL),
            leadership,
            timers,
            MEMBERS_MAX,
            TOTAL_MEMBERS_MAX);

    @BeforeEach
    void becomeLeader() {
        leadership.becomeLeader(1, 1);
        timers.advance(ONE_MILLI);
        leader.commit(new CreateTopic(1, "orders", 4, Duration.ofDays(3)));
    }

    private LeaderFixture.Response poll(String member, Integer... held) {
        return poll(ShareQueuesRequest.newBuilder()
                .setGroup("billing")
                .setTopic("orders")
                .setMember(member)
                .setWaitMillis(2_000)
                .addAllHeld(List.of(held)));
    }

    private LeaderFixture.Response poll(ShareQueuesRequest.Builder request) {
        return send(request.build().toByteString());
    }

    private LeaderFixture.Response send(ByteString request) {
        LeaderFixture.Response response = new LeaderFixture.Response();
        long deadlineNanos = timers.nanoTime() + Duration.ofSeconds(3).toNanos();
        LeaderRpcHandler.withRequestParser(ShareQueuesRequest.parser(), new AssignmentHandler(coordinator))
                .handle(new CallContext("client", caller, "", "JAVA", "", "", "", deadlineNanos, 0), request, response);
        timers.advance(ONE_MILLI);
        return response;
    }

    private static ShareQueuesResponse parseResponse(LeaderFixture.Response response) {
        assertThat(response.completed).isTrue();
        return TestProtos.parse(ShareQueuesResponse.parser(), response.bytes().get(0));
    }

    private static List<Integer> assignedQueues(LeaderFixture.Response response) {
        assertOk(parseResponse(response).getStatus());
        return parseResponse(response).getQueuesList();
    }

    @Test
    void queueIsReassignedOnlyAfterItsOwnerReleasesIt() {
        assertThat(assignedQueues(poll("a"))).containsExactly(0, 1, 2, 3);
        LeaderFixture.Response first = poll("a", 0, 1, 2, 3);
        assertThat(first.completed).isFalse();

        LeaderFixture.Response second = poll("b");
        assertThat(assignedQueues(first)).containsExactly(0, 1);
        assertThat(second.completed).isFalse();

        LeaderFixture.Response third = poll("a", 0, 1);
        assertThat(assignedQueues(second)).containsExactly(2, 3);
        assertThat(third.completed).isFalse();
    }

    @Test
    void unchangedAssignmentIsReturnedAfterTheLongPoll() {
        poll("a");
        LeaderFixture.Response response = poll("a", 0, 1, 2, 3);

        timers.advance(Duration.ofMillis(1_900));
        assertThat(response.completed).isFalse();
        timers.advance(Duration.ofMillis(200));

        assertThat(assignedQueues(response)).containsExactly(0, 1, 2, 3);
    }

    @Test
    void requestWithoutAWaitDoesNotShortenTheSession() {
        poll(ShareQueuesRequest.newBuilder()
                .setGroup("billing")
                .setTopic("orders")
                .setMember("a"));

        timers.advance(Duration.ofMillis(9_900));
        LeaderFixture.Response other = poll("b");
        assertThat(other.completed).isFalse();

        timers.advance(Duration.ofMillis(200));
        assertThat(assignedQueues(other)).containsExactly(0, 1, 2, 3);
    }

    @Test
    void addedQueuesAreAssignedImmediately() {
        poll("a");
        LeaderFixture.Response response = poll("a", 0, 1, 2, 3);

        alterTopic(6, TopicPermission.READ_WRITE);
        timers.advance(ONE_MILLI);

        assertThat(assignedQueues(response)).containsExactly(0, 1, 2, 3, 4, 5);
    }

    @Test
    void assignmentRequestWaitsForAMissingTopic() {
        LeaderFixture.Response response = poll(ShareQueuesRequest.newBuilder()
                .setGroup("billing")
                .setTopic("later")
                .setMember("a")
                .setWaitMillis(2_000));
        assertThat(response.completed).isFalse();

        leader.commit(new CreateTopic(2, "later", 2, Duration.ofDays(3)));
        timers.advance(ONE_MILLI);

        assertThat(assignedQueues(response)).containsExactly(0, 1);
    }

    @Test
    void unreadableTopicAssignsNoQueues() {
        alterTopic(4, TopicPermission.WRITE);

        assertThat(parseResponse(poll("a")).getStatus().getCode()).isEqualTo(Code.FORBIDDEN);
    }

    @Test
    void invalidRequestIsRejectedWithItsReason() {
        assertThat(parseResponse(send(copyFromUtf8("no protobuf"))).getStatus().getCode())
                .isEqualTo(Code.BAD_REQUEST);
        assertThat(parseResponse(poll("")).getStatus().getCode()).isEqualTo(Code.BAD_REQUEST);
        assertThat(parseResponse(poll(ShareQueuesRequest.newBuilder().setTopic("orders")))
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.ILLEGAL_CONSUMER_GROUP);
        assertThat(parseResponse(poll(ShareQueuesRequest.newBuilder().setGroup("billing")))
                        .getStatus()
                        .getCode())
                .isEqualTo(Code.ILLEGAL_TOPIC);
    }

    @Test
    void newLeaderAssignsNoQueuesUntilAllMembersHaveRejoined() {
        poll("a");
        LeaderFixture.Response waiting = poll("a", 0, 1, 2, 3);
        leadership.becomeFollower(2, 2);
        timers.advance(ONE_MILLI);
        assertThat(waiting.notLeader).isTrue();
        assertThat(poll("a").notLeader).isTrue();

        leadership.becomeLeader(3, 1);
        timers.advance(ONE_MILLI);
        assertThat(poll("a", 0, 1).completed).isFalse();
        LeaderFixture.Response other = poll("b");
        assertThat(other.completed).isFalse();
        timers.advance(Duration.ofSeconds(3));
        assertThat(assignedQueues(other)).isEmpty();

        LeaderFixture.Response waits = poll("b");
        assertThat(waits.completed).isFalse();
        // All queues have a reader now: the one without may have its share.
        assertThat(assignedQueues(poll("c", 2, 3))).containsExactly(2);
        assertThat(poll("c", 2).completed).isFalse();
        assertThat(assignedQueues(waits)).containsExactly(3);
    }

    @Test
    void groupCreatedInTheCurrentTermSkipsTheRejoinWait() {
        leadership.becomeLeader(2, 1);
        timers.advance(ONE_MILLI);

        assertThat(assignedQueues(poll("a"))).containsExactly(0, 1, 2, 3);
    }

    @Test
    void unpersistedGroupWaitsForMembersToRejoinAfterFailover() {
        allGroupsAreLogged = false;
        leadership.becomeLeader(2, 1);
        timers.advance(ONE_MILLI);

        assertThat(poll("a").completed).isFalse();
        timers.advance(QueueRebalancer.SESSION_TIMEOUT);
        assertThat(assignedQueues(poll("a"))).containsExactly(0, 1, 2, 3);
    }

    @Test
    void readersBeyondTheLimitAreRejectedWithTheReason() {
        for (int i = 0; i < MEMBERS_MAX; i++) {
            poll("member-" + i);
        }

        ShareQueuesResponse rejected = parseResponse(poll("one more"));

        assertThat(rejected.getStatus().getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
        assertThat(rejected.getStatus().getMessage()).contains("billing").contains(MEMBERS_MAX + " consumers");
        assertThat(assignedQueues(poll(ShareQueuesRequest.newBuilder()
                        .setGroup("billing")
                        .setTopic("orders")
                        .setMember("member-1")
                        .setLeaving(true))))
                .isEmpty();
        assertThat(poll("one more").bytes()).isEmpty();
    }

    @Test
    void userIsLimitedToHalfOfTheTotalMemberCapacity() {
        ShareQueuesRequest.Builder request =
                ShareQueuesRequest.newBuilder().setTopic("orders").setMember("a");
        caller = new AuthenticationResult("greedy", "");
        for (int i = 0; i < TOTAL_MEMBERS_MAX / 2; i++) {
            poll(request.setGroup("g" + i / 10).setMember("m" + i));
        }

        assertThat(parseResponse(poll(request.setGroup("more"))).getStatus().getMessage())
                .contains("user 'greedy' has used up its share");
        caller = new AuthenticationResult("modest", "");
        assertThat(assignedQueues(poll(request.setGroup("other")))).hasSize(4);
    }

    private void alterTopic(int queues, TopicPermission permission) {
        leader.commit(new ConfigureTopic(
                1, "orders", TestSettings.topic(Optional.empty(), Optional.of(permission), OptionalInt.of(queues))));
    }
}
