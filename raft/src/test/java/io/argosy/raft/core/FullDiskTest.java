package io.argosy.raft.core;

import static io.argosy.raft.core.RaftCoreFixture.ONE;
import static io.argosy.raft.core.RaftCoreFixture.THREE;
import static io.argosy.raft.core.RaftCoreFixture.TWO;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.MembershipChange;
import io.argosy.raft.RaftRole;
import io.argosy.raft.core.RaftMessage.HeartbeatResponse;
import io.argosy.raft.core.RaftMessage.TimeoutNow;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A replica whose disk is full refuses new entries; one that has room leads (R35). */
@Tag("R35")
class FullDiskTest {

    private static void tickAnswered(RaftCoreFixture one, long millis, boolean othersFull) {
        for (long i = 0; i < millis; i += 50) {
            one.tickFor(50);
            one.receive(TWO, new HeartbeatResponse(1, 0, 0, 0, 0, othersFull, 1));
            one.receive(THREE, new HeartbeatResponse(1, 0, 0, 0, 0, othersFull, 1));
        }
    }

    @Test
    void leaderTransfersLeadershipIfItsDiskStaysFull() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();

        one.core.diskFull(true);
        tickAnswered(one, 11_900, false);
        assertThat(one.sentTo(TWO, TimeoutNow.class)).isEmpty();
        tickAnswered(one, 1_000, false);

        assertThat(one.sentTo(TWO, TimeoutNow.class)).isNotEmpty();
    }

    @Test
    void leaderStaysWhereAllAreFull() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();

        one.core.diskFull(true);
        tickAnswered(one, 15_000, true);

        assertThat(one.core.role()).isEqualTo(RaftRole.LEADER);
        assertThat(one.sentTo(TWO, TimeoutNow.class)).isEmpty();
    }

    @Test
    void leaderIsHandedOverByHandWhereAllAreFull() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();
        one.core.diskFull(true);
        tickAnswered(one, 100, true);

        assertThat(one.core.transferLeadership(Optional.of(TWO), one.now()))
                .isInstanceOf(RaftAdminDecision.TransferStarted.class);
    }

    /** A higher priority alone does not make a full replica the better leader. */
    @Test
    void leaderThatIsFullForAMomentKeepsWhatAFullReplicaWouldGet() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();
        MembershipChange higher = new MembershipChange.SetPriority(TWO, 200);
        assertThat(one.core.changeMembership(higher, one.now())).isInstanceOf(RaftAdminDecision.Appended.class);
        one.settle();
        one.accept(TWO, 12, one.core.lastIndex());
        one.accept(THREE, 13, one.core.lastIndex());
        one.core.diskFull(true);
        tickAnswered(one, 5_000, true);

        assertThat(one.sentTo(TWO, TimeoutNow.class)).isEmpty();
    }

    @Test
    void leaderStaysIfItsDiskHasFreeSpaceAgain() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();

        one.core.diskFull(true);
        tickAnswered(one, 11_000, false);
        one.core.diskFull(false);
        tickAnswered(one, 15_000, false);

        assertThat(one.sentTo(TWO, TimeoutNow.class)).isEmpty();
    }

    @Test
    void followerTellsItsLeaderAndStillCampaignsIfItMust() {
        RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);
        one.core.diskFull(true);

        one.receive(TWO, new RaftMessage.Heartbeat(4, 0, 0, 0));
        one.take();

        assertThat(one.lastTo(TWO, HeartbeatResponse.class).diskSlow()).isTrue();
        one.tickFor(590);
        assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
        one.tickUntil(RaftRole.PRE_CANDIDATE, 400);
    }
}
