package io.argosy.raft.core;

import static io.argosy.raft.core.RaftCoreFixture.ONE;
import static io.argosy.raft.core.RaftCoreFixture.THREE;
import static io.argosy.raft.core.RaftCoreFixture.TWO;
import static io.argosy.raft.core.RaftCoreFixture.append;
import static io.argosy.raft.core.RaftCoreFixture.entries;
import static io.argosy.raft.core.RaftCoreFixture.vote;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.RaftRole;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.core.RaftMessage.VoteRejection;
import io.argosy.raft.core.RaftMessage.VoteResponse;
import io.argosy.raft.core.RaftOutput.PersistRequest;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A replica of an asynchronous group whose machine restarted: its log may have been longer (D3). */
class UnsyncedLossTest {

    private static final LogEnd UNKNOWN_LOG_END =
            new HardState(3, Optional.empty()).withUnknownLogEnd().highestLogEnd();

    /** Entries 1 to 3 are left, the last of term 3; term 3 is also the last that it heard of. */
    private static RaftCoreFixture replica() {
        RestoredRaftState whole = RaftCoreFixture.restoredState(3, 3, 0, 1, 3);
        return new RaftCoreFixture(
                RaftCoreFixture.config(ONE),
                new RestoredRaftState(
                        new HardState(3, Optional.of(TWO), UNKNOWN_LOG_END),
                        whole.memberships(),
                        1,
                        3,
                        whole.terms(),
                        1,
                        true));
    }

    private static VoteRejection rejectionOf(RaftCoreFixture node, long term, long lastIndex, long lastTerm) {
        node.receiveAndRun(THREE, vote(term, lastIndex, lastTerm));
        return node.lastSentTo(THREE, VoteResponse.class).rejection();
    }

    private static AppendResponse responseTo(RaftCoreFixture node, RaftMessage.AppendRequest request) {
        node.receiveAndRun(TWO, request);
        return node.lastSentTo(TWO, AppendResponse.class);
    }

    @Test
    void replicaThatLostUnsyncedEntriesRejectsCandidatesThatMayLackThem() {
        RaftCoreFixture node = replica();

        assertThat(rejectionOf(node, 4, 1_000_000, 3)).isEqualTo(VoteRejection.LOG_BEHIND);
        assertThat(rejectionOf(node, 5, 4, 4)).isEqualTo(VoteRejection.NONE);
    }

    @Test
    void replicaThatLostUnsyncedEntriesDoesNotCountItsOwnVote() {
        RaftCoreFixture node = replica();
        node.tickUntil(RaftRole.PRE_CANDIDATE, 700);

        node.receive(TWO, new VoteResponse(4, true, true, VoteRejection.NONE));
        assertThat(node.core.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
        node.receive(THREE, new VoteResponse(4, true, true, VoteRejection.NONE));
        assertThat(node.core.role()).isEqualTo(RaftRole.CANDIDATE);
    }

    @Test
    void leaderOfALaterTermRestoresLostEntries() {
        RaftCoreFixture node = replica();

        responseTo(node, append(4, 3, 3, 0, entries(4, 3)));
        node.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
        assertThat(rejectionOf(node, 5, 4, 3)).isEqualTo(VoteRejection.LOG_BEHIND);
        responseTo(node, append(6, 4, 3, 0, entries(5, 6)));
        node.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);

        assertThat(rejectionOf(node, 7, 5, 6)).isEqualTo(VoteRejection.NONE);
    }

    @Test
    void replicaVotesNormallyOnceTheSameLeaderConfirmsNoAckedEntryIsMissing() {
        RaftCoreFixture node = replica();

        // The stream begins at what the leader knows to be here, and it is.
        responseTo(node, append(3, 3, 3, 3, List.of()));
        responseTo(node, append(3, 3, 3, 3, entries(4, 3)));
        node.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);

        assertThat(rejectionOf(node, 4, 4, 3)).isEqualTo(VoteRejection.NONE);
    }

    @Test
    void replicaVotesNormallyOnlyAfterTheSameLeaderResendsAllCommittedEntries() {
        RaftCoreFixture node = replica();

        assertThat(responseTo(node, append(3, 5, 3, 5, List.of())).rejected()).isTrue();
        responseTo(node, append(3, 3, 3, 5, entries(4, 3)));
        node.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
        assertThat(rejectionOf(node, 4, 4, 3)).isEqualTo(VoteRejection.LOG_BEHIND);

        RaftCoreFixture other = replica();
        responseTo(other, append(3, 5, 3, 5, List.of()));
        responseTo(other, append(3, 3, 3, 5, entries(4, 3, 3)));
        other.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
        assertThat(rejectionOf(other, 4, 5, 3)).isEqualTo(VoteRejection.NONE);
    }

    @Test
    void recoveryWaitsForAllCommittedEntriesEvenAfterTheStreamReconnects() {
        RaftCoreFixture node = replica();
        responseTo(node, append(3, 5, 3, 3, List.of()));

        // The leader has forgotten what it took for acknowledged, after it had committed with it.
        node.receiveAndRun(TWO, new RaftMessage.AppendRequest(3, 3, 3, 5, 78, entries(4, 3), false));
        node.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);

        assertThat(rejectionOf(node, 4, 4, 3)).isEqualTo(VoteRejection.LOG_BEHIND);
    }

    @Test
    void unknownLogEndFlagStaysInTheHardStateAcrossATermChange() {
        RaftCoreFixture node = replica();

        node.receive(TWO, append(4, 3, 3, 0, List.of()));
        PersistRequest persist = node.takeEffects().persist().orElseThrow();

        assertThat(persist.hardState()).contains(new HardState(4, Optional.empty(), UNKNOWN_LOG_END));
    }
}
