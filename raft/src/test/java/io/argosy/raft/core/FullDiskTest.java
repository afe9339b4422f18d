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

    private static void tickWithResponses(RaftCoreFixture node, long millis, boolean othersFull) {
        for (long i = 0; i < millis; i += 50) {
            node.tickFor(50);
            node.receive(TWO, new HeartbeatResponse(1, 0, 0, 0, 0, othersFull, 1));
            node.receive(THREE, new HeartbeatResponse(1, 0, 0, 0, 0, othersFull, 1));
        }
    }

    @Test
    void leaderTransfersLeadershipIfItsDiskStaysFull() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();

        node.core.setDiskFull(true);
        tickWithResponses(node, 11_900, false);
        assertThat(node.sentTo(TWO, TimeoutNow.class)).isEmpty();
        tickWithResponses(node, 1_000, false);

        assertThat(node.sentTo(TWO, TimeoutNow.class)).isNotEmpty();
    }

    @Test
    void leaderKeepsLeadershipIfAllDisksAreFull() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();

        node.core.setDiskFull(true);
        tickWithResponses(node, 15_000, true);

        assertThat(node.core.role()).isEqualTo(RaftRole.LEADER);
        assertThat(node.sentTo(TWO, TimeoutNow.class)).isEmpty();
    }

    @Test
    void manualTransferWorksWhenAllDisksAreFull() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();
        node.core.setDiskFull(true);
        tickWithResponses(node, 100, true);

        assertThat(node.core.transferLeadership(Optional.of(TWO), node.now()))
                .isInstanceOf(RaftAdminDecision.TransferStarted.class);
    }

    /** A higher priority alone does not make a full replica the better leader. */
    @Test
    void leaderWithABrieflyFullDiskDoesNotTransferToAReplicaWithAFullDisk() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();
        MembershipChange higher = new MembershipChange.SetPriority(TWO, 200);
        assertThat(node.core.changeMembership(higher, node.now())).isInstanceOf(RaftAdminDecision.Appended.class);
        node.runUntilIdle();
        node.ackLastEntry(TWO);
        node.ackLastEntry(THREE);
        node.core.setDiskFull(true);
        tickWithResponses(node, 5_000, true);

        assertThat(node.sentTo(TWO, TimeoutNow.class)).isEmpty();
    }

    @Test
    void leaderKeepsLeadershipOnceDiskSpaceIsFreed() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();

        node.core.setDiskFull(true);
        tickWithResponses(node, 11_000, false);
        node.core.setDiskFull(false);
        tickWithResponses(node, 15_000, false);

        assertThat(node.sentTo(TWO, TimeoutNow.class)).isEmpty();
    }

    @Test
    void followerWithAFullDiskNotifiesTheLeaderAndDelaysCampaigning() {
        RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 4, 0, 4).becomeFollower(4);
        node.core.setDiskFull(true);

        node.receive(TWO, new RaftMessage.Heartbeat(4, 0, 0, 0));
        node.takeEffects();

        assertThat(node.lastSentTo(TWO, HeartbeatResponse.class).diskSlow()).isTrue();
        node.tickFor(590);
        assertThat(node.core.role()).isEqualTo(RaftRole.FOLLOWER);
        node.tickUntil(RaftRole.PRE_CANDIDATE, 400);
    }
}
