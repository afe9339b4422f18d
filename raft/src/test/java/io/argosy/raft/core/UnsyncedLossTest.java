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

    private static final LogEnd UNKNOWN =
            new HardState(3, Optional.empty()).withUnknownEnd().reached();

    /** Entries 1 to 3 are left, the last of term 3; term 3 is also the last that it heard of. */
    private static RaftCoreFixture replica() {
        RestoredRaftState whole = RaftCoreFixture.restored(3, 3, 0, 1, 3);
        return new RaftCoreFixture(
                RaftCoreFixture.config(ONE),
                new RestoredRaftState(
                        new HardState(3, Optional.of(TWO), UNKNOWN), whole.configs(), 1, 3, whole.terms(), 1, true));
    }

    private static VoteRejection refusalOf(RaftCoreFixture one, long term, long lastIndex, long lastTerm) {
        one.receive(THREE, vote(term, lastIndex, lastTerm));
        one.settle();
        return one.lastTo(THREE, VoteResponse.class).rejection();
    }

    private static AppendResponse answerTo(RaftCoreFixture one, RaftMessage.AppendRequest request) {
        one.receive(TWO, request);
        one.settle();
        return one.lastTo(TWO, AppendResponse.class);
    }

    @Test
    void replicaVotesForNobodyWhoMayHaveLess() {
        RaftCoreFixture one = replica();

        assertThat(refusalOf(one, 4, 1_000_000, 3)).isEqualTo(VoteRejection.LOG_BEHIND);
        assertThat(refusalOf(one, 5, 4, 4)).isEqualTo(VoteRejection.NONE);
    }

    @Test
    void replicaNeedsTheVotesOfAMajorityOfOthers() {
        RaftCoreFixture one = replica();
        one.tickUntil(RaftRole.PRE_CANDIDATE, 700);

        one.receive(TWO, new VoteResponse(4, true, true, VoteRejection.NONE));
        assertThat(one.core.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
        one.receive(THREE, new VoteResponse(4, true, true, VoteRejection.NONE));
        assertThat(one.core.role()).isEqualTo(RaftRole.CANDIDATE);
    }

    @Test
    void leaderOfALaterTermBringsItUp() {
        RaftCoreFixture one = replica();

        answerTo(one, append(4, 3, 3, 0, entries(4, 3)));
        one.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
        assertThat(refusalOf(one, 5, 4, 3)).isEqualTo(VoteRejection.LOG_BEHIND);
        answerTo(one, append(6, 4, 3, 0, entries(5, 6)));
        one.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);

        assertThat(refusalOf(one, 7, 5, 6)).isEqualTo(VoteRejection.NONE);
    }

    @Test
    void sameLeaderBringsItUpByAllThatItTookForAcknowledged() {
        RaftCoreFixture one = replica();

        // The stream begins at what the leader knows to be here, and it is.
        answerTo(one, append(3, 3, 3, 3, List.of()));
        answerTo(one, append(3, 3, 3, 3, entries(4, 3)));
        one.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);

        assertThat(refusalOf(one, 4, 4, 3)).isEqualTo(VoteRejection.NONE);
    }

    @Test
    void sameLeaderMustBringUpAllThatItCommitted() {
        RaftCoreFixture one = replica();

        assertThat(answerTo(one, append(3, 5, 3, 5, List.of())).rejected()).isTrue();
        answerTo(one, append(3, 3, 3, 5, entries(4, 3)));
        one.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
        assertThat(refusalOf(one, 4, 4, 3)).isEqualTo(VoteRejection.LOG_BEHIND);

        RaftCoreFixture other = replica();
        answerTo(other, append(3, 5, 3, 5, List.of()));
        answerTo(other, append(3, 3, 3, 5, entries(4, 3, 3)));
        other.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
        assertThat(refusalOf(other, 4, 5, 3)).isEqualTo(VoteRejection.NONE);
    }

    @Test
    void leadersCommitsThatCountedWhatIsGoneAreWaitedForOverAnotherStream() {
        RaftCoreFixture one = replica();
        answerTo(one, append(3, 5, 3, 3, List.of()));

        // The leader has forgotten what it took for acknowledged, after it had committed with it.
        one.receive(TWO, new RaftMessage.AppendRequest(3, 3, 3, 5, 78, entries(4, 3), false));
        one.settle();
        one.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);

        assertThat(refusalOf(one, 4, 4, 3)).isEqualTo(VoteRejection.LOG_BEHIND);
    }

    @Test
    void unknownLogEndIsPersistedUntilItIsResolved() {
        RaftCoreFixture one = replica();

        one.receive(TWO, append(4, 3, 3, 0, List.of()));
        PersistRequest persist = one.take().persist().orElseThrow();

        assertThat(persist.hardState()).contains(new HardState(4, Optional.empty(), UNKNOWN));
    }
}
