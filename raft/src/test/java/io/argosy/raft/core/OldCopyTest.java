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

/** A replica whose folder was put back from an older copy: it lacks entries that it has acknowledged (R36). */
@Tag("R36")
class OldCopyTest {

    /** Entries 1 and 2 are in the copy. Replica 2 leads term 3 and has heard of entry 5 from this one. */
    private static RaftCoreFixture toldOfItsLoss() {
        RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 1, 0, 1);
        one.receive(TWO, new AppendRequest(3, 5, 3, 5, 77, List.of(), true));
        one.settle();
        return one;
    }

    private static VoteRejection refusalOf(RaftCoreFixture one, long term, long lastIndex, long lastTerm) {
        one.receive(THREE, vote(term, lastIndex, lastTerm));
        one.settle();
        return one.lastTo(THREE, VoteResponse.class).rejection();
    }

    @Test
    void leaderSaysWhatWasAcknowledgedToIt() {
        RaftCoreFixture one = RaftCoreFixture.establishedLeader();
        one.propose(10);
        one.take();
        assertThat(one.lastTo(TWO, AppendRequest.class).acknowledged()).isTrue();
        one.propose(10);
        one.take();
        assertThat(one.lastTo(TWO, AppendRequest.class).acknowledged()).isFalse();

        one.core.peerReset(TWO, 22);
        one.take();

        assertThat(one.lastTo(TWO, AppendRequest.class).prevIndex()).isEqualTo(2);
        assertThat(one.lastTo(TWO, AppendRequest.class).acknowledged()).isTrue();
    }

    /** R18: entries 3 and 4 of the copy were another leader's, and never committed. */
    @Test
    @Tag("R18")
    void heartbeatCommitsNothingThatThisLeaderDidNotVerify() {
        RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 2, 2);
        one.receive(THREE, append(2, 4, 2, 2, List.of()));
        one.receive(TWO, new Heartbeat(3, 5, 0, 77));
        one.settle();
        assertThat(one.core.commitIndex()).isEqualTo(2);

        one.receive(TWO, append(3, 2, 1, 5, entries(3, 3, 3, 3)));
        one.settle();
        assertThat(one.core.commitIndex()).isEqualTo(5);
        one.receive(TWO, append(3, 5, 3, 5, entries(6, 3)));
        one.receive(TWO, new Heartbeat(3, 6, 0, 77));

        assertThat(one.core.commitIndex()).isEqualTo(6);
    }

    @Test
    void candidateThatLacksAcknowledgedEntriesGetsNoVote() {
        RaftCoreFixture one = toldOfItsLoss();
        one.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);

        assertThat(refusalOf(one, 4, 4, 3)).isEqualTo(VoteRejection.LOG_BEHIND);
        assertThat(refusalOf(one, 5, 5, 3)).isEqualTo(VoteRejection.NONE);
    }

    @Test
    void voteOfTheLeadersTermIsTheLeaders() {
        RaftCoreFixture one = toldOfItsLoss();
        one.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);

        assertThat(refusalOf(one, 3, 9, 3)).isEqualTo(VoteRejection.ALREADY_VOTED);
    }

    @Test
    void leaderHearsOfTheLossOnceItIsRememberedHere() {
        RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 3, 0, 1).following(3);

        one.receive(TWO, new AppendRequest(3, 5, 3, 5, 77, List.of(), true));
        one.take();

        assertThat(one.sentTo(TWO, AppendResponse.class)).isEmpty();
        PersistRequest persist = one.persistOne();
        assertThat(persist.hardState()).contains(new HardState(3, Optional.of(TWO), new LogEnd(3, 5)));
        assertThat(one.lastTo(TWO, AppendResponse.class).rejected()).isTrue();
    }

    @Test
    void replicaIsAsBeforeOnceItHasTheEntriesAgain() {
        RaftCoreFixture one = toldOfItsLoss();

        one.receive(TWO, append(3, 2, 1, 5, entries(3, 3, 3, 3)));
        one.settle();
        one.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
        one.receive(TWO, new VoteResponse(4, true, true, VoteRejection.NONE));

        assertThat(one.core.role()).isEqualTo(RaftRole.CANDIDATE);
    }

    @Test
    void whoJustLagsHasLostNothing() {
        RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 3, 0, 1).following(3);

        one.receive(TWO, append(3, 5, 3, 5, List.of()));
        one.settle();
        one.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);

        assertThat(refusalOf(one, 4, 2, 1)).isEqualTo(VoteRejection.NONE);
    }
}
