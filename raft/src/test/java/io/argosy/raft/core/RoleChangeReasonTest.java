package io.argosy.raft.core;

import static io.argosy.raft.core.RaftCoreFixture.MILLI;
import static io.argosy.raft.core.RaftCoreFixture.ONE;
import static io.argosy.raft.core.RaftCoreFixture.THREE;
import static io.argosy.raft.core.RaftCoreFixture.TWO;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.MembershipChange;
import io.argosy.raft.RoleChangeReason;
import io.argosy.raft.core.RaftMessage.LeaderResigned;
import io.argosy.raft.core.RaftMessage.TimeoutNow;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RoleChangeReasonTest {

    @ParameterizedTest
    @EnumSource
    void eachCauseIsReportedOnce(RoleChangeReason reason) {
        RaftCoreFixture node = reason.isStepDown() ? RaftCoreFixture.establishedLeader() : follower();
        node.roleChangeReasons.clear();

        switch (reason) {
            case SHUTDOWN -> node.core.resign();
            case SLOW_DISK -> node.core.onDiskLatency(3_001 * MILLI, node.now());
            case CORRUPT_DATA -> node.core.requestSnapshot(2);
            case NO_QUORUM, ELECTION_TIMEOUT -> node.tickFor(700);
            case HIGHER_TERM -> node.becomeFollower(2);
            case REMOVED -> commit(node, new MembershipChange.Remove(ONE));
            case TRANSFER_REQUESTED -> {
                node.core.transferLeadership(Optional.of(TWO), node.now());
                completeTransfer(node);
            }
            case LOWER_PRIORITY -> {
                commit(node, new MembershipChange.SetPriority(TWO, 200));
                completeTransfer(node);
            }
            case INELIGIBLE -> {
                node.core.setDiskFull(true);
                completeTransfer(node);
            }
            case LEADER_DOWN -> node.core.onPeerProcessDied(TWO, node.now());
            case LEADER_RESIGNED -> node.receive(TWO, new LeaderResigned(4));
            case TRANSFER_TARGET -> node.receive(TWO, new TimeoutNow(4));
        }
        node.runUntilIdle();

        assertThat(node.roleChangeReasons).containsExactly(reason);
    }

    @Test
    void repeatedPreVotesCountAsOneElection() {
        RaftCoreFixture node = follower();

        node.tickFor(5_000);
        node.becomeFollower(5);

        assertThat(node.roleChangeReasons).containsExactly(RoleChangeReason.ELECTION_TIMEOUT);
    }

    private static RaftCoreFixture follower() {
        return RaftCoreFixture.of(ONE, 3, 4, 0, 4).becomeFollower(4);
    }

    private static void commit(RaftCoreFixture node, MembershipChange change) {
        node.core.changeMembership(change, node.now());
        node.runUntilIdle();
        node.ackLastEntry(TWO);
        node.ackLastEntry(THREE);
    }

    private static void completeTransfer(RaftCoreFixture node) {
        for (int i = 0; i < 300 && node.core.transferTarget().isEmpty(); i++) {
            node.tickFor(50);
            node.ackHeartbeat(TWO, 0);
            node.ackHeartbeat(THREE, 0);
        }
        node.becomeFollower(2);
    }
}
