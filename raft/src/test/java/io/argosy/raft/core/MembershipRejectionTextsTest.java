package io.argosy.raft.core;

import static io.argosy.raft.core.RaftCoreFixture.ONE;
import static io.argosy.raft.core.RaftCoreFixture.THREE;
import static io.argosy.raft.core.RaftCoreFixture.TWO;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.MembershipChange;
import io.argosy.raft.MembershipChange.AddLearner;
import io.argosy.raft.MembershipChange.Promote;
import io.argosy.raft.MembershipChange.Remove;
import io.argosy.raft.RaftMember;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.core.RaftMessage.HeartbeatResponse;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * The texts for operators whose step is forbidden for the moment: the reason, and what to do next. Steps that are
 * forbidden at any moment are in {@code RejectedChangesTest} of {@code tools/cli/}.
 */
class MembershipRejectionTextsTest {

    private static final ReplicaId FOUR = new ReplicaId(4);
    private static final RaftMember FOURTH_MEMBER = new RaftMember(FOUR, new UUID(9, 4));

    @Test
    void newLeaderRejectsChangesWithAdviceToRetry() {
        RaftCoreFixture node = RaftCoreFixture.leaderOfThree();

        assertRejected(
                node,
                new AddLearner(FOURTH_MEMBER),
                "the leader has not committed anything in its term yet: try again");
    }

    @Test
    void rejectionNamesTheChangeInProgress() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();
        node.core.changeMembership(new AddLearner(FOURTH_MEMBER), node.now());

        assertRejected(
                node,
                new Remove(FOUR),
                "the previous membership change, entry " + node.core.lastIndex() + ", is not committed yet: try again");
    }

    @Test
    void copiedStoreIsRejectedAsANewReplica() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();
        UUID taken = node.core
                .membership()
                .orElseThrow()
                .membership()
                .voter(TWO)
                .orElseThrow()
                .storeUuid();

        assertRejected(
                node,
                new AddLearner(new RaftMember(FOUR, taken)),
                "store " + taken
                        + " is already a member, as replica 2: start the new replica with an empty data directory,"
                        + " not with a copy");
        UUID other = new UUID(9, 9);
        assertRejected(
                node,
                new AddLearner(new RaftMember(TWO, other)),
                "id 2 belongs to store " + taken + ", not to store " + other + ": a new or wiped disk needs a new id;"
                        + " remove the old replica once the new one is a voter");
    }

    @Test
    void laggingLearnerIsRejectedWithItsProgress() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();
        node.core.onPeerStreamOpened(FOUR, 14);
        node.core.changeMembership(new AddLearner(FOURTH_MEMBER), node.now());
        node.runUntilIdle();
        node.ackLastEntry(TWO);

        assertRejected(
                node,
                new Promote(FOUR),
                "replica 4 has entries up to 0 of " + node.core.lastIndex() + ": wait until it has caught up");
    }

    @Test
    void removalAndLeadershipTransferDuringBackfillAreRejectedWithAdviceToWait() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();
        node.core.setAvailableAndNeededLogStart(1, 1);
        reportLogStart(node, TWO, 1);

        assertRejected(
                node, new Remove(TWO), "replica 3 has not reported the range of its log to this leader yet: try again");
        assertTransferRejected(
                node, THREE, "replica 3 has not reported the range of its log to this leader yet: try again");

        reportLogStart(node, THREE, 2);

        assertRejected(
                node,
                new Remove(TWO),
                "replica 3 is still backfilling older messages, and replica 2 may have the last copy: wait until"
                        + " the backfill has finished");
        assertTransferRejected(
                node, THREE, "replica 3 is still backfilling older messages: wait until it has finished");
    }

    @Test
    void removalThatWouldLoseQuorumNamesTheReplicaToStart() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();
        node.core.onPeerUnreachable(THREE);

        assertRejected(
                node,
                new Remove(TWO),
                "only 1 of the 2 voters in the new membership respond, and a commit needs 2: start the others, or"
                        + " first remove the replicas that are permanently lost");
    }

    @Test
    void ineligibleTransferTargetIsRejectedWithTheReason() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();
        node.receive(TWO, new AppendResponse(1, 12, false, node.core.lastIndex(), 0, 0, 0, true));
        node.core.onPeerUnreachable(THREE);

        assertTransferRejected(
                node,
                TWO,
                "replica 2 reports a slow or full disk or a wrong clock, or is drained: choose another replica");
        assertTransferRejected(
                node, THREE, "replica 3 does not respond to the leader: start it, or choose another replica");
        assertRejectionText(
                node.core.transferLeadership(Optional.empty(), node.now()),
                "no other voter is reachable, caught up and has a healthy disk: run 'argosy cluster status' for details");
        assertTransferRejected(node, ONE, "replica 1 is already the leader: no change is needed");
    }

    @Test
    void concurrentLeadershipTransferIsRejected() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();
        node.core.transferLeadership(Optional.of(TWO), node.now());

        assertTransferRejected(node, THREE, "a leadership transfer to replica 2 is already in progress: try again");
        assertRejected(node, new Remove(THREE), "a leadership transfer is in progress: try again");
    }

    private static void assertRejected(RaftCoreFixture node, MembershipChange change, String text) {
        assertRejectionText(node.core.changeMembership(change, node.now()), text);
    }

    private static void assertTransferRejected(RaftCoreFixture node, ReplicaId to, String text) {
        assertRejectionText(node.core.transferLeadership(Optional.of(to), node.now()), text);
    }

    private static void assertRejectionText(RaftAdminDecision decision, String text) {
        assertThat(decision)
                .isInstanceOfSatisfying(
                        RaftAdminDecision.Rejected.class,
                        rejected -> assertThat(rejected.reason().text()).isEqualTo(text));
    }

    private static void reportLogStart(RaftCoreFixture node, ReplicaId peer, long index) {
        node.receive(peer, new HeartbeatResponse(node.core.term(), 0, 0, 0, 0, false, index));
    }
}
