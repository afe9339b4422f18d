package io.argosy.raft.core;

import static io.argosy.raft.core.RaftCoreFixture.ONE;
import static io.argosy.raft.core.RaftCoreFixture.THREE;
import static io.argosy.raft.core.RaftCoreFixture.TWO;
import static io.argosy.raft.core.RaftCoreFixture.append;
import static io.argosy.raft.core.RaftCoreFixture.entries;
import static io.argosy.raft.core.RaftCoreFixture.preVote;
import static io.argosy.raft.core.RaftCoreFixture.vote;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftConfig;
import io.argosy.raft.RaftRole;
import io.argosy.raft.core.RaftMessage.AppendRequest;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.core.RaftMessage.Heartbeat;
import io.argosy.raft.core.RaftMessage.VoteRejection;
import io.argosy.raft.core.RaftMessage.VoteRequest;
import io.argosy.raft.core.RaftMessage.VoteResponse;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Entries that are lost on a disk and not known to be committed (docs/internals/raft-rules.md, 9). */
class LostEntriesTest {

    /** Entries 4 and 5 of term 2 are lost, and may never have been durable. */
    private static final LostEntryRange TORN = new LostEntryRange(4, 5, true, true);
    /** They were durable once. */
    private static final LostEntryRange ROTTEN = new LostEntryRange(4, 5, true, false);
    /** They were durable once, and nothing tells what they were. */
    private static final LostEntryRange UNKNOWN = new LostEntryRange(4, 5, false, false);

    private static RaftCoreFixture replicaThatLost(int voters, LostEntryRange lost) {
        RaftCoreFixture one = RaftCoreFixture.of(ONE, voters, 2, 0, 1, 1, 2, 2);
        one.core.corrupt(List.of(lost));
        return one;
    }

    private static VoteRequest givesUp(long term, long lastIndex, long lastTerm) {
        return new VoteRequest(term, lastIndex, lastTerm, false, false, false, false, true);
    }

    @Nested
    class Voting {

        @Test
        void replicaVotesAsTheLogThatItHad() {
            RaftCoreFixture one = replicaThatLost(3, ROTTEN);

            one.receive(TWO, vote(3, 4, 2));
            one.settle();

            assertThat(one.lastTo(TWO, VoteResponse.class))
                    .isEqualTo(new VoteResponse(3, false, false, VoteRejection.LOG_BEHIND));
        }

        @Test
        void replicaSaysThatNothingIsLeftOfWhatGoesBeyondTheCandidatesLog() {
            RaftCoreFixture one = replicaThatLost(3, TORN);

            one.receive(TWO, vote(3, 3, 1));
            one.settle();

            assertThat(one.lastTo(TWO, VoteResponse.class))
                    .isEqualTo(new VoteResponse(3, false, false, VoteRejection.LOST_MORE));
        }

        @Test
        void entryThatIsStillThereIsNotGivenUp() {
            RaftCoreFixture one = replicaThatLost(3, TORN);

            one.receive(TWO, givesUp(3, 2, 1));
            one.settle();

            assertThat(one.lastTo(TWO, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);
        }

        @Test
        void entryThatWasDurableIsNotGivenUpWhateverOthersSay() {
            RaftCoreFixture one = replicaThatLost(3, ROTTEN);

            one.receive(TWO, givesUp(3, 3, 1));
            one.settle();

            assertThat(one.lastTo(TWO, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);
        }

        @Test
        void doubtfulEntriesAreGivenUpOnceNobodyHasThem() {
            RaftCoreFixture one = replicaThatLost(3, TORN);

            one.receive(TWO, givesUp(3, 3, 1));
            one.settle();

            assertThat(one.lastTo(TWO, VoteResponse.class).granted()).isTrue();
        }

        /** It may have been repaired meanwhile. */
        @Test
        void nothingIsGivenUpWhileASnapshotIsTakenOver() {
            RaftCoreFixture one = replicaThatLost(3, TORN);
            one.core.needSnapshot(2);
            assertThat(one.core.beginInstall(2, 1)).isEqualTo(RaftCore.SnapshotAction.STATE_ONLY);

            one.receive(TWO, givesUp(3, 3, 1));
            one.settle();

            assertThat(one.lastTo(TWO, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);
        }

        @Test
        void nothingIsCommittedWhileASnapshotIsTakenOver() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1);
            one.receive(TWO, append(2, 3, 1, 1, List.of()));
            one.settle();
            assertThat(one.core.beginInstall(9, 2)).isEqualTo(RaftCore.SnapshotAction.STATE_AND_LOG);

            one.receive(TWO, new Heartbeat(2, 3, 0, 77));
            one.settle();
            assertThat(one.core.commitIndex()).isEqualTo(1);
            one.core.installed(9, 2, Optional.empty());
            one.receive(TWO, new Heartbeat(2, 9, 0, 77));

            assertThat(one.core.commitIndex()).isEqualTo(9);
        }

        @Test
        void voteIsStillGivenOncePerTerm() {
            RaftCoreFixture one = replicaThatLost(3, TORN);
            one.receive(THREE, vote(3, 5, 2));

            one.receive(TWO, givesUp(3, 3, 1));
            one.settle();

            assertThat(one.lastTo(TWO, VoteResponse.class).rejection()).isEqualTo(VoteRejection.ALREADY_VOTED);
        }
    }

    @Nested
    class Campaigning {

        @Test
        void replicaCampaignsWithWhatIsInFrontOfTheLossAndWithoutItsOwnVote() {
            RaftCoreFixture one = replicaThatLost(3, ROTTEN);

            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);

            assertThat(one.lastTo(TWO, VoteRequest.class)).isEqualTo(preVote(3, 3, 1));
            one.receive(TWO, new VoteResponse(3, true, true, VoteRejection.NONE));
            assertThat(one.core.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
        }

        @Test
        void majorityThatNeverHadTheEntriesElectsItAndTheyAreGivenUp() {
            RaftCoreFixture one = replicaThatLost(3, ROTTEN);
            one.core.peerReset(TWO, 12);

            one.elect(TWO, THREE);

            assertThat(one.pending.getFirst().truncateFrom()).hasValue(4);
            one.settle();
            assertThat(one.core.lastIndex()).isEqualTo(4);
            AppendRequest first = one.sentTo(TWO, AppendRequest.class).get(0);
            assertThat(first.prevIndex()).isEqualTo(3);
            one.accept(TWO, 12, 4);
            one.settle();
            assertThat(one.core.commitIndex()).isEqualTo(4);
        }

        @Test
        void allVotersMustAnswerBeforeWhatMayHaveBeenAcknowledgedIsGivenUp() {
            RaftCoreFixture one = replicaThatLost(3, TORN);
            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            one.receive(TWO, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));
            assertThat(one.core.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
            one.receive(THREE, new VoteResponse(3, true, true, VoteRejection.NONE));
            one.settle();
            assertThat(one.core.role()).isEqualTo(RaftRole.CANDIDATE);

            one.receive(TWO, new VoteResponse(3, false, false, VoteRejection.LOST_MORE));
            one.settle();
            assertThat(one.core.role()).isEqualTo(RaftRole.CANDIDATE);
            assertThat(one.lastTo(TWO, VoteRequest.class)).isEqualTo(vote(3, 3, 1));
            one.receive(THREE, new VoteResponse(3, true, false, VoteRejection.NONE));
            one.settle();

            assertThat(one.lastTo(TWO, VoteRequest.class)).isEqualTo(givesUp(3, 3, 1));
            // Its own vote and that of 3 are enough by now.
            assertThat(one.core.role()).isEqualTo(RaftRole.LEADER);
        }

        @Test
        void allLostTheSameAndTheyGoOnTogether() {
            RaftCoreFixture one = replicaThatLost(3, TORN);
            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            one.receive(TWO, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));
            one.receive(THREE, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));
            one.settle();
            one.receive(TWO, new VoteResponse(3, false, false, VoteRejection.LOST_MORE));
            one.receive(THREE, new VoteResponse(3, false, false, VoteRejection.LOST_MORE));
            one.settle();
            assertThat(one.core.role()).isEqualTo(RaftRole.CANDIDATE);
            assertThat(one.lastTo(THREE, VoteRequest.class)).isEqualTo(givesUp(3, 3, 1));

            one.receive(THREE, new VoteResponse(3, true, false, VoteRejection.NONE));

            assertThat(one.core.role()).isEqualTo(RaftRole.LEADER);
        }

        @Test
        void answerOfAnOlderTermIsNoNack() {
            RaftCoreFixture one = replicaThatLost(3, TORN);
            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            one.receive(TWO, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));
            one.receive(THREE, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));
            one.settle();

            one.receive(TWO, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));
            one.receive(THREE, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));
            one.settle();

            assertThat(one.core.role()).isEqualTo(RaftRole.CANDIDATE);
            assertThat(one.sentTo(THREE, VoteRequest.class)).noneMatch(VoteRequest::givesUp);
        }

        @Test
        void singleReplicaContinuesWithoutItsTornTail() {
            RaftCoreFixture one = replicaThatLost(1, TORN);

            one.tickUntil(RaftRole.CANDIDATE, 700);
            one.settle();

            assertThat(one.core.role()).isEqualTo(RaftRole.LEADER);
            assertThat(one.core.commitIndex()).isEqualTo(4);
        }

        @Test
        void singleReplicaWaitsForAnOperatorIfLostEntriesWereDurable() {
            RaftCoreFixture one = replicaThatLost(1, ROTTEN);

            one.tickFor(3_000);

            assertThat(one.core.role()).isNotEqualTo(RaftRole.LEADER);
            assertThat(one.core.lastIndex()).isEqualTo(5);
        }

        @Test
        void replicaThatLostSomethingCommittedDoesNotCampaign() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 2, 2);
            one.core.corrupt(List.of(new LostEntryRange(1, 1, true, false), TORN));

            one.tickFor(3_000);

            assertThat(one.sentTo(TWO, VoteRequest.class)).isEmpty();
        }

        @Test
        void candidateThatFindsDamageStepsBack() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 2, 2);
            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            one.receive(TWO, new VoteResponse(3, true, true, VoteRejection.NONE));
            one.settle();
            assertThat(one.core.role()).isEqualTo(RaftRole.CANDIDATE);

            one.core.corrupt(List.of(ROTTEN));
            one.receive(TWO, new VoteResponse(3, true, false, VoteRejection.NONE));
            one.settle();

            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
        }
    }

    @Nested
    class Leading {

        @Test
        void leaderThatFindsDamageResignsAndCountsItsLogNoFurther() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();
            long before = one.core.commitIndex();
            one.propose(10);
            one.settle();
            long index = one.core.lastIndex();

            one.core.corrupt(List.of(new LostEntryRange(index, index, true, false)));
            one.accept(TWO, 12, index);
            one.settle();

            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            assertThat(one.core.commitIndex()).isEqualTo(before);
        }
    }

    @Nested
    class Following {

        private AppendResponse answerTo(RaftCoreFixture one, AppendRequest request) {
            one.receive(TWO, request);
            one.settle();
            return one.lastTo(TWO, AppendResponse.class);
        }

        /** For the time in which others may commit the entries. */
        private RaftCoreFixture followerWhoWaitedLongEnough(LostEntryRange lost) {
            RaftCoreFixture one = replicaThatLost(3, lost);
            waitLongEnough(one, 3);
            return one;
        }

        private void waitLongEnough(RaftCoreFixture one, long commitIndex) {
            answerTo(one, append(3, 5, 2, commitIndex, List.of()));
            for (int i = 0; i < 130; i++) {
                one.tickFor(10);
                one.receive(TWO, new RaftMessage.Heartbeat(3, commitIndex, 0, 0));
            }
            one.settle();
        }

        @Test
        void entriesThatMayBeCommittedByOthersAreNotReplacedAtOnce() {
            RaftCoreFixture one = replicaThatLost(3, UNKNOWN);

            AppendResponse answer = answerTo(one, append(3, 3, 1, 3, entries(4, 2, 2, 3)));

            assertThat(answer.rejected()).isFalse();
            assertThat(answer.index()).isEqualTo(3);
            assertThat(one.core.lastIndex()).isEqualTo(6);
        }

        @Test
        void majorityThatNeedsThisReplicaGoesOn() {
            RaftCoreFixture one = followerWhoWaitedLongEnough(UNKNOWN);

            AppendResponse behind = answerTo(one, append(3, 6, 3, 3, List.of()));
            AppendResponse replaced = answerTo(one, append(3, 3, 1, 3, entries(4, 2, 2, 3)));

            assertThat(behind.rejected()).isTrue();
            assertThat(behind.hintIndex()).isEqualTo(3);
            assertThat(replaced.rejected()).isFalse();
            assertThat(replaced.index()).isEqualTo(6);
        }

        @Test
        void foundingMembershipIsReplacedByTheSame() {
            RestoredRaftState whole = RaftCoreFixture.restored(3, 2, 0, 1, 1, 2, 2);
            RaftCoreFixture one = new RaftCoreFixture(
                    RaftCoreFixture.config(ONE),
                    new RestoredRaftState(whole.hardState(), whole.configs(), 1, 5, whole.terms(), 0, true));
            one.core.corrupt(List.of(new LostEntryRange(1, 5, false, false)));
            waitLongEnough(one, 0);
            Membership founding = one.core.membership().orElseThrow().membership();
            List<LogEntry> all = new ArrayList<>();
            all.add(LogEntry.of(1, 0, EntryType.CONFIG, founding.encode()));
            all.addAll(entries(2, 1, 1, 3));

            AppendResponse replaced = answerTo(one, append(3, 0, 0, 0, all));

            assertThat(replaced.rejected()).isFalse();
            assertThat(replaced.index()).isEqualTo(4);
            assertThat(one.core.membership().map(IndexedMembership::membership)).contains(founding);
        }

        /** The header of the file after the lost entries says that the last of them was of term 2. */
        @Test
        void aLostEntryThatMustHaveBeenOfALaterTermThanTheLeadersIsReplacedAtOnce() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 1, 2, 2);
            one.core.corrupt(List.of(new LostEntryRange(4, 5, false, false)));

            AppendResponse answer = answerTo(one, append(3, 3, 1, 3, entries(4, 1, 1, 1, 1)));

            assertThat(one.core.lastIndex()).isEqualTo(7);
            assertThat(answer.index()).as("entry 4 may be another one").isEqualTo(3);
        }

        @Test
        void replicaVotesAsIfItHadItsAbandonedEntriesUntilTheLeadersLogReplacesThem() {
            RaftCoreFixture one = followerWhoWaitedLongEnough(UNKNOWN);
            one.receive(TWO, append(3, 3, 1, 3, entries(4, 2)));
            RaftOutput.PersistRequest persist = one.take().persist().orElseThrow();
            assertThat(persist.truncateFrom()).hasValue(4);
            assertThat(persist.hardState()).contains(new HardState(3, Optional.empty(), new LogEnd(2, 5)));
            one.settle();

            one.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
            one.receive(THREE, vote(4, 4, 2));
            one.settle();
            assertThat(one.lastTo(THREE, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);

            one.receive(TWO, append(5, 4, 2, 3, entries(5, 3)));
            one.settle();
            one.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
            one.receive(THREE, vote(9, 5, 3));
            one.settle();
            assertThat(one.lastTo(THREE, VoteResponse.class).granted()).isTrue();
        }

        /**
         * As {@code LogRecovery} restores a log that begins after a snapshot of index 5 and whose only file has lost
         * its header.
         */
        private static RaftCoreFixture replicaThatLostItsOnlyFile() {
            RaftCoreFixture one = new RaftCoreFixture(
                    RaftCoreFixture.config(ONE),
                    new RestoredRaftState(
                            new HardState(3, Optional.empty()),
                            List.of(new IndexedMembership(1, RaftCoreFixture.group(3))),
                            6,
                            8,
                            List.of(new TermStart(8, 2)),
                            5,
                            false));
            one.core.corrupt(List.of(new LostEntryRange(6, 8, false, false)));
            return one;
        }

        @Test
        void aTermThatIsLostInFrontOfTheLogContradictsNobody() {
            RaftCoreFixture one = replicaThatLostItsOnlyFile();

            assertThat(answerTo(one, append(3, 8, 2, 8, List.of())).hintIndex()).isEqualTo(5);
            AppendResponse behind = answerTo(one, append(3, 5, 2, 8, entries(6, 2, 2, 2)));

            assertThat(behind.rejected()).isFalse();
            assertThat(one.core.commitIndex()).isEqualTo(8);
        }

        /**
         * The log must hold the leader's term of the entry before it: if this replica led with a wrong one, replicas
         * that have that entry would stop.
         */
        @Test
        void aTermThatIsLostInFrontOfALogThatIsGivenUpIsTheLeaders() {
            for (int inFront = 0; inFront < 2; inFront++) {
                RaftCoreFixture one = replicaThatLostItsOnlyFile();
                waitLongEnough(one, 5);

                one.receive(
                        TWO, inFront == 0 ? append(3, 5, 2, 5, entries(6, 3)) : append(3, 4, 2, 5, entries(5, 2, 3)));

                RaftOutput.PersistRequest persist = one.take().persist().orElseThrow();
                assertThat(persist.truncateFrom()).hasValue(6);
                assertThat(persist.prevTerm()).isEqualTo(2);
                one.settle();
                assertThatThrownBy(() -> one.receive(TWO, append(3, 5, 1, 5, List.of())))
                        .isInstanceOf(InvariantViolation.class);
            }
        }

        @Test
        void olderLogComesBackInFrontOfALostTerm() {
            RaftCoreFixture one = replicaThatLostItsOnlyFile();

            one.core.prepended(3, List.of(new TermStart(2, 1), new TermStart(4, 2)));

            assertThat(answerTo(one, append(3, 5, 2, 8, entries(6, 2, 2, 2))).rejected())
                    .isFalse();
            assertThat(one.core.commitIndex()).isEqualTo(8);
        }

        @Test
        void aMembershipAmongWhatIsRepairedIsInForceBeforeTheReplicaCanLead() {
            RaftCoreFixture one = replicaThatLost(3, UNKNOWN);
            Membership later = one.core.membership().orElseThrow().membership().withFlush(RaftConfig.FlushMode.ASYNC);
            List<IndexedMembership> onDisk =
                    List.of(new IndexedMembership(1, RaftCoreFixture.group(3)), new IndexedMembership(4, later));
            one.receive(TWO, append(3, 5, 2, 5, entries(6, 3)));
            one.settle();

            one.core.repaired(List.of(new TermStart(1, 0), new TermStart(2, 1), new TermStart(4, 2)), onDisk);

            assertThat(one.core.membership()).contains(new IndexedMembership(4, later));
            assertThat(one.core.isIntact()).isFalse();
        }

        @Test
        void membershipIsNoLongerInEffectWhenARepairReplacesItsEntry() {
            RaftCoreFixture one = replicaThatLost(3, UNKNOWN);
            IndexedMembership founding = one.core.membership().orElseThrow();
            Membership later = founding.membership().withFlush(RaftConfig.FlushMode.ASYNC);
            one.receive(TWO, append(3, 5, 2, 5, entries(6, 3)));
            one.settle();
            List<TermStart> terms = List.of(new TermStart(1, 0), new TermStart(2, 1), new TermStart(4, 2));
            one.core.repaired(terms, List.of(founding, new IndexedMembership(4, later)));

            one.core.repaired(terms, List.of(founding));

            assertThat(one.core.membership()).contains(founding);
        }

        @Test
        void aCandidateThatLearnsOfAnotherMembershipBeginsAnew() {
            RaftCoreFixture one = replicaThatLost(3, TORN);
            IndexedMembership founding = one.core.membership().orElseThrow();
            Membership later = founding.membership().withFlush(RaftConfig.FlushMode.ASYNC);
            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);

            one.core.repaired(
                    List.of(new TermStart(1, 0), new TermStart(2, 1), new TermStart(4, 2)),
                    List.of(founding, new IndexedMembership(4, later)));

            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
        }

        @Test
        void aMembershipThatTheDiskIsStillToDropIsNotTakenOver() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 2, 2);
            one.receive(TWO, append(3, 3, 1, 3, entries(4, 3)));
            Membership dropped = RaftCoreFixture.group(3).withFlush(RaftConfig.FlushMode.ASYNC);

            one.core.repaired(
                    List.of(new TermStart(1, 0)),
                    List.of(one.core.membership().orElseThrow(), new IndexedMembership(5, dropped)));

            assertThat(one.core.membership().map(IndexedMembership::index)).contains(1L);
        }

        /** The entries after it may have been acknowledged, whatever the term of the lost entry was. */
        @Test
        void snapshotOfALostEntryKeepsTheEntriesAfterIt() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 1, 1, 1, 2);
            one.core.corrupt(List.of(new LostEntryRange(4, 7, false, false)));

            assertThat(one.core.beginInstall(5, 2)).isEqualTo(RaftCore.SnapshotAction.NOT_YET);
            RaftOutput.PersistRequest persist = one.take().persist().orElseThrow();
            assertThat(persist.hardState()).contains(new HardState(2, Optional.empty(), new LogEnd(2, 7)));
            assertThat(one.core.beginInstall(5, 2)).isEqualTo(RaftCore.SnapshotAction.NOT_YET);
            one.settle();
            assertThat(one.core.beginInstall(5, 2)).isEqualTo(RaftCore.SnapshotAction.STATE_AND_LOG);
            one.core.installed(5, 2, Optional.empty());

            one.receive(TWO, vote(3, 5, 2));
            one.settle();
            assertThat(one.lastTo(TWO, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);
        }

        @Test
        @Tag("R26")
        void aSnapshotBehindWhichTheStateHasGoneOnMeanwhileIsOfNoUse() {
            RaftCoreFixture one = followerThatCommittedAllOfFive();
            one.core.corrupt(List.of(new LostEntryRange(4, 4, true, false)));
            one.core.needSnapshot(4);

            one.core.applied(5); // repaired, which is told in a moment

            assertThat(one.core.beginInstall(4, 2)).isEqualTo(RaftCore.SnapshotAction.NO);
        }

        @Test
        void aSnapshotIsNoLongerNeededOnceTheEntryThatStoppedTheStateIsRepaired() {
            RaftCoreFixture one = followerThatCommittedAllOfFive();
            one.core.corrupt(List.of(new LostEntryRange(4, 4, true, false)));
            one.core.needSnapshot(4);

            one.core.corrupt(List.of());

            one.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
            assertThat(one.core.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
        }

        @Test
        void aLostStateStillNeedsASnapshotOnceADamagedEntryIsRepaired() {
            RaftCoreFixture one = followerThatCommittedAllOfFive();
            one.core.corrupt(List.of(new LostEntryRange(4, 4, true, false)));
            one.core.needSnapshot(2);
            one.core.needSnapshot(4);

            one.core.corrupt(List.of());

            one.tickFor(5_000);
            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
        }

        /** The log on disk is empty already, and the core hears of that while something else becomes durable. */
        @Test
        void entriesAbandonedForASnapshotAreRememberedDuringItsInstallation() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 1, 1, 1, 2);
            one.core.corrupt(List.of(new LostEntryRange(4, 6, false, false)));
            assertThat(one.core.beginInstall(5, 2)).isEqualTo(RaftCore.SnapshotAction.NOT_YET);
            one.settle();
            assertThat(one.core.beginInstall(5, 2)).isEqualTo(RaftCore.SnapshotAction.STATE_AND_LOG);

            one.core.corrupt(List.of());
            one.receive(THREE, vote(3, 3, 1));
            one.settle();
            one.core.installed(5, 2, Optional.empty());
            one.receive(TWO, vote(4, 5, 2));
            one.settle();

            assertThat(one.lastTo(TWO, VoteResponse.class).granted()).isFalse();
        }

        /** It was not lost yet when this process started, in an earlier term than that of the lost entries. */
        @Test
        void logEndIsNoLowerThanTheKnownEntriesBeforeTheLostOnes() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 2, 2);
            one.receive(TWO, append(3, 5, 2, 5, entries(6, 3, 3, 3)));
            one.settle();
            one.receive(TWO, append(3, 8, 3, 8, List.of()));
            one.settle();
            one.core.corrupt(List.of(new LostEntryRange(7, 8, false, false)));
            one.tickFor(5_000);

            one.receive(THREE, vote(9, 6, 3));
            one.settle();

            assertThat(one.lastTo(THREE, VoteResponse.class).granted()).isFalse();
        }

        /** What is taken for the lost term happens to be right. */
        @Test
        void aSnapshotThatEndsAmongLostEntriesIsFetchedAndTakenOver() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 2, 2, 2, 2);
            one.core.corrupt(List.of(new LostEntryRange(5, 7, false, false)));

            one.receive(TWO, new RaftMessage.SnapshotOffer(3, 6, 2));

            assertThat(one.take().fetchSnapshot()).contains(TWO);
            one.settle();
            assertThat(one.core.beginInstall(7, 2)).isEqualTo(RaftCore.SnapshotAction.STATE_AND_LOG);
        }

        private static RaftCoreFixture followerThatCommittedAllOfFive() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 2, 2);
            one.receive(TWO, append(3, 5, 2, 5, List.of()));
            one.settle();
            return one;
        }

        /** The first of two lost files is back; what was taken for the terms of the second is too low. */
        @Test
        void theTermOfALostEntryIsNoLowerThanThatOfWhatIsCommittedInFrontOfIt() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 3, 0, 1, 1, 1, 1, 1, 1);
            one.core.corrupt(List.of(new LostEntryRange(4, 7, false, false)));
            answerTo(one, append(3, 3, 1, 5, entries(4, 3, 3)));
            List<IndexedMembership> memberships = List.of(one.core.membership().orElseThrow());

            one.core.repaired(List.of(new TermStart(1, 0), new TermStart(2, 1), new TermStart(4, 3)), memberships);

            assertThat(one.core.lastIndex()).isEqualTo(7);
            assertThat(one.core.commitIndex()).isEqualTo(5);
        }

        /** An entry of term 1 that follows the lost ones is whole. */
        @Test
        void aLostEntryThatMustHaveBeenOfAnEarlierTermThanTheLeadersIsReplacedAtOnce() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 3, 0, 1, 1, 1, 1, 1, 1);
            one.core.corrupt(List.of(new LostEntryRange(4, 6, false, false)));
            answerTo(one, append(3, 3, 1, 5, entries(4, 3, 3)));

            assertThat(one.core.lastIndex()).isEqualTo(5);
        }

        @Test
        void abandonedEntriesAreRememberedAcrossRestarts() {
            RestoredRaftState whole = RaftCoreFixture.restored(3, 3, 0, 1, 1, 2);
            RaftCoreFixture one = new RaftCoreFixture(
                    RaftCoreFixture.config(ONE),
                    new RestoredRaftState(
                            new HardState(3, Optional.empty(), new LogEnd(2, 5)),
                            whole.configs(),
                            1,
                            4,
                            whole.terms(),
                            1,
                            true));

            one.receive(TWO, vote(4, 4, 2));
            one.settle();

            assertThat(one.lastTo(TWO, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);
        }
    }
}
