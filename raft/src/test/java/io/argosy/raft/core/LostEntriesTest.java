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
    private static final LostEntryRange TORN_RANGE = new LostEntryRange(4, 5, true, true);
    /** The lost entries were durable once. */
    private static final LostEntryRange CORRUPT_RANGE = new LostEntryRange(4, 5, true, false);
    /** The lost entries were durable once, and their terms are unknown. */
    private static final LostEntryRange RANGE_WITH_UNKNOWN_TERMS = new LostEntryRange(4, 5, false, false);

    private static RaftCoreFixture replicaWithLostEntries(int voters, LostEntryRange lost) {
        RaftCoreFixture node = RaftCoreFixture.of(ONE, voters, 2, 0, 1, 1, 2, 2);
        node.core.onCorruption(List.of(lost));
        return node;
    }

    private static VoteRequest voteRequestDiscardingLostEntries(long term, long lastIndex, long lastTerm) {
        return new VoteRequest(term, lastIndex, lastTerm, false, false, false, false, true);
    }

    @Nested
    class Voting {

        @Test
        void replicaVotesAsIfItStillHadItsLostEntries() {
            RaftCoreFixture node = replicaWithLostEntries(3, CORRUPT_RANGE);

            node.receiveAndRun(TWO, vote(3, 4, 2));

            assertThat(node.lastSentTo(TWO, VoteResponse.class))
                    .isEqualTo(new VoteResponse(3, false, false, VoteRejection.LOG_BEHIND));
        }

        @Test
        void voteRejectionReportsThatTheVoterIsAheadOnlyByLostEntries() {
            RaftCoreFixture node = replicaWithLostEntries(3, TORN_RANGE);

            node.receiveAndRun(TWO, vote(3, 3, 1));

            assertThat(node.lastSentTo(TWO, VoteResponse.class))
                    .isEqualTo(new VoteResponse(3, false, false, VoteRejection.LOST_MORE));
        }

        @Test
        void voterRejectsACandidateThatWouldDiscardAReadableEntry() {
            RaftCoreFixture node = replicaWithLostEntries(3, TORN_RANGE);

            node.receiveAndRun(TWO, voteRequestDiscardingLostEntries(3, 2, 1));

            assertThat(node.lastSentTo(TWO, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);
        }

        @Test
        void voterRejectsACandidateThatWouldDiscardACorruptFsyncedEntry() {
            RaftCoreFixture node = replicaWithLostEntries(3, CORRUPT_RANGE);

            node.receiveAndRun(TWO, voteRequestDiscardingLostEntries(3, 3, 1));

            assertThat(node.lastSentTo(TWO, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);
        }

        @Test
        void tornEntriesAreAbandonedIfNoReplicaHasThem() {
            RaftCoreFixture node = replicaWithLostEntries(3, TORN_RANGE);

            node.receiveAndRun(TWO, voteRequestDiscardingLostEntries(3, 3, 1));

            assertThat(node.lastSentTo(TWO, VoteResponse.class).granted()).isTrue();
        }

        /** The entry may have been repaired in the meantime. */
        @Test
        void noEntryIsAbandonedDuringSnapshotInstall() {
            RaftCoreFixture node = replicaWithLostEntries(3, TORN_RANGE);
            node.core.requestSnapshot(2);
            assertThat(node.core.beginSnapshotInstall(2, 1)).isEqualTo(RaftCore.SnapshotAction.STATE_ONLY);

            node.receiveAndRun(TWO, voteRequestDiscardingLostEntries(3, 3, 1));

            assertThat(node.lastSentTo(TWO, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);
        }

        @Test
        void nothingIsCommittedDuringSnapshotInstall() {
            RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1);
            node.receiveAndRun(TWO, append(2, 3, 1, 1, List.of()));
            assertThat(node.core.beginSnapshotInstall(9, 2)).isEqualTo(RaftCore.SnapshotAction.STATE_AND_LOG);

            node.receiveAndRun(TWO, new Heartbeat(2, 3, 0, 77));
            assertThat(node.core.commitIndex()).isEqualTo(1);
            node.core.onSnapshotInstalled(9, 2, Optional.empty());
            node.receive(TWO, new Heartbeat(2, 9, 0, 77));

            assertThat(node.core.commitIndex()).isEqualTo(9);
        }

        @Test
        void replicaWithLostEntriesVotesOncePerTerm() {
            RaftCoreFixture node = replicaWithLostEntries(3, TORN_RANGE);
            node.receive(THREE, vote(3, 5, 2));

            node.receiveAndRun(TWO, voteRequestDiscardingLostEntries(3, 3, 1));

            assertThat(node.lastSentTo(TWO, VoteResponse.class).rejection()).isEqualTo(VoteRejection.ALREADY_VOTED);
        }
    }

    @Nested
    class Campaigning {

        @Test
        void replicaWithLostEntriesCampaignsOnTheIntactLogPrefixWithoutASelfVote() {
            RaftCoreFixture node = replicaWithLostEntries(3, CORRUPT_RANGE);

            node.tickUntil(RaftRole.PRE_CANDIDATE, 700);

            assertThat(node.lastSentTo(TWO, VoteRequest.class)).isEqualTo(preVote(3, 3, 1));
            node.receive(TWO, new VoteResponse(3, true, true, VoteRejection.NONE));
            assertThat(node.core.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
        }

        @Test
        void lostEntriesAreAbandonedIfAMajorityNeverHadThem() {
            RaftCoreFixture node = replicaWithLostEntries(3, CORRUPT_RANGE);
            node.core.onPeerStreamOpened(TWO, 12);

            node.elect(TWO, THREE);

            assertThat(node.pendingWrites.getFirst().truncateFrom()).hasValue(4);
            node.runUntilIdle();
            assertThat(node.core.lastIndex()).isEqualTo(4);
            AppendRequest first = node.sentTo(TWO, AppendRequest.class).get(0);
            assertThat(first.prevIndex()).isEqualTo(3);
            node.ackAppend(TWO, 12, 4);
            node.runUntilIdle();
            assertThat(node.core.commitIndex()).isEqualTo(4);
        }

        @Test
        void allVotersMustRespondBeforePossiblyAckedEntriesAreAbandoned() {
            RaftCoreFixture node = replicaWithLostEntries(3, TORN_RANGE);
            node.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            node.receive(TWO, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));
            assertThat(node.core.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
            node.receiveAndRun(THREE, new VoteResponse(3, true, true, VoteRejection.NONE));
            assertThat(node.core.role()).isEqualTo(RaftRole.CANDIDATE);

            node.receiveAndRun(TWO, new VoteResponse(3, false, false, VoteRejection.LOST_MORE));
            assertThat(node.core.role()).isEqualTo(RaftRole.CANDIDATE);
            assertThat(node.lastSentTo(TWO, VoteRequest.class)).isEqualTo(vote(3, 3, 1));
            node.receiveAndRun(THREE, new VoteResponse(3, true, false, VoteRejection.NONE));

            assertThat(node.lastSentTo(TWO, VoteRequest.class)).isEqualTo(voteRequestDiscardingLostEntries(3, 3, 1));
            // Its own vote and that of 3 are enough by now.
            assertThat(node.core.role()).isEqualTo(RaftRole.LEADER);
        }

        @Test
        void groupContinuesIfAllReplicasLostTheSameEntries() {
            RaftCoreFixture node = replicaWithLostEntries(3, TORN_RANGE);
            node.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            node.receive(TWO, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));
            node.receiveAndRun(THREE, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));
            node.receive(TWO, new VoteResponse(3, false, false, VoteRejection.LOST_MORE));
            node.receiveAndRun(THREE, new VoteResponse(3, false, false, VoteRejection.LOST_MORE));
            assertThat(node.core.role()).isEqualTo(RaftRole.CANDIDATE);
            assertThat(node.lastSentTo(THREE, VoteRequest.class)).isEqualTo(voteRequestDiscardingLostEntries(3, 3, 1));

            node.receive(THREE, new VoteResponse(3, true, false, VoteRejection.NONE));

            assertThat(node.core.role()).isEqualTo(RaftRole.LEADER);
        }

        @Test
        void responseFromAnOlderTermDoesNotCountTowardsDiscardingLostEntries() {
            RaftCoreFixture node = replicaWithLostEntries(3, TORN_RANGE);
            node.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            node.receive(TWO, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));
            node.receiveAndRun(THREE, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));

            node.receive(TWO, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));
            node.receiveAndRun(THREE, new VoteResponse(2, false, true, VoteRejection.LOST_MORE));

            assertThat(node.core.role()).isEqualTo(RaftRole.CANDIDATE);
            assertThat(node.sentTo(THREE, VoteRequest.class)).noneMatch(VoteRequest::discardsLostEntries);
        }

        @Test
        void singleReplicaContinuesWithoutItsTornTail() {
            RaftCoreFixture node = replicaWithLostEntries(1, TORN_RANGE);

            node.tickUntil(RaftRole.CANDIDATE, 700);
            node.runUntilIdle();

            assertThat(node.core.role()).isEqualTo(RaftRole.LEADER);
            assertThat(node.core.commitIndex()).isEqualTo(4);
        }

        @Test
        void singleReplicaWaitsForAnOperatorIfLostEntriesWereDurable() {
            RaftCoreFixture node = replicaWithLostEntries(1, CORRUPT_RANGE);

            node.tickFor(3_000);

            assertThat(node.core.role()).isNotEqualTo(RaftRole.LEADER);
            assertThat(node.core.lastIndex()).isEqualTo(5);
        }

        @Test
        void replicaThatLostCommittedEntriesDoesNotCampaign() {
            RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 2, 2);
            node.core.onCorruption(List.of(new LostEntryRange(1, 1, true, false), TORN_RANGE));

            node.tickFor(3_000);

            assertThat(node.sentTo(TWO, VoteRequest.class)).isEmpty();
        }

        @Test
        void candidateThatDetectsCorruptionStepsDown() {
            RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 2, 2);
            node.winPreVote(TWO);

            node.core.onCorruption(List.of(CORRUPT_RANGE));
            node.receiveAndRun(TWO, new VoteResponse(3, true, false, VoteRejection.NONE));

            assertThat(node.core.role()).isEqualTo(RaftRole.FOLLOWER);
        }
    }

    @Nested
    class Leading {

        @Test
        void leaderWithCorruptionResignsAndStopsCountingItsOwnLog() {
            RaftCoreFixture node = RaftCoreFixture.establishedLeader();
            long before = node.core.commitIndex();
            node.propose(10);
            node.runUntilIdle();
            long index = node.core.lastIndex();

            node.core.onCorruption(List.of(new LostEntryRange(index, index, true, false)));
            node.ackAppend(TWO, 12, index);
            node.runUntilIdle();

            assertThat(node.core.role()).isEqualTo(RaftRole.FOLLOWER);
            assertThat(node.core.commitIndex()).isEqualTo(before);
        }
    }

    @Nested
    class Following {

        private AppendResponse responseTo(RaftCoreFixture node, AppendRequest request) {
            node.receiveAndRun(TWO, request);
            return node.lastSentTo(TWO, AppendResponse.class);
        }

        /** Waits for the time in which other replicas may still commit the lost entries. */
        private RaftCoreFixture followerPastOverwriteDelay(LostEntryRange lost) {
            RaftCoreFixture node = replicaWithLostEntries(3, lost);
            advancePastOverwriteDelay(node, 3);
            return node;
        }

        private void advancePastOverwriteDelay(RaftCoreFixture node, long commitIndex) {
            responseTo(node, append(3, 5, 2, commitIndex, List.of()));
            for (int i = 0; i < 130; i++) {
                node.tickFor(10);
                node.receive(TWO, new RaftMessage.Heartbeat(3, commitIndex, 0, 0));
            }
            node.runUntilIdle();
        }

        @Test
        void possiblyCommittedLostEntriesAreNotReplacedImmediately() {
            RaftCoreFixture node = replicaWithLostEntries(3, RANGE_WITH_UNKNOWN_TERMS);

            AppendResponse response = responseTo(node, append(3, 3, 1, 3, entries(4, 2, 2, 3)));

            assertThat(response.rejected()).isFalse();
            assertThat(response.index()).isEqualTo(3);
            assertThat(node.core.lastIndex()).isEqualTo(6);
        }

        @Test
        void leaderMayOverwriteLostFollowerEntriesAfterADelay() {
            RaftCoreFixture node = followerPastOverwriteDelay(RANGE_WITH_UNKNOWN_TERMS);

            AppendResponse behind = responseTo(node, append(3, 6, 3, 3, List.of()));
            AppendResponse replaced = responseTo(node, append(3, 3, 1, 3, entries(4, 2, 2, 3)));

            assertThat(behind.rejected()).isTrue();
            assertThat(behind.hintIndex()).isEqualTo(3);
            assertThat(replaced.rejected()).isFalse();
            assertThat(replaced.index()).isEqualTo(6);
        }

        @Test
        void lostInitialMembershipIsReplacedByTheSameEntry() {
            RestoredRaftState whole = RaftCoreFixture.restoredState(3, 2, 0, 1, 1, 2, 2);
            RaftCoreFixture node = new RaftCoreFixture(
                    RaftCoreFixture.config(ONE),
                    new RestoredRaftState(whole.hardState(), whole.memberships(), 1, 5, whole.terms(), 0, true));
            node.core.onCorruption(List.of(new LostEntryRange(1, 5, false, false)));
            advancePastOverwriteDelay(node, 0);
            Membership founding = node.core.membership().orElseThrow().membership();
            List<LogEntry> all = new ArrayList<>();
            all.add(LogEntry.of(1, 0, EntryType.CONFIG, founding.encode()));
            all.addAll(entries(2, 1, 1, 3));

            AppendResponse replaced = responseTo(node, append(3, 0, 0, 0, all));

            assertThat(replaced.rejected()).isFalse();
            assertThat(replaced.index()).isEqualTo(4);
            assertThat(node.core.membership().map(IndexedMembership::membership))
                    .contains(founding);
        }

        /** The header of the file after the lost entries says that the last of them was of term 2. */
        @Test
        void lostEntryIsReplacedImmediatelyIfTheLeadersEntryHasALowerTerm() {
            RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 1, 2, 2);
            node.core.onCorruption(List.of(new LostEntryRange(4, 5, false, false)));

            AppendResponse response = responseTo(node, append(3, 3, 1, 3, entries(4, 1, 1, 1, 1)));

            assertThat(node.core.lastIndex()).isEqualTo(7);
            assertThat(response.index()).as("entry 4 may be another one").isEqualTo(3);
        }

        @Test
        void discardedEntriesCountInVoteDecisionsUntilReplacedByTheLeader() {
            RaftCoreFixture node = followerPastOverwriteDelay(RANGE_WITH_UNKNOWN_TERMS);
            node.receive(TWO, append(3, 3, 1, 3, entries(4, 2)));
            RaftOutput.PersistRequest persist = node.takeEffects().persist().orElseThrow();
            assertThat(persist.truncateFrom()).hasValue(4);
            assertThat(persist.hardState()).contains(new HardState(3, Optional.empty(), new LogEnd(2, 5)));
            node.runUntilIdle();

            node.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
            node.receiveAndRun(THREE, vote(4, 4, 2));
            assertThat(node.lastSentTo(THREE, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);

            node.receiveAndRun(TWO, append(5, 4, 2, 3, entries(5, 3)));
            node.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
            node.receiveAndRun(THREE, vote(9, 5, 3));
            assertThat(node.lastSentTo(THREE, VoteResponse.class).granted()).isTrue();
        }

        /** The recovered state of a log that begins after a snapshot at 5 and whose only file lost its header. */
        private static RaftCoreFixture replicaThatLostItsOnlyFile() {
            RaftCoreFixture node = new RaftCoreFixture(
                    RaftCoreFixture.config(ONE),
                    new RestoredRaftState(
                            new HardState(3, Optional.empty()),
                            List.of(new IndexedMembership(1, RaftCoreFixture.membershipOf(3))),
                            6,
                            8,
                            List.of(new TermStart(8, 2)),
                            5,
                            false));
            node.core.onCorruption(List.of(new LostEntryRange(6, 8, false, false)));
            return node;
        }

        @Test
        void lostPrevLogTermCausesNoAppendConflict() {
            RaftCoreFixture node = replicaThatLostItsOnlyFile();

            assertThat(responseTo(node, append(3, 8, 2, 8, List.of())).hintIndex())
                    .isEqualTo(5);
            AppendResponse behind = responseTo(node, append(3, 5, 2, 8, entries(6, 2, 2, 2)));

            assertThat(behind.rejected()).isFalse();
            assertThat(node.core.commitIndex()).isEqualTo(8);
        }

        /** If this replica led with a wrong preceding term, the replicas that have that entry would stop. */
        @Test
        void lostPrevLogTermIsTakenFromTheLeaderWhenTheLogIsDiscarded() {
            for (int inFront = 0; inFront < 2; inFront++) {
                RaftCoreFixture node = replicaThatLostItsOnlyFile();
                advancePastOverwriteDelay(node, 5);

                node.receive(
                        TWO, inFront == 0 ? append(3, 5, 2, 5, entries(6, 3)) : append(3, 4, 2, 5, entries(5, 2, 3)));

                RaftOutput.PersistRequest persist = node.takeEffects().persist().orElseThrow();
                assertThat(persist.truncateFrom()).hasValue(6);
                assertThat(persist.prevTerm()).isEqualTo(2);
                node.runUntilIdle();
                assertThatThrownBy(() -> node.receive(TWO, append(3, 5, 1, 5, List.of())))
                        .isInstanceOf(InvariantViolation.class);
            }
        }

        @Test
        void olderEntriesCanBeBackfilledEvenIfThePrevLogTermWasLost() {
            RaftCoreFixture node = replicaThatLostItsOnlyFile();

            node.core.onEntriesPrepended(3, List.of(new TermStart(2, 1), new TermStart(4, 2)));

            assertThat(responseTo(node, append(3, 5, 2, 8, entries(6, 2, 2, 2))).rejected())
                    .isFalse();
            assertThat(node.core.commitIndex()).isEqualTo(8);
        }

        @Test
        void repairedMembershipTakesEffectBeforeTheReplicaCanLead() {
            RaftCoreFixture node = replicaWithLostEntries(3, RANGE_WITH_UNKNOWN_TERMS);
            Membership later =
                    node.core.membership().orElseThrow().membership().withFlushMode(RaftConfig.FlushMode.ASYNC);
            List<IndexedMembership> onDisk =
                    List.of(new IndexedMembership(1, RaftCoreFixture.membershipOf(3)), new IndexedMembership(4, later));
            node.receiveAndRun(TWO, append(3, 5, 2, 5, entries(6, 3)));

            node.core.onLogRepaired(List.of(new TermStart(1, 0), new TermStart(2, 1), new TermStart(4, 2)), onDisk);

            assertThat(node.core.membership()).contains(new IndexedMembership(4, later));
            assertThat(node.core.isLogIntact()).isFalse();
        }

        @Test
        void membershipIsRevertedWhenLogRepairReplacesTheMembershipEntry() {
            RaftCoreFixture node = replicaWithLostEntries(3, RANGE_WITH_UNKNOWN_TERMS);
            IndexedMembership founding = node.core.membership().orElseThrow();
            Membership later = founding.membership().withFlushMode(RaftConfig.FlushMode.ASYNC);
            node.receiveAndRun(TWO, append(3, 5, 2, 5, entries(6, 3)));
            List<TermStart> terms = List.of(new TermStart(1, 0), new TermStart(2, 1), new TermStart(4, 2));
            node.core.onLogRepaired(terms, List.of(founding, new IndexedMembership(4, later)));

            node.core.onLogRepaired(terms, List.of(founding));

            assertThat(node.core.membership()).contains(founding);
        }

        @Test
        void candidateRestartsItsElectionOnAMembershipChange() {
            RaftCoreFixture node = replicaWithLostEntries(3, TORN_RANGE);
            IndexedMembership founding = node.core.membership().orElseThrow();
            Membership later = founding.membership().withFlushMode(RaftConfig.FlushMode.ASYNC);
            node.tickUntil(RaftRole.PRE_CANDIDATE, 700);

            node.core.onLogRepaired(
                    List.of(new TermStart(1, 0), new TermStart(2, 1), new TermStart(4, 2)),
                    List.of(founding, new IndexedMembership(4, later)));

            assertThat(node.core.role()).isEqualTo(RaftRole.FOLLOWER);
        }

        @Test
        void membershipFromAnEntryBeingTruncatedIsIgnored() {
            RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 2, 2);
            node.receive(TWO, append(3, 3, 1, 3, entries(4, 3)));
            Membership dropped = RaftCoreFixture.membershipOf(3).withFlushMode(RaftConfig.FlushMode.ASYNC);

            node.core.onLogRepaired(
                    List.of(new TermStart(1, 0)),
                    List.of(node.core.membership().orElseThrow(), new IndexedMembership(5, dropped)));

            assertThat(node.core.membership().map(IndexedMembership::index)).contains(1L);
        }

        /** The entries after it may have been acknowledged, whatever the term of the lost entry was. */
        @Test
        void snapshotEndingAtALostEntryKeepsLaterEntries() {
            RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 1, 1, 1, 2);
            node.core.onCorruption(List.of(new LostEntryRange(4, 7, false, false)));

            assertThat(node.core.beginSnapshotInstall(5, 2)).isEqualTo(RaftCore.SnapshotAction.NOT_YET);
            RaftOutput.PersistRequest persist = node.takeEffects().persist().orElseThrow();
            assertThat(persist.hardState()).contains(new HardState(2, Optional.empty(), new LogEnd(2, 7)));
            assertThat(node.core.beginSnapshotInstall(5, 2)).isEqualTo(RaftCore.SnapshotAction.NOT_YET);
            node.runUntilIdle();
            assertThat(node.core.beginSnapshotInstall(5, 2)).isEqualTo(RaftCore.SnapshotAction.STATE_AND_LOG);
            node.core.onSnapshotInstalled(5, 2, Optional.empty());

            node.receiveAndRun(TWO, vote(3, 5, 2));
            assertThat(node.lastSentTo(TWO, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);
        }

        @Test
        @Tag("R26")
        void snapshotOlderThanTheAppliedStateIsDiscarded() {
            RaftCoreFixture node = followerWithFiveCommittedEntries();
            node.core.onCorruption(List.of(new LostEntryRange(4, 4, true, false)));
            node.core.requestSnapshot(4);

            node.core.onApplied(5); // repaired, which is told in a moment

            assertThat(node.core.beginSnapshotInstall(4, 2)).isEqualTo(RaftCore.SnapshotAction.NO);
        }

        @Test
        void repairingTheCorruptEntryCancelsTheSnapshotRequest() {
            RaftCoreFixture node = followerWithFiveCommittedEntries();
            node.core.onCorruption(List.of(new LostEntryRange(4, 4, true, false)));
            node.core.requestSnapshot(4);

            node.core.onCorruption(List.of());

            node.tickUntil(RaftRole.PRE_CANDIDATE, 1_000);
            assertThat(node.core.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
        }

        @Test
        void lostStateMachineStillNeedsASnapshotAfterLogRepair() {
            RaftCoreFixture node = followerWithFiveCommittedEntries();
            node.core.onCorruption(List.of(new LostEntryRange(4, 4, true, false)));
            node.core.requestSnapshot(2);
            node.core.requestSnapshot(4);

            node.core.onCorruption(List.of());

            node.tickFor(5_000);
            assertThat(node.core.role()).isEqualTo(RaftRole.FOLLOWER);
        }

        /** The log on disk is empty already, and the core hears of that while something else becomes durable. */
        @Test
        void endOfTheDiscardedLogIsRememberedDuringSnapshotInstall() {
            RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 1, 1, 1, 2);
            node.core.onCorruption(List.of(new LostEntryRange(4, 6, false, false)));
            assertThat(node.core.beginSnapshotInstall(5, 2)).isEqualTo(RaftCore.SnapshotAction.NOT_YET);
            node.runUntilIdle();
            assertThat(node.core.beginSnapshotInstall(5, 2)).isEqualTo(RaftCore.SnapshotAction.STATE_AND_LOG);

            node.core.onCorruption(List.of());
            node.receiveAndRun(THREE, vote(3, 3, 1));
            node.core.onSnapshotInstalled(5, 2, Optional.empty());
            node.receiveAndRun(TWO, vote(4, 5, 2));

            assertThat(node.lastSentTo(TWO, VoteResponse.class).granted()).isFalse();
        }

        /** The process started before the loss, in an earlier term than that of the lost entries. */
        @Test
        void logEndIsAtLeastTheLastKnownEntryBeforeTheLostRange() {
            RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 2, 2);
            node.receiveAndRun(TWO, append(3, 5, 2, 5, entries(6, 3, 3, 3)));
            node.receiveAndRun(TWO, append(3, 8, 3, 8, List.of()));
            node.core.onCorruption(List.of(new LostEntryRange(7, 8, false, false)));
            node.tickFor(5_000);

            node.receiveAndRun(THREE, vote(9, 6, 3));

            assertThat(node.lastSentTo(THREE, VoteResponse.class).granted()).isFalse();
        }

        /** The guess for the lost term happens to be correct. */
        @Test
        void snapshotWhoseLastIndexIsInALostRangeIsFetchedAndInstalled() {
            RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 2, 2, 2, 2);
            node.core.onCorruption(List.of(new LostEntryRange(5, 7, false, false)));

            node.receive(TWO, new RaftMessage.SnapshotOffer(3, 6, 2));

            assertThat(node.takeEffects().snapshotSource()).contains(TWO);
            node.runUntilIdle();
            assertThat(node.core.beginSnapshotInstall(7, 2)).isEqualTo(RaftCore.SnapshotAction.STATE_AND_LOG);
        }

        private static RaftCoreFixture followerWithFiveCommittedEntries() {
            RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 2, 0, 1, 1, 2, 2);
            node.receiveAndRun(TWO, append(3, 5, 2, 5, List.of()));
            return node;
        }

        /** The first of two lost files is back; what was taken for the terms of the second is too low. */
        @Test
        void lostEntryTermIsAtLeastThePrecedingCommittedTerm() {
            RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 3, 0, 1, 1, 1, 1, 1, 1);
            node.core.onCorruption(List.of(new LostEntryRange(4, 7, false, false)));
            responseTo(node, append(3, 3, 1, 5, entries(4, 3, 3)));
            List<IndexedMembership> memberships = List.of(node.core.membership().orElseThrow());

            node.core.onLogRepaired(
                    List.of(new TermStart(1, 0), new TermStart(2, 1), new TermStart(4, 3)), memberships);

            assertThat(node.core.lastIndex()).isEqualTo(7);
            assertThat(node.core.commitIndex()).isEqualTo(5);
        }

        /** An entry of term 1 that follows the lost ones is whole. */
        @Test
        void lostEntryIsReplacedImmediatelyIfTheLeadersEntryHasAHigherTerm() {
            RaftCoreFixture node = RaftCoreFixture.of(ONE, 3, 3, 0, 1, 1, 1, 1, 1, 1);
            node.core.onCorruption(List.of(new LostEntryRange(4, 6, false, false)));
            responseTo(node, append(3, 3, 1, 5, entries(4, 3, 3)));

            assertThat(node.core.lastIndex()).isEqualTo(5);
        }

        @Test
        void discardedEntriesStillCountInVoteDecisionsAfterARestart() {
            RestoredRaftState whole = RaftCoreFixture.restoredState(3, 3, 0, 1, 1, 2);
            RaftCoreFixture node = new RaftCoreFixture(
                    RaftCoreFixture.config(ONE),
                    new RestoredRaftState(
                            new HardState(3, Optional.empty(), new LogEnd(2, 5)),
                            whole.memberships(),
                            1,
                            4,
                            whole.terms(),
                            1,
                            true));

            node.receiveAndRun(TWO, vote(4, 4, 2));

            assertThat(node.lastSentTo(TWO, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);
        }
    }
}
