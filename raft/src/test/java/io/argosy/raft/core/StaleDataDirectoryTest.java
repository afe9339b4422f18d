package io.argosy.raft.core;

import static io.argosy.raft.core.RaftCoreFixture.ONE;
import static io.argosy.raft.core.RaftCoreFixture.THREE;
import static io.argosy.raft.core.RaftCoreFixture.TWO;
import static io.argosy.raft.core.RaftCoreFixture.append;
import static io.argosy.raft.core.RaftCoreFixture.entries;
import static io.argosy.raft.core.RaftCoreFixture.vote;
import static org.assertj.core.api.Assertions.assertThat;

import io.argosy.raft.RaftRole;
import io.argosy.raft.core.RaftMessage.AppendRequest;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.core.RaftMessage.Heartbeat;
import io.argosy.raft.core.RaftMessage.VoteRejection;
import io.argosy.raft.core.RaftMessage.VoteResponse;
import io.argosy.raft.core.RaftOutput.PersistRequest;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A replica whose data directory was restored from an older copy lacks entries that it acknowledged (R36). */
@Tag("R36")
class StaleDataDirectoryTest {

    /** Entries 1 and 2 are in the copy. Replica 2 leads term 3 and has heard of entry 5 from this one. */
    private static RaftCoreFixture replicaThatDetectedLostEntries() {
        RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 1, 0, 1);
        node.receiveAndRun(TWO, new AppendRequest(3, 5, 3, 5, 77, List.of(), true));
        return node;
    }

    private static VoteRejection rejectionOf(RaftCoreFixture node, long term, long lastIndex, long lastTerm) {
        node.receiveAndRun(THREE, vote(term, lastIndex, lastTerm));
        return node.lastSentTo(THREE, VoteResponse.class).rejection();
    }

    @Test
    void leaderTellsAFollowerItsAcknowledgedIndex() {
        RaftCoreFixture node = RaftCoreFixture.establishedLeader();
        node.propose(10);
        node.takeEffects();
        assertThat(node.lastSentTo(TWO, AppendRequest.class).prevEntryAcknowledged())
                .isTrue();
        node.propose(10);
        node.takeEffects();
        assertThat(node.lastSentTo(TWO, AppendRequest.class).prevEntryAcknowledged())
                .isFalse();

        node.core.onPeerStreamOpened(TWO, 22);
        node.takeEffects();

        assertThat(node.lastSentTo(TWO, AppendRequest.class).prevIndex()).isEqualTo(2);
        assertThat(node.lastSentTo(TWO, AppendRequest.class).prevEntryAcknowledged())
                .isTrue();
    }

    /** R18: entries 3 and 4 of the copy were another leader's, and never committed. */
    @Test
    @Tag("R18")
    void heartbeatCommitsOnlyEntriesMatchedByTheCurrentLeader() {
        RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 2, 2);
        node.receive(THREE, append(2, 4, 2, 2, List.of()));
        node.receiveAndRun(TWO, new Heartbeat(3, 5, 0, 77));
        assertThat(node.core.commitIndex()).isEqualTo(2);

        node.receiveAndRun(TWO, append(3, 2, 1, 5, entries(3, 3, 3, 3)));
        assertThat(node.core.commitIndex()).isEqualTo(5);
        node.receive(TWO, append(3, 5, 3, 5, entries(6, 3)));
        node.receive(TWO, new Heartbeat(3, 6, 0, 77));

        assertThat(node.core.commitIndex()).isEqualTo(6);
    }

    @Test
    void candidateThatLacksAcknowledgedEntriesGetsNoVote() {
        RaftCoreFixture node = replicaThatDetectedLostEntries();
        node.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);

        assertThat(rejectionOf(node, 4, 4, 3)).isEqualTo(VoteRejection.LOG_BEHIND);
        assertThat(rejectionOf(node, 5, 5, 3)).isEqualTo(VoteRejection.NONE);
    }

    @Test
    void replicaWithStaleDataAssumesItAlreadyVotedInTheCurrentTerm() {
        RaftCoreFixture node = replicaThatDetectedLostEntries();
        node.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);

        assertThat(rejectionOf(node, 3, 9, 3)).isEqualTo(VoteRejection.ALREADY_VOTED);
    }

    @Test
    void entryLossIsPersistedBeforeItIsReportedToTheLeader() {
        RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 3, 0, 1).becomeFollower(3);

        node.receive(TWO, new AppendRequest(3, 5, 3, 5, 77, List.of(), true));
        node.takeEffects();

        assertThat(node.sentTo(TWO, AppendResponse.class)).isEmpty();
        PersistRequest persist = node.completeNextWrite();
        assertThat(persist.hardState()).contains(new HardState(3, Optional.of(TWO), new LogEnd(3, 5)));
        assertThat(node.lastSentTo(TWO, AppendResponse.class).rejected()).isTrue();
    }

    @Test
    void replicaCampaignsNormallyOnceLostEntriesAreReplicatedAgain() {
        RaftCoreFixture node = replicaThatDetectedLostEntries();

        node.receiveAndRun(TWO, append(3, 2, 1, 5, entries(3, 3, 3, 3)));
        node.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
        node.receive(TWO, new VoteResponse(4, true, true, VoteRejection.NONE));

        assertThat(node.core.role()).isEqualTo(RaftRole.CANDIDATE);
    }

    @Test
    void laggingReplicaIsNotTreatedAsHavingLostEntries() {
        RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 3, 0, 1).becomeFollower(3);

        node.receiveAndRun(TWO, append(3, 5, 3, 5, List.of()));
        node.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);

        assertThat(rejectionOf(node, 4, 2, 1)).isEqualTo(VoteRejection.NONE);
    }
}
