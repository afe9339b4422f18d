package io.argosy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.admin.change.TransferLeadership;
import io.argosy.proto.v1.DescribeReplicaResponse;
import io.argosy.proto.v1.MemberInfo;
import io.argosy.proto.v1.PeerProgress;
import org.junit.jupiter.api.Test;

/** The output for transient states of a broker group. */
final class OperatorTextsTest {

    private static final DescribeReplicaResponse BROKER_GROUP_STATUS = DescribeReplicaResponse.newBuilder()
            .setLeaderId(2)
            .addMembers(member(1, 100, true))
            .addMembers(member(2, 100, true))
            .addMembers(member(4, 200, true))
            .addMembers(member(5, 250, false))
            .build();

    private static MemberInfo member(int id, int priority, boolean voter) {
        return MemberInfo.newBuilder()
                .setReplicaId(id)
                .setPriority(priority)
                .setVoter(voter)
                .build();
    }

    private static String leadershipTransferText(int to, int leader) {
        return TransferLeadership.describeTransfer(
                to, BROKER_GROUP_STATUS.toBuilder().setLeaderId(leader).build());
    }

    @Test
    void leadershipTransferOutputWarnsThatAHigherPriorityReplicaMayTakeOver() {
        String again = " (replica 4 has priority 200 and may take over again; see 'argosy raft priority')";

        assertThat(leadershipTransferText(2, 2)).isEqualTo("replica 2 is the leader" + again);
        assertThat(leadershipTransferText(0, 2)).isEqualTo("replica 2 is the leader" + again);
        assertThat(leadershipTransferText(2, 4))
                .isEqualTo("replica 2 took over, but replica 4 has since become the leader" + again);
        assertThat(leadershipTransferText(4, 4)).isEqualTo("replica 4 is the leader");
    }

    @Test
    void peerThatNeverRespondedIsShownAsUnresponsiveSinceTheElection() {
        PeerProgress frozen = PeerProgress.newBuilder()
                .setState("PROBE")
                .setReachable(true)
                .setStanding("VOTER")
                .setSilent(true)
                .setSilentMillis(2_600)
                .build();

        assertThat(RaftStatusCommand.stateText(frozen)).isEqualTo("PROBE, silent 2.6 s");
        PeerProgress never = frozen.toBuilder().setNeverAnswered(true).build();
        assertThat(RaftStatusCommand.stateText(never))
                .isEqualTo("PROBE, silent since the current leader was elected, 2.6 s");
        assertThat(RaftStatusCommand.stateText(
                        never.toBuilder().setStanding("LEARNER").build()))
                .isEqualTo("PROBE, no response to the current leader yet, 2.6 s");
    }
}
