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
        RaftCoreFixture one = reason.isStepDown() ? RaftCoreFixture.establishedLeader() : follower();
        one.reasons.clear();

        switch (reason) {
            case SHUTDOWN -> one.core.resign();
            case SLOW_DISK -> one.core.diskHealth(700 * MILLI, one.now());
            case CORRUPT_DATA -> one.core.needSnapshot(2);
            case NO_QUORUM, ELECTION_TIMEOUT -> one.tickFor(700);
            case HIGHER_TERM -> one.following(2);
            case REMOVED -> commit(one, new MembershipChange.Remove(ONE));
            case TRANSFER_REQUESTED -> {
                one.core.transferLeadership(Optional.of(TWO), one.now());
                completeTransfer(one);
            }
            case LOWER_PRIORITY -> {
                commit(one, new MembershipChange.SetPriority(TWO, 200));
                completeTransfer(one);
            }
            case INELIGIBLE -> {
                one.core.diskFull(true);
                completeTransfer(one);
            }
            case LEADER_DOWN -> one.core.peerLost(TWO, one.now());
            case LEADER_RESIGNED -> one.receive(TWO, new LeaderResigned(4));
            case TRANSFER_TARGET -> one.receive(TWO, new TimeoutNow(4));
        }
        one.settle();

        assertThat(one.reasons).containsExactly(reason);
    }

    @Test
    void repeatedPreVotesCountAsOneElection() {
        RaftCoreFixture one = follower();

        one.tickFor(5_000);
        one.following(5);

        assertThat(one.reasons).containsExactly(RoleChangeReason.ELECTION_TIMEOUT);
    }

    private static RaftCoreFixture follower() {
        return RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);
    }

    private static void commit(RaftCoreFixture one, MembershipChange change) {
        one.core.changeMembership(change, one.now());
        one.settle();
        one.accept(TWO, 12, one.core.lastIndex());
        one.accept(THREE, 13, one.core.lastIndex());
    }

    private static void completeTransfer(RaftCoreFixture one) {
        for (int i = 0; i < 300 && one.core.transferTarget().isEmpty(); i++) {
            one.tickFor(50);
            one.answerHeartbeat(TWO, 0);
            one.answerHeartbeat(THREE, 0);
        }
        one.following(2);
    }
}
