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
    private static final RaftMember FOURTH = new RaftMember(FOUR, new UUID(9, 4));

    @Test
    void aNewLeaderAsksForPatience() {
        RaftCoreFixture one = RaftCoreFixture.leaderOfThree();

        refused(one, new AddLearner(FOURTH), "the leader has not committed anything in its term yet: try again");
    }

    @Test
    void aChangeUnderWayIsNamed() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();
        one.core.changeMembership(new AddLearner(FOURTH), one.now());

        refused(
                one,
                new Remove(FOUR),
                "the previous membership change, entry " + one.core.lastIndex() + ", is not committed yet: try again");
    }

    @Test
    void aCopiedStoreIsNoNewReplica() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();
        UUID taken = one.core
                .membership()
                .orElseThrow()
                .membership()
                .voter(TWO)
                .orElseThrow()
                .storeUuid();

        refused(
                one,
                new AddLearner(new RaftMember(FOUR, taken)),
                "store " + taken
                        + " is already a member, as replica 2: start the new replica with an empty data directory,"
                        + " not with a copy");
        UUID other = new UUID(9, 9);
        refused(
                one,
                new AddLearner(new RaftMember(TWO, other)),
                "id 2 belongs to store " + taken + ", not to store " + other + ": a new or wiped disk needs a new id;"
                        + " remove the old replica once the new one is a voter");
    }

    @Test
    void aLearnerThatLagsSaysHowFarItIs() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();
        one.core.peerReset(FOUR, 14);
        one.core.changeMembership(new AddLearner(FOURTH), one.now());
        one.settle();
        one.accept(TWO, 12, one.core.lastIndex());

        refused(
                one,
                new Promote(FOUR),
                "replica 4 has entries up to 0 of " + one.core.lastIndex() + ": wait until it has caught up");
    }

    @Test
    void aHollowReplicaForbidsWhatCouldLoseTheLastCopy() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();
        one.core.setLogRange(1, 1);
        completeFrom(one, TWO, 1);

        refused(one, new Remove(TWO), "replica 3 has not reported the range of its log to this leader yet: try again");
        notHandedTo(one, THREE, "replica 3 has not reported the range of its log to this leader yet: try again");

        completeFrom(one, THREE, 2);

        refused(
                one,
                new Remove(TWO),
                "replica 3 is still backfilling older messages, and replica 2 may have the last copy: wait until"
                        + " the backfill has finished");
        notHandedTo(one, THREE, "replica 3 is still backfilling older messages: wait until it has finished");
    }

    @Test
    void aRemovalThatWouldStopTheGroupSaysWhomToStart() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();
        one.core.peerUnreachable(THREE);

        refused(
                one,
                new Remove(TWO),
                "only 1 of the 2 voters in the new membership respond, and a commit needs 2: start the others, or"
                        + " first remove the replicas that are permanently lost");
    }

    @Test
    void aTargetThatIsNotFitSaysWhy() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();
        one.receive(TWO, new AppendResponse(1, 12, false, one.core.lastIndex(), 0, 0, 0, true));
        one.core.peerUnreachable(THREE);

        notHandedTo(
                one,
                TWO,
                "replica 2 reports a slow or full disk or a wrong clock, or is drained: choose another replica");
        notHandedTo(one, THREE, "replica 3 does not respond to the leader: start it, or choose another replica");
        refusal(
                one.core.transferLeadership(Optional.empty(), one.now()),
                "no other voter is reachable, caught up and has a healthy disk: run 'argosy cluster status' for details");
        notHandedTo(one, ONE, "replica 1 is already the leader: no change is needed");
    }

    @Test
    void oneTransferAtATime() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();
        one.core.transferLeadership(Optional.of(TWO), one.now());

        notHandedTo(one, THREE, "a leadership transfer to replica 2 is already in progress: try again");
        refused(one, new Remove(THREE), "a leadership transfer is in progress: try again");
    }

    private static void refused(RaftCoreFixture one, MembershipChange change, String text) {
        refusal(one.core.changeMembership(change, one.now()), text);
    }

    private static void notHandedTo(RaftCoreFixture one, ReplicaId to, String text) {
        refusal(one.core.transferLeadership(Optional.of(to), one.now()), text);
    }

    private static void refusal(RaftAdminDecision decision, String text) {
        assertThat(decision)
                .isInstanceOfSatisfying(
                        RaftAdminDecision.Rejected.class,
                        refused -> assertThat(refused.why().text()).isEqualTo(text));
    }

    private static void completeFrom(RaftCoreFixture one, ReplicaId peer, long index) {
        one.receive(peer, new HeartbeatResponse(one.core.term(), 0, 0, 0, 0, false, index));
    }
}
