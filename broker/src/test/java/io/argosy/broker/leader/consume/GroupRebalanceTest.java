package io.argosy.broker.leader.consume;

import static io.argosy.broker.api.GroupError.Reason.FENCED;
import static io.argosy.broker.api.GroupError.Reason.GROUP_FULL;
import static io.argosy.broker.api.GroupError.Reason.INCOMPATIBLE_PROTOCOL;
import static io.argosy.broker.api.GroupError.Reason.REBALANCING;
import static io.argosy.broker.api.GroupError.Reason.STALE_GENERATION;
import static io.argosy.broker.api.GroupError.Reason.UNKNOWN_MEMBER;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCoordinatorApi;
import io.argosy.broker.api.GroupCoordinatorApi.JoinResult;
import io.argosy.broker.api.GroupCoordinatorApi.SyncResult;
import io.argosy.broker.leader.core.LeaderMemoryBudget;
import io.argosy.broker.leader.leases.LeaderMemoryAssertions;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.state.group.GroupGeneration;
import io.argosy.broker.state.group.GroupGeneration.Phase;
import io.argosy.broker.state.group.GroupGeneration.Protocol;
import io.argosy.broker.state.group.StoreGeneration;
import io.argosy.raft.ProposeResult;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

final class GroupRebalanceTest extends GroupCoordinatorFixture {
    private final Client a = new Client("a");
    private final Client b = new Client("b");
    private final Client c = new Client("c");

    @Test
    void newLeaderRecoversTheMembersWithoutARebalance() {
        stabilize(a, b);
        GroupGeneration before = stored();
        for (int i = 0; i < 2; i++) {
            advanceTime(SESSION_SECONDS - 1);
            failOver();
            assertThat(clients.clientsOf("g")).containsExactly(a.id(), b.id());
        }
        advanceWithHeartbeats(2 * REBALANCE_SECONDS, a, b);
        assertThat(b.assignment()).isEqualTo("b");
        assertThat(b.commit(3).outcome).isEqualTo(OK);
        assertThat(stored()).isEqualTo(before);
    }

    @ParameterizedTest
    @EnumSource(Phase.class)
    void membersThatNeverContactTheNewLeaderExpire(Phase phase) {
        stabilize(a.asStatic(), b);
        if (phase != Phase.STABLE) {
            b.leave();
        }
        if (phase == Phase.ASSIGNING) {
            a.join();
        }
        failOver();
        assertThat(stored().phase()).isEqualTo(phase);
        advanceTime(SESSION_SECONDS);
        assertThat(stored().members()).isEmpty();
        assertThat(clients.clientsOf("g")).isEmpty();
        LeaderMemoryAssertions.assertAllFreed(memory);
    }

    @Test
    void rebalanceContinuesAtTheNewLeaderWithoutTheMemberThatLeft() {
        stabilize(a, b);
        b.leave();
        failOver();
        assertThat(a.heartbeat()).isEqualTo(REBALANCING);
        assertThat(a.join().result().subscriptions()).hasSize(1);
        failOver();
        assertThat(a.sync(Map.of()).outcome).isEqualTo(OK);
    }

    @Test
    void joinCompletesAsSoonAsTheMissingMemberLeaves() {
        stabilize(a, b);
        assertThat(a.join().outcome).isEqualTo(WAITING);
        b.leave();
        assertThat(a.lastJoin.outcome).isEqualTo(OK);
    }

    @Test
    void heartbeatsDoNotProlongARebalance() {
        stabilize(a, b, c);
        a.join();
        b.join();
        advanceWithHeartbeats(REBALANCE_SECONDS, c);
        assertThat(c.heartbeat()).isEqualTo(UNKNOWN_MEMBER);

        Reply<SyncResult> waiting = b.sync(Map.of());
        advanceWithHeartbeats(REBALANCE_SECONDS, a);
        assertThat(waiting.outcome).isEqualTo(REBALANCING);
        assertThat(b.join().result().assignorId()).isEqualTo(b.id());
    }

    @Test
    void memberThatNeverAsksForItsAssignmentIsRemoved() {
        stabilize(a);
        b.join();
        a.join();
        a.sync(Map.of());
        advanceWithHeartbeats(REBALANCE_SECONDS, a, b);
        assertThat(b.heartbeat()).isEqualTo(UNKNOWN_MEMBER);
    }

    @Test
    void repeatedJoinRebalancesOnlyWithChangedMetadata() {
        stabilize(a, b);
        assertThat(b.join().result().generation()).isEqualTo(a.membership().generation());
        b.protocols = List.of(protocol("range", "orders", "more"));
        Reply<JoinResult> first = b.join();
        assertThat(a.heartbeat()).isEqualTo(REBALANCING);
        b.join();
        assertThat(first.outcome).isEqualTo(REBALANCING);
    }

    @Test
    void consumersThatGiveUpJoiningGetNoQueues() {
        stabilize(a);
        b.confirmsId = true;
        assertThat(b.join().result().generation()).isEqualTo(-1);
        assertThat(a.heartbeat()).isEqualTo(OK);
        c.join().cancelled = true;
        assertThat(a.join().result().subscriptions()).hasSize(1);
        advanceWithHeartbeats(SESSION_SECONDS, a);
        assertThat(b.join().outcome).isEqualTo(UNKNOWN_MEMBER);
    }

    @Test
    void onlyAShortProtocolTypeOutlivesTheMembers() {
        a.protocolType = "t".repeat(256);
        assertThat(a.join().outcome).isEqualTo(INCOMPATIBLE_PROTOCOL);
        a.protocolType = "t".repeat(255);
        stabilize(a);
        a.leave();
        assertThat(stored().protocol()).isEmpty();
        assertThat(stored().assignorId()).isEmpty();
    }

    @Test
    void majorityChoosesAmongTheCommonProtocols() {
        a.protocols = List.of(protocol("range"), protocol("sticky"));
        b.protocols = List.of(protocol("own"), protocol("sticky"), protocol("range"));
        c.protocols = b.protocols;
        stabilize(a, b, c);
        assertThat(stored().protocol()).isEqualTo("sticky");
        Client d = new Client("d");
        d.protocols = List.of(protocol("own"));
        assertThat(d.join().outcome).isEqualTo(INCOMPATIBLE_PROTOCOL);
        assertThat(a.heartbeat()).isEqualTo(OK);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void restartedStaticAssignorKeepsItsQueuesAcrossAFailover(boolean canSkip) {
        stabilize(a.asStatic(), b);
        Client restarted = new Client("a").asStatic();
        restarted.canSkipAssignment = canSkip;
        JoinResult joined = restarted.join().result();
        assertThat(joined.skipAssignment()).isEqualTo(canSkip);
        assertThat(joined.assignorId()).isEqualTo(canSkip ? restarted.id() : a.id());
        failOver();
        assertThat(restarted.assignment()).isEqualTo("a");
        assertThat(b.heartbeat()).isEqualTo(OK);
        assertThat(a.commit(1).outcome).isEqualTo(FENCED);
    }

    @Test
    void staticMemberThatCommitsAfterDiscardingItsIdCanJoinAgain() {
        stabilize(a.asStatic(), b);
        failOver();
        Client timedOut = new Client("a").asStatic();
        assertThat(timedOut.commit(1).outcome).isEqualTo(UNKNOWN_MEMBER);
        timedOut.join();
        assertThat(timedOut.assignment()).isEqualTo("a");
        assertThat(timedOut.commit(1).outcome).isEqualTo(OK);
    }

    @Test
    void staticMemberThatRestartsDuringARebalanceIsNotFencedByTheNextLeader() {
        stabilize(a.asStatic(), b);
        a.join();
        Client restarted = new Client("a").asStatic();
        restarted.join();
        assertThat(a.lastJoin.outcome).isEqualTo(FENCED);
        b.join();
        failOver();
        assertThat(restarted.sync(Map.of()).outcome).isEqualTo(OK);
    }

    @Test
    void staticMemberThatRestartsWithOtherTopicsCausesARebalance() {
        stabilize(a, b.asStatic());
        Client restarted = new Client("b").asStatic();
        restarted.protocols = List.of(protocol("range", "orders", "more"));
        restarted.join();
        assertThat(a.heartbeat()).isEqualTo(REBALANCING);
    }

    @Test
    void staticAssignorThatMissesTheDeadlineStaysAsAnOrdinaryMember() {
        stabilize(a.asStatic());
        b.join();
        advanceWithHeartbeats(REBALANCE_SECONDS, a);
        assertThat(b.lastJoin.result().subscriptions()).hasSize(2);
        assertThat(a.commit(1).outcome).isEqualTo(STALE_GENERATION);
    }

    @Test
    void assignmentIsWithheldWhileTheLogIsBusy() {
        a.join();
        leader.raft.rejectProposalsWith(new ProposeResult.Busy("full"));
        Reply<SyncResult> first = a.sync(Map.of(a.id(), ByteString.copyFromUtf8("all")));
        advanceTime(3);
        assertThat(first.outcome).isEqualTo(ErrorCode.HA_NOT_AVAILABLE);
        Reply<SyncResult> second = a.sync(Map.of());
        assertThat(second.outcome).isEqualTo(WAITING);
        leader.raft.acceptAllProposals();
        advanceTime(1);
        assertThat(second.result().assignment().toStringUtf8()).isEqualTo("all");
    }

    @Test
    void generationFromAnEarlierTermHasNoEffect() {
        stabilize(a);
        failOver();
        assertThat(leader.commit(new StoreGeneration(1, term - 1, "g", GroupGeneration.NONE), Boolean.class))
                .isFalse();
        assertThat(stored().members()).hasSize(1);
    }

    @Test
    void deposedLeaderRejectsNoMember() {
        leader.raft.setLeader(false);
        assertThat(a.heartbeat()).isEqualTo(NOT_LEADER);
    }

    @Test
    void membersStayRegisteredBeyondTheExpiryOfOtherClients() {
        stabilize(a);
        advanceWithHeartbeats((int) ClientRegistry.EXPIRY.toSeconds() + 1, a);
        assertThat(clients.clientsOf("g")).containsExactly(a.id());
        assertThat(clients.buildReport(true).getSeenList()).isEmpty();
    }

    @Test
    void dataAndMemoryAreLimited() {
        ByteString half = ByteString.copyFrom(new byte[GroupCoordinatorApi.GROUP_BYTES_MAX / 2]);
        a.protocols = List.of(new Protocol("range", half));
        b.protocols = a.protocols;
        a.join();
        assertThat(b.join().outcome).isEqualTo(GROUP_FULL);
        assertThat(a.sync(Map.of(a.id(), half)).outcome).isEqualTo(GROUP_FULL);

        var account = memory.accountFor(LeaderMemoryBudget.Category.SUBSCRIPTIONS);
        account.forceReserve(memory.maxBytes());
        assertThat(c.join().outcome).isEqualTo(ErrorCode.TOO_MANY_REQUESTS);
        assertThat(a.join().outcome).isEqualTo(OK);
        account.release(memory.maxBytes());
    }

    @Test
    void unconfirmedMemberIdsCountAgainstTheMemberLimit() {
        for (int i = 0; i <= 1000; i++) {
            Client next = new Client("m");
            next.confirmsId = true;
            assertThat(next.join().outcome).isEqualTo(i < 1000 ? OK : GROUP_FULL);
        }
    }
}
