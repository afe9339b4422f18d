package io.argosy.raft.core;

import static io.argosy.raft.core.RaftCoreFixture.MILLI;
import static io.argosy.raft.core.RaftCoreFixture.ONE;
import static io.argosy.raft.core.RaftCoreFixture.THREE;
import static io.argosy.raft.core.RaftCoreFixture.TWO;
import static io.argosy.raft.core.RaftCoreFixture.append;
import static io.argosy.raft.core.RaftCoreFixture.config;
import static io.argosy.raft.core.RaftCoreFixture.entries;
import static io.argosy.raft.core.RaftCoreFixture.entry;
import static io.argosy.raft.core.RaftCoreFixture.group;
import static io.argosy.raft.core.RaftCoreFixture.preVote;
import static io.argosy.raft.core.RaftCoreFixture.restored;
import static io.argosy.raft.core.RaftCoreFixture.vote;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.argosy.raft.EntryType;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftCore.ProposalDecision;
import io.argosy.raft.core.RaftMessage.AppendRequest;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.core.RaftMessage.Heartbeat;
import io.argosy.raft.core.RaftMessage.HeartbeatResponse;
import io.argosy.raft.core.RaftMessage.LeaderResigned;
import io.argosy.raft.core.RaftMessage.SnapshotOffer;
import io.argosy.raft.core.RaftMessage.TimeoutNow;
import io.argosy.raft.core.RaftMessage.VoteRejection;
import io.argosy.raft.core.RaftMessage.VoteRequest;
import io.argosy.raft.core.RaftMessage.VoteResponse;
import io.argosy.raft.core.RaftOutput.PersistRequest;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.core.RestoredRaftState.TermStart;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One test per rule of the Raft paper and of docs/internals/raft-rules.md that the core answers for. */
class RaftPaperTest {

    @Nested
    class Elections {

        @Test
        void silenceOfAnElectionTimeoutStartsAPreVoteThatChangesNoTerm() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);

            one.tickFor(290);
            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            one.tickUntil(RaftRole.PRE_CANDIDATE, 320);

            assertThat(one.core.term()).isEqualTo(4);
            assertThat(one.pending).isEmpty();
            assertThat(one.sentTo(TWO)).containsExactly(new VoteRequest(5, 2, 4, true, false, false, false));
        }

        /** R1. */
        @Test
        @Tag("R1")
        void voteRequestsLeaveOnlyOnceTheOwnVoteIsDurable() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);
            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            one.sent.clear();

            one.receive(TWO, new VoteResponse(5, true, true, VoteRejection.NONE));
            RaftOutput effects = one.take();

            assertThat(effects.sendNow()).isEmpty();
            PersistRequest persist = effects.persist().orElseThrow();
            assertThat(persist.hardState()).contains(new HardState(5, Optional.of(ONE)));
            assertThat(persist.sendAfterDurable()).hasSize(2);
        }

        /** R1: the own vote, too, counts only once it is durable. */
        @Test
        void candidateDoesNotLeadBeforeItsOwnVoteIsDurable() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 1, 0, 0);

            one.tickUntil(RaftRole.CANDIDATE, 700);
            assertThat(one.pending).hasSize(1);
            one.persistOne();

            assertThat(one.core.role()).isEqualTo(RaftRole.LEADER);
        }

        /** R1. */
        @Test
        void voteGrantLeavesOnlyOnceItIsDurable() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);

            one.receive(TWO, vote(5, 2, 4));
            one.take();
            assertThat(one.sent).isEmpty();
            PersistRequest persist = one.persistOne();

            assertThat(persist.hardState()).contains(new HardState(5, Optional.of(TWO)));
            assertThat(one.sentTo(TWO)).containsExactly(new VoteResponse(5, true, false, VoteRejection.NONE));
        }

        /** R1: docs/internals/raft-rules.md, 7. */
        @Test
        void refusalWithANewlyAdoptedTermWaitsForTheDisk() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);

            one.receive(TWO, vote(9, 1, 0));
            one.take();
            assertThat(one.sent).isEmpty();
            one.persistOne();

            assertThat(one.sentTo(TWO)).containsExactly(new VoteResponse(9, false, false, VoteRejection.LOG_BEHIND));
        }

        @Test
        void secondCandidateOfATermIsRefused() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);
            one.receive(TWO, vote(5, 2, 4));
            one.settle();

            one.receive(THREE, vote(5, 9, 4));
            one.settle();

            assertThat(one.sentTo(THREE))
                    .containsExactly(new VoteResponse(5, false, false, VoteRejection.ALREADY_VOTED));
        }

        /** R6. */
        @Test
        @Tag("R6")
        void sameCandidateIsGrantedAgain() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);
            one.receive(TWO, vote(5, 2, 4));
            one.settle();

            one.receive(TWO, vote(5, 2, 4));
            one.settle();

            assertThat(one.sentTo(TWO, VoteResponse.class)).hasSize(2).allMatch(VoteResponse::granted);
        }

        /** Raft paper, 5.5: a request or its answer may be lost, and this vote be needed. */
        @Test
        @Tag("R6")
        void candidateAsksAgainWhoHasNotAnswered() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);
            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            one.receive(THREE, new VoteResponse(4, false, true, VoteRejection.LEADER_ALIVE));
            one.tickFor(50);
            assertThat(one.sentTo(TWO, VoteRequest.class)).hasSize(2).allMatch(VoteRequest::preVote);
            assertThat(one.sentTo(THREE, VoteRequest.class)).hasSize(1);

            one.receive(TWO, new VoteResponse(5, true, true, VoteRejection.NONE));
            one.take();
            one.sent.clear();
            one.tickFor(100);
            assertThat(one.sent).as("the own vote is not durable").isEmpty();
            one.settle();
            one.tickFor(50);

            assertThat(one.sentTo(TWO, VoteRequest.class))
                    .hasSize(2)
                    .allMatch(request -> request.equals(vote(5, 2, 4)));
        }

        @Test
        @Tag("R6")
        void lateAnswerToAnEarlierRoundDoesNotKeepItsVoterFromBeingAskedAgain() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);
            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            one.receive(THREE, new VoteResponse(5, true, true, VoteRejection.NONE));
            one.settle();
            one.tickUntil(RaftRole.PRE_CANDIDATE, 1_500);

            one.sent.clear();
            one.receive(TWO, new VoteResponse(5, true, true, VoteRejection.NONE));
            one.tickFor(50);
            assertThat(one.sentTo(TWO, VoteRequest.class)).contains(preVote(6, 2, 4));

            one.receive(THREE, new VoteResponse(6, true, true, VoteRejection.NONE));
            one.settle();
            one.sent.clear();
            one.receive(TWO, new VoteResponse(5, false, false, VoteRejection.ALREADY_VOTED));
            one.tickFor(50);
            assertThat(one.sentTo(TWO, VoteRequest.class)).contains(vote(6, 2, 4));
        }

        /** R7. */
        @Test
        @Tag("R7")
        void higherTermInAnAnswerIsNeverAGrant() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);
            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            one.receive(TWO, new VoteResponse(5, true, true, VoteRejection.NONE));
            one.settle();

            one.receive(TWO, new VoteResponse(6, false, false, VoteRejection.LOG_BEHIND));

            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            assertThat(one.core.term()).isEqualTo(6);
        }

        /** R7: nor is a grant that belongs to another term, or to a pre-vote. */
        @Test
        void grantOfAnotherRoundDoesNotCount() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);
            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            one.receive(TWO, new VoteResponse(5, true, true, VoteRejection.NONE));
            one.settle();

            one.receive(TWO, new VoteResponse(5, true, true, VoteRejection.NONE));
            one.receive(TWO, new VoteResponse(4, true, false, VoteRejection.NONE));

            assertThat(one.core.role()).isEqualTo(RaftRole.CANDIDATE);
        }

        /** R8. */
        @Test
        @Tag("R8")
        void higherTermIsAdoptedEvenIfTheVoteIsRefusedForAStaleLog() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4, 4);

            one.receive(TWO, vote(9, 2, 4));
            one.settle();

            assertThat(one.core.term()).isEqualTo(9);
            assertThat(one.sentTo(TWO)).containsExactly(new VoteResponse(9, false, false, VoteRejection.LOG_BEHIND));
        }

        /** Raft paper, section 5.4.1: the later last term wins, then the longer log. */
        @ParameterizedTest
        @CsvSource({"3,4,true", "4,4,true", "2,4,false", "9,3,false", "1,5,true"})
        void voteGoesOnlyToALogAtLeastAsUpToDate(long lastIndex, long lastTerm, boolean granted) {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 5, 0, 4, 4);

            one.receive(TWO, preVote(6, lastIndex, lastTerm));
            one.receive(TWO, vote(6, lastIndex, lastTerm));
            one.settle();

            assertThat(one.sentTo(TWO, VoteResponse.class)).hasSize(2).allMatch(r -> r.granted() == granted);
        }

        /** R12, thesis 4.2.3. */
        @Test
        @Tag("R12")
        void voterThatHearsALeaderRefusesAndKeepsItsTerm() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);

            one.receive(THREE, preVote(5, 9, 4));
            one.receive(THREE, vote(9, 9, 4));
            one.settle();

            assertThat(one.core.term()).isEqualTo(4);
            assertThat(one.sentTo(THREE))
                    .containsExactly(
                            new VoteResponse(4, false, true, VoteRejection.LEADER_ALIVE),
                            new VoteResponse(4, false, false, VoteRejection.LEADER_ALIVE));
        }

        /** R12. */
        @Test
        void leaderThatHasItsQuorumIsNotDeposedByAVoteRequest() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            one.receive(THREE, vote(50, 99, 49));
            one.settle();

            assertThat(one.core.role()).isEqualTo(RaftRole.LEADER);
            assertThat(one.lastTo(THREE, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LEADER_ALIVE);
        }

        /** R13: a candidate whom the leader asked to campaign is not held back by stickiness. */
        @Test
        @Tag("R13")
        void transferOverridesStickiness() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);

            one.receive(THREE, new VoteRequest(5, 2, 4, false, true, false, false));
            one.settle();

            assertThat(one.lastTo(THREE, VoteResponse.class).granted()).isTrue();
        }

        /** R13, thesis 3.10. */
        @Test
        void followerCampaignsAtOnceWhenItsLeaderAsks() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);

            one.receive(THREE, new TimeoutNow(4));
            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            one.receive(TWO, new TimeoutNow(4));
            one.settle();

            assertThat(one.core.role()).isEqualTo(RaftRole.CANDIDATE);
            assertThat(one.lastTo(THREE, VoteRequest.class))
                    .isEqualTo(new VoteRequest(5, 2, 4, false, true, false, false));
        }

        /** R9. */
        @Test
        @Tag("R9")
        void leaderOfALowerTermIsToldTheHigherOne() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 7, 0, 4);

            one.receive(TWO, append(4, 2, 4, 2, List.of()));
            one.receive(TWO, new Heartbeat(4, 0, 3, 77));
            one.settle();

            assertThat(one.lastTo(TWO, AppendResponse.class).term()).isEqualTo(7);
            assertThat(one.lastTo(TWO, AppendResponse.class).rejected()).isTrue();
            assertThat(one.lastTo(TWO, HeartbeatResponse.class).term()).isEqualTo(7);
            assertThat(one.lastTo(TWO, HeartbeatResponse.class).readRound()).isZero();
        }

        /** R9. */
        @Test
        void leaderStepsDownWhenItHearsOfAHigherTerm() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            one.receive(TWO, new HeartbeatResponse(8, 0, 0, 0, 0, false, 1));
            one.settle();

            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            assertThat(one.core.term()).isEqualTo(8);
            assertThat(one.propose(1)).isEqualTo(new ProposalDecision.NotLeader(Optional.empty()));
        }

        @Test
        void leaderThatHearsNoMajorityForAnElectionTimeoutStepsDown() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            one.tickFor(590);
            assertThat(one.core.role()).isEqualTo(RaftRole.LEADER);
            one.tickFor(20);

            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            assertThat(one.core.leader()).isEmpty();
        }

        @Test
        void leaderThatHearsAMajorityStays() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            for (int i = 0; i < 20; i++) {
                one.tickFor(100);
                one.answerHeartbeat(THREE, 0);
            }

            assertThat(one.core.role()).isEqualTo(RaftRole.LEADER);
        }

        @Test
        void candidateFollowsTheLeaderOfItsTerm() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);
            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);
            one.receive(TWO, new VoteResponse(5, true, true, VoteRejection.NONE));
            one.settle();

            one.receive(THREE, new Heartbeat(5, 0, 0, 0));

            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            assertThat(one.core.leader()).contains(THREE);
        }

        /** Raft paper, figure 3: election safety. */
        @Test
        void twoLeadersInOneTermStopTheReplica() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);

            assertThatThrownBy(() -> one.receive(THREE, new Heartbeat(4, 0, 0, 0)))
                    .isInstanceOf(InvariantViolation.class)
                    .hasMessageContaining("two leaders in term 4");
        }

        /** R48. */
        @Test
        @Tag("R48")
        void ownPauseIsNotSilenceOfTheLeader() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);

            one.sleepFor(5_000);
            one.tickFor(10);
            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            assertThat(one.core.leader()).contains(TWO);

            one.tickUntil(RaftRole.PRE_CANDIDATE, 700);
        }
    }

    /** docs/internals/raft-rules.md, 14: the fast election. */
    @Nested
    class LostLeaders {

        @Test
        void firstSurvivorAsksAtOnceWhenTheLeaderDied() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);

            one.core.peerLost(TWO, one.now());
            one.take();

            assertThat(one.sentTo(THREE)).containsExactly(new VoteRequest(5, 2, 4, true, false, true, false));
        }

        @Test
        void nextSurvivorGivesTheFirstAHeadStart() {
            RaftCoreFixture three = RaftCoreFixture.of(THREE, 3, 4, 0, 4).following(4);

            three.core.peerLost(TWO, three.now());
            assertThat(three.core.role()).isEqualTo(RaftRole.FOLLOWER);
            assertThat(three.core.leader()).isEmpty();

            three.tickUntil(RaftRole.PRE_CANDIDATE, 40);
        }

        @Test
        void deathOfAReplicaThatDoesNotLeadChangesNothing() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);

            one.core.peerLost(THREE, one.now());

            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            assertThat(one.core.leader()).contains(TWO);
        }

        @Test
        void voterThatHasNotSeenTheLossRefusesAndGrantsTheRetryMomentsLater() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);
            RaftCoreFixture three = RaftCoreFixture.of(THREE, 3, 4, 0, 4).following(4);

            one.core.peerLost(TWO, one.now());
            one.take();
            three.receive(ONE, one.lastTo(THREE, VoteRequest.class));
            three.take();
            assertThat(three.lastTo(ONE, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LEADER_ALIVE);
            one.receive(THREE, three.lastTo(ONE, VoteResponse.class));
            three.core.peerLost(TWO, three.now());
            one.sent.clear();
            one.tickFor(20);
            three.receive(ONE, one.lastTo(THREE, VoteRequest.class));
            three.take();
            one.receive(THREE, three.lastTo(ONE, VoteResponse.class));

            assertThat(one.core.role()).isEqualTo(RaftRole.CANDIDATE);
        }

        @Test
        void voterWithALiveLeaderDoesNotSupportACandidateThatLostTheLeader() {
            RaftCoreFixture three = RaftCoreFixture.of(THREE, 3, 4, 0, 4).following(4);

            three.tickFor(100);
            three.receive(ONE, new VoteRequest(5, 9, 4, true, false, true, false));
            three.settle();

            assertThat(three.lastTo(ONE, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LEADER_ALIVE);
        }

        @Test
        void survivorWithTheLongerLogDoesNotWaitForTheOtherToGiveUp() {
            RaftCoreFixture three = RaftCoreFixture.of(THREE, 3, 4, 0, 4, 4).following(4);
            three.core.peerLost(TWO, three.now());

            three.receive(ONE, new VoteRequest(5, 2, 4, true, false, true, false));
            three.take();

            assertThat(three.lastTo(ONE, VoteResponse.class).rejection()).isEqualTo(VoteRejection.LOG_BEHIND);
            assertThat(three.lastTo(ONE, VoteRequest.class).preVote()).isTrue();
        }

        @Test
        void ofTwoThatAskEachOtherAtOnceTheLaterInOrderStepsBackAndTheVoteIsNotSplit() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);
            RaftCoreFixture three = RaftCoreFixture.of(THREE, 3, 4, 0, 4).following(4);
            three.core.peerLost(TWO, three.now());
            three.tickUntil(RaftRole.PRE_CANDIDATE, 40);
            three.take();
            one.core.peerLost(TWO, one.now());
            one.take();
            VoteRequest ofThree = three.lastTo(ONE, VoteRequest.class);
            VoteRequest ofOne = one.lastTo(THREE, VoteRequest.class);

            one.receive(THREE, ofThree);
            three.receive(ONE, ofOne);
            one.take();
            three.take();
            three.receive(ONE, one.lastTo(THREE, VoteResponse.class));
            one.receive(THREE, three.lastTo(ONE, VoteResponse.class));

            assertThat(three.core.role()).isEqualTo(RaftRole.FOLLOWER);
            assertThat(three.core.term()).isEqualTo(4);
            assertThat(one.core.role()).isEqualTo(RaftRole.CANDIDATE);
        }

        @Test
        void followersOfALeaderThatResignsDoNotWait() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);

            one.receive(THREE, new LeaderResigned(4));
            assertThat(one.core.leader()).contains(TWO);
            one.receive(TWO, new LeaderResigned(4));
            one.take();

            assertThat(one.core.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
        }

        @Test
        void leaderThatResignsSaysSoAndLetsOthersGoFirst() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            one.core.resign();
            one.take();

            assertThat(one.lastTo(TWO, LeaderResigned.class)).isEqualTo(new LeaderResigned(1));
            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            one.tickFor(850);
            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
        }
    }

    @Nested
    class Replication {

        /** R15. */
        @Test
        @Tag("R15")
        void newLeaderAppendsANoOpAtOnce() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);
            one.core.peerReset(TWO, 12);
            one.elect(TWO);

            AppendRequest first = one.lastTo(TWO, AppendRequest.class);
            assertThat(first.prevIndex()).isEqualTo(2);
            assertThat(first.prevTerm()).isEqualTo(4);
            assertThat(first.entries()).hasSize(1);
            assertThat(first.entries().get(0).type()).isEqualTo(EntryType.NOOP);
            assertThat(first.entries().get(0).term()).isEqualTo(5);
        }

        /** Thesis 10.2.1. */
        @Test
        void leaderSendsEntriesBeforeTheyAreDurableAtHome() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            one.propose(10);
            RaftOutput effects = one.take();

            assertThat(effects.persist().orElseThrow().entries()).hasSize(1);
            assertThat(one.lastTo(TWO, AppendRequest.class).entries()).hasSize(1);
        }

        @Test
        void proposalsOfOneTurnShareOneWriteAndOneMessagePerPeer() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            for (int i = 0; i < 100; i++) {
                assertThat(one.propose(10)).isEqualTo(new ProposalDecision.Accepted(3 + i, 1));
            }
            RaftOutput effects = one.take();

            assertThat(effects.persist().orElseThrow().entries()).hasSize(100);
            assertThat(one.sentTo(TWO, AppendRequest.class)).hasSize(1);
            assertThat(one.sentTo(THREE, AppendRequest.class)).hasSize(1);
        }

        @Test
        void appendsFollowEachOtherWithoutWaitingForAnswers() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            one.propose(10);
            one.take();
            one.propose(10);
            one.take();

            assertThat(one.sentTo(TWO, AppendRequest.class))
                    .extracting(AppendRequest::prevIndex)
                    .containsExactly(2L, 3L);
        }

        @Test
        void leaderSendsNoMoreThanTheWindowAndGoesOnWithTheAnswer() {
            RaftCoreConfig small = new RaftCoreConfig(
                    ONE, new UUID(7, 1), 50 * MILLI, 300 * MILLI, 600 * MILLI, 100, 200, 1 << 20, 1 << 20);
            RaftCoreFixture one = new RaftCoreFixture(small, restored(3, 0, 0));
            one.core.peerReset(TWO, 12);
            one.elect(TWO);
            one.accept(TWO, 12, 2);
            one.settle();
            one.sent.clear();

            for (int i = 0; i < 20; i++) {
                one.propose(18); // 50 bytes as a frame
            }
            one.settle();
            assertThat(one.sentTo(TWO, AppendRequest.class))
                    .hasSize(2)
                    .allMatch(m -> m.entries().size() == 2);
            one.accept(TWO, 12, 4);
            one.settle();

            assertThat(one.sentTo(TWO, AppendRequest.class)).hasSize(3);
        }

        /** R28. */
        @Test
        @Tag("R28")
        void windowIsFullAgainWhateverWasAnsweredOrRefused() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();
            SplittableRandom random = new SplittableRandom(3);

            for (int i = 0; i < 100_000; i++) {
                one.propose(random.nextInt(50));
                one.take();
                one.pending.clear();
                one.sent.clear();
                long match = one.core.peers().get(0).matchIndex();
                long last = one.core.lastIndex();
                switch (random.nextInt(4)) {
                    case 0 -> one.accept(TWO, 12, match + random.nextLong(last - match + 1));
                    case 1 -> one.reject(TWO, 12, random.nextLong(last + 1), 1, random.nextLong(last + 1));
                    case 2 -> one.accept(TWO, 99, last);
                    default -> one.accept(THREE, 13, last);
                }
            }
            one.take();
            one.accept(TWO, 12, one.core.lastIndex());

            assertThat(one.core.peers().get(0).inflightBytes()).isZero();
        }

        @Test
        void proposalsBeyondTheUncommittedBoundAreBusyUntilSomethingCommits() {
            RaftCoreConfig small = new RaftCoreConfig(
                    ONE, new UUID(7, 1), 50 * MILLI, 300 * MILLI, 600 * MILLI, 1_000, 10_000, 200, 1 << 20);
            RaftCoreFixture one = new RaftCoreFixture(small, restored(1, 0, 0));
            one.tickUntil(RaftRole.CANDIDATE, 700);
            one.settle();

            assertThat(one.propose(1_000)).as("one always fits").isInstanceOf(ProposalDecision.Accepted.class);
            assertThat(one.propose(1)).isInstanceOf(ProposalDecision.Busy.class);
            one.settle();

            assertThat(one.propose(1)).isInstanceOf(ProposalDecision.Accepted.class);
        }

        /** Raft paper, section 5.3: the consistency check. */
        @Test
        void followerRefusesWhatDoesNotFitItsLog() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 2, 2, 2);

            one.receive(TWO, append(5, 9, 4, 0, entries(10, 5)));
            one.receive(TWO, append(5, 4, 4, 0, entries(5, 5)));
            one.settle();

            List<AppendResponse> answers = one.sentTo(TWO, AppendResponse.class);
            assertThat(answers).hasSize(2).allMatch(AppendResponse::rejected);
            assertThat(answers.get(0).hintIndex()).isEqualTo(4);
            assertThat(answers.get(1).hintIndex()).isEqualTo(3);
            assertThat(one.core.lastIndex()).isEqualTo(4);
        }

        /** R1, R29: what may leave when. */
        @Test
        @Tag("R29")
        void followerAcknowledgesOnlyWhatIsDurable() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);

            one.receive(TWO, append(4, 2, 4, 0, entries(3, 4, 4)));
            one.take();
            assertThat(one.sentTo(TWO, AppendResponse.class)).isEmpty();
            one.persistOne();

            AppendResponse answer = one.lastTo(TWO, AppendResponse.class);
            assertThat(answer.rejected()).isFalse();
            assertThat(answer.index()).isEqualTo(4);
            assertThat(answer.session()).isEqualTo(77);
        }

        /** R32: what is damaged here counts only if it was committed before. */
        @Test
        void damagedEntryThatIsNotCommittedIsNotAcknowledged() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4, 4);
            one.core.corrupt(List.of(new LostEntryRange(3, 3, true, false)));

            one.receive(TWO, append(4, 3, 4, 0, entries(4, 4)));
            one.settle();

            assertThat(one.lastTo(TWO, AppendResponse.class).index()).isEqualTo(2);
        }

        /** R29: entries that wait for the disk are not acknowledged by a later message that brings nothing new. */
        @Test
        void repeatedAppendIsNotAcknowledgedBeforeTheFirstIsDurable() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);
            one.receive(TWO, append(4, 2, 4, 0, entries(3, 4, 4)));
            one.take();

            one.receive(TWO, append(4, 2, 4, 0, entries(3, 4, 4)));
            one.receive(TWO, append(4, 4, 4, 0, List.of()));
            one.take();
            assertThat(one.sentTo(TWO, AppendResponse.class)).isEmpty();
            one.settle();

            assertThat(one.lastTo(TWO, AppendResponse.class).index()).isEqualTo(4);
        }

        @Test
        void appendsOfOneTurnAreAnsweredOnce() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);

            one.receive(TWO, append(4, 2, 4, 0, entries(3, 4)));
            one.receive(TWO, append(4, 3, 4, 0, entries(4, 4)));
            one.settle();

            assertThat(one.sentTo(TWO, AppendResponse.class)).hasSize(1);
            assertThat(one.lastTo(TWO, AppendResponse.class).index()).isEqualTo(4);
        }

        /** R16. */
        @Test
        void oldAndShortAppendsDoNotShrinkTheLog() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);
            one.receive(TWO, append(4, 2, 4, 0, entries(3, 4, 4, 4)));
            one.settle();

            one.receive(TWO, append(4, 2, 4, 0, entries(3, 4)));
            one.receive(TWO, append(4, 1, 0, 0, List.of()));
            one.receive(TWO, append(5, 2, 4, 0, List.of()));
            RaftOutput effects = one.take();

            assertThat(effects.persist().orElseThrow().truncateFrom()).isEmpty();
            assertThat(one.core.lastIndex()).isEqualTo(5);
        }

        /** R16. */
        @Test
        @Tag("R16")
        void conflictIsCutExactlyWhereTermsDiffer() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 2, 2, 3, 3);

            one.receive(TWO, append(5, 2, 2, 0, entries(3, 2, 5)));
            PersistRequest persist = one.take().persist().orElseThrow();

            assertThat(persist.hardState()).contains(new HardState(5, Optional.empty()));
            assertThat(persist.truncateFrom()).hasValue(4);
            assertThat(persist.entries()).extracting(e -> e.index()).containsExactly(4L);
            assertThat(one.core.lastIndex()).isEqualTo(4);
        }

        /** R17. */
        @Test
        @Tag("R17")
        void conflictWithACommittedEntryStopsTheReplica() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4, 4);
            one.receive(TWO, append(4, 3, 4, 3, List.of()));

            assertThatThrownBy(() -> one.receive(THREE, append(5, 2, 4, 3, entries(3, 5))))
                    .isInstanceOf(InvariantViolation.class)
                    .hasMessageContaining("committed entry 3 has term 4 here and 5 at leader 3");
        }

        /** R18. */
        @Test
        @Tag("R18")
        void followerCommitsNoFurtherThanTheMessageVerified() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 2, 2, 3);

            one.receive(TWO, append(5, 2, 2, 4, List.of()));
            assertThat(one.core.commitIndex()).isEqualTo(2);
            one.receive(TWO, append(5, 2, 2, 4, entries(3, 2)));

            assertThat(one.core.commitIndex()).isEqualTo(3);
        }

        /** R19. */
        @Test
        @Tag("R19")
        void refusalsAndOldAnswersMoveNeitherMatchNorCommit() {
            RaftCoreFixture one = RaftCoreFixture.leaderOfThree();
            one.settle();

            one.reject(TWO, 12, 2, 0, 2);
            one.receive(TWO, new AppendResponse(0, 12, false, 2, 0, 0, 0, false));
            one.settle();

            assertThat(one.core.commitIndex()).isEqualTo(1);
            assertThat(one.core.peers().get(0).matchIndex()).isZero();
        }

        /** R27. */
        @Test
        @Tag("R27")
        void answersOfAnOlderStreamAreIgnored() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();
            one.propose(10);
            one.settle();

            one.core.peerReset(TWO, 22);
            one.accept(TWO, 12, 3);
            one.settle();
            assertThat(one.core.commitIndex()).isEqualTo(2);
            assertThat(one.lastTo(TWO, AppendRequest.class).prevIndex())
                    .as("next = match + 1")
                    .isEqualTo(2);
            assertThat(one.lastTo(TWO, AppendRequest.class).session()).isEqualTo(22);
            one.accept(TWO, 22, 3);

            assertThat(one.core.commitIndex()).isEqualTo(3);
        }

        @Test
        void nothingButHeartbeatsGoesToAPeerWhoseStreamBroke() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            one.core.peerUnreachable(TWO);
            one.propose(10);
            one.tickFor(100);

            assertThat(one.sentTo(TWO)).isNotEmpty().allMatch(m -> m instanceof Heartbeat);
        }

        @Test
        void appendThatWasLostIsAskedAboutAndSentAgain() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();
            one.propose(10);
            one.settle();
            one.sent.clear();

            one.tickFor(100);
            AppendRequest question = one.lastTo(TWO, AppendRequest.class);
            assertThat(question.entries()).isEmpty();
            assertThat(question.prevIndex()).isEqualTo(3);
            one.reject(TWO, 12, 3, 1, 2);
            one.take();

            assertThat(one.lastTo(TWO, AppendRequest.class).entries()).hasSize(1);
        }

        /** R22. */
        @Test
        @Tag("R22")
        void failedReadOfTheLogSendsNothingToTheFollower() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4, 4, 4);
            one.core.peerReset(TWO, 12);
            one.elect(TWO);
            one.reject(TWO, 12, 4, 4, 2);
            one.take();
            assertThat(one.logReads).containsExactly(new RaftOutput.LogRead(TWO, 12, 3, 1 << 20));
            one.sent.clear();

            one.core.logRead(TWO, 12, List.of());
            one.take();
            assertThat(one.sentTo(TWO, AppendRequest.class)).isEmpty();
            one.core.peerReset(TWO, 13);
            one.take();
            assertThat(one.logReads).hasSize(2);
            one.core.logRead(TWO, 13, entries(3, 4, 4));
            one.take();

            assertThat(one.lastTo(TWO, AppendRequest.class).entries()).hasSize(2);
        }

        @Test
        void entriesReadFromTheLogAreSentOnlyIfTheyAreStillTheLogs() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4, 4, 4);
            one.core.peerReset(TWO, 12);
            one.elect(TWO);
            one.reject(TWO, 12, 4, 4, 2);
            one.take();
            one.sent.clear();

            one.core.logRead(TWO, 12, entries(3, 3, 3));
            one.take();

            assertThat(one.sentTo(TWO, AppendRequest.class)).isEmpty();
        }

        /** R11: they were asked for by a leader, and would leave in a term that this replica does not lead. */
        @Test
        @Tag("R11")
        void entriesReadForALeadershipThatEndedAreNotSent() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4, 4, 4);
            one.core.peerReset(TWO, 12);
            one.elect(TWO);
            one.reject(TWO, 12, 4, 4, 2);
            one.take();
            assertThat(one.logReads).hasSize(1);
            one.receive(THREE, new Heartbeat(9, 0, 0, 0));
            one.settle();
            one.sent.clear();

            one.core.logRead(TWO, 12, entries(3, 4, 4));
            one.take();

            assertThat(one.sent).isEmpty();
        }

        @Test
        void committedEntriesBeyondTheTailBoundLeaveMemoryAndUncommittedOnesStay() {
            RaftCoreConfig small = new RaftCoreConfig(
                    ONE, new UUID(7, 1), 50 * MILLI, 300 * MILLI, 600 * MILLI, 1_000, 10_000, 1 << 20, 100);
            RaftCoreFixture one = new RaftCoreFixture(small, restored(1, 0, 0));
            one.tickUntil(RaftRole.CANDIDATE, 700);
            one.settle();

            for (int i = 0; i < 10; i++) {
                one.propose(18);
            }
            assertThat(one.core.cached(3)).isPresent();
            one.settle();

            assertThat(one.core.cached(3)).isEmpty();
            assertThat(one.core.cached(one.core.lastIndex())).isPresent();
        }

        @Test
        void followerThatNeedsTrimmedEntriesIsParked() {
            RaftCoreFixture one = new RaftCoreFixture(
                    config(ONE),
                    new RestoredRaftState(
                            new HardState(4, Optional.empty()),
                            restored(3, 4, 0).configs(),
                            5,
                            8,
                            List.of(new TermStart(2, 4)),
                            6,
                            true));
            one.core.peerReset(TWO, 12);
            one.elect(TWO);
            one.reject(TWO, 12, 8, 0, 2);
            one.sent.clear();
            one.take();

            assertThat(one.core.peers().get(0).state()).isEqualTo("SNAPSHOT");
            assertThat(one.sentTo(TWO, AppendRequest.class)).isEmpty();
        }

        /** Found by simulation: messages were lost without a broken stream, and the log was trimmed meanwhile. */
        @Test
        void followerWithAFullWindowIsOfferedASnapshotOnceTheLogIsTrimmedBeyondIt() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();
            for (int i = 0; i < 4; i++) {
                one.propose(3 << 20);
                one.settle();
            }
            one.accept(THREE, 13, 6);
            one.settle();
            one.core.applied(6);
            one.core.trimmed(7);
            assertThat(one.core.peers().get(0).state()).isEqualTo("REPLICATE");

            one.tickFor(100);

            assertThat(one.core.peers().get(0).state()).isEqualTo("SNAPSHOT");
            assertThat(one.lastTo(TWO, SnapshotOffer.class).prevIndex()).isEqualTo(6);
        }

        /** Found by simulation: a hollow replica that was restarted could not take over the log that it had fetched. */
        @Test
        void logThatWasOpenedBehindASnapshotCanBeginLowerAgain() {
            RestoredRaftState behind = new RestoredRaftState(
                    new HardState(3, Optional.empty()),
                    restored(3, 3).configs(),
                    6,
                    7,
                    List.of(new TermStart(5, 2), new TermStart(7, 3)),
                    5,
                    true);
            RaftCoreFixture one = new RaftCoreFixture(config(ONE), behind);

            one.core.prepended(3, List.of(new TermStart(2, 1), new TermStart(4, 2)));

            one.receive(TWO, append(3, 7, 3, 7, entries(8, 3)));
            assertThat(one.core.lastIndex()).isEqualTo(8);
            assertThat(one.core.commitIndex()).isEqualTo(7);
        }

        /** Found by simulation: the peer's answer was lost, the log was trimmed, and the leader never asked again. */
        @Test
        void parkedFollowerWithMoreEntriesThanItReportedIsProbedAgain() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();
            one.propose(10);
            one.settle();
            one.accept(THREE, 13, 3);
            one.settle();
            one.core.applied(3);
            one.core.trimmed(4);
            one.core.peerReset(TWO, 22);
            one.take();
            assertThat(one.core.peers().get(0).state()).isEqualTo("SNAPSHOT");

            for (int i = 0; i < 14; i++) {
                one.tickFor(50);
                one.answerHeartbeat(THREE, 0);
            }
            assertThat(one.lastTo(TWO, AppendRequest.class).prevIndex()).isEqualTo(3);
            one.accept(TWO, 22, 3);

            assertThat(one.core.peers().get(0).state()).isEqualTo("REPLICATE");
        }

        /** R21. */
        @Test
        @Tag("R21")
        void appendWhosePredecessorWasTrimmedIsAMatch() {
            RaftCoreFixture one = new RaftCoreFixture(
                    config(ONE),
                    new RestoredRaftState(
                            new HardState(4, Optional.empty()),
                            restored(3, 4, 0).configs(),
                            5,
                            5,
                            List.of(new TermStart(2, 4)),
                            5,
                            true));

            one.receive(TWO, append(4, 2, 4, 0, entries(3, 4, 4, 4, 4)));
            one.settle();

            assertThat(one.lastTo(TWO, AppendResponse.class).rejected()).isFalse();
            assertThat(one.core.lastIndex()).isEqualTo(6);
        }

        /** R36: with asynchronous flush a machine can lose what it confirmed; it must not count for it. */
        @Test
        @Tag("R36")
        void peerThatLostWhatItConfirmedStartsAgainBelow() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            one.core.peerReset(TWO, 22);
            one.take();
            one.reject(TWO, 22, 2, 0, 1);
            one.take();

            assertThat(one.core.peers().get(0).matchIndex()).isZero();
            assertThat(one.lastTo(TWO, AppendRequest.class).prevIndex()).isEqualTo(1);
        }

        /** Raft paper, figure 7: whatever a follower has, the new leader makes its log equal to its own. */
        @ParameterizedTest
        @CsvSource({
            "a, '1,1,1,4,4,5,5,6,6'",
            "b, '1,1,1,4'",
            "c, '1,1,1,4,4,5,5,6,6,6,6'",
            "d, '1,1,1,4,4,5,5,6,6,6,7,7'",
            "e, '1,1,1,4,4,4,4'",
            "f, '1,1,1,2,2,2,3,3,3,3,3'"
        })
        void leaderRepairsEveryFollowerOfFigure7(String name, String follower) {
            RaftCoreFixture two = RaftCoreFixture.of(TWO, 3, 7, terms(follower));
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 7, 1, 1, 1);
            one.receive(THREE, append(7, 3, 1, 0, entries(4, 4, 4, 5, 5, 6, 6, 6)));
            one.settle();
            one.core.peerReset(TWO, 12);
            one.elect(THREE);

            for (int round = 0; round < 20; round++) {
                exchange(one, two);
                exchange(two, one);
            }

            assertThat(two.core.lastIndex()).as(name).isEqualTo(11);
            assertThat(one.core.commitIndex()).isEqualTo(11);
            assertThat(one.core.peers().get(0).matchIndex()).isEqualTo(11);
        }

        private static long[] terms(String csv) {
            return Arrays.stream(csv.split(",")).mapToLong(Long::parseLong).toArray();
        }

        private static void exchange(RaftCoreFixture from, RaftCoreFixture to) {
            from.settle();
            for (RaftOutput.LogRead read : List.copyOf(from.logReads)) {
                from.core.logRead(
                        read.peer(),
                        read.session(),
                        entries(read.fromIndex(), 1, 1, 1).subList(0, (int) (4 - read.fromIndex())));
            }
            from.logReads.clear();
            from.settle();
            List<RaftOutput.OutboundMessage> messages = List.copyOf(from.sent);
            from.sent.clear();
            ReplicaId sender = from.self();
            for (RaftOutput.OutboundMessage outbound : messages) {
                if (outbound.to().equals(to.self())) {
                    to.receive(sender, outbound.message());
                }
            }
        }
    }

    @Nested
    class Commit {

        @Test
        void entryCommitsWhenAMajorityHasItOnDisk() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();
            one.propose(10);
            one.take();

            one.accept(TWO, 12, 3);
            assertThat(one.core.commitIndex()).as("own disk has not answered").isEqualTo(2);
            one.settle();

            assertThat(one.core.commitIndex()).isEqualTo(3);
        }

        /**
         * Thesis 10.2.1: a majority of followers commits without the leader's disk; it is not applied here yet (R41).
         */
        @Test
        void followersAloneCanCommitButTheLeaderAppliesOnlyWhatItHasOnDisk() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();
            one.propose(10);
            one.take();

            one.accept(TWO, 12, 3);
            one.accept(THREE, 13, 3);
            one.take();
            assertThat(one.core.commitIndex()).isEqualTo(3);
            assertThat(one.applyIndex).isEqualTo(2);
            one.settle();

            assertThat(one.applyIndex).isEqualTo(3);
        }

        /** R14, Raft paper, figure 8: an entry of an older term on a majority may still be replaced. */
        @Test
        @Tag("R14")
        void copiesOfAnOlderTermDoNotCommit() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 3, 0, 2);
            one.core.peerReset(TWO, 12);
            one.elect(TWO);
            one.settle();

            one.accept(TWO, 12, 2);
            one.settle();
            assertThat(one.core.commitIndex()).isEqualTo(1);
            one.accept(TWO, 12, 3);
            one.settle();

            assertThat(one.core.commitIndex()).isEqualTo(3);
        }

        /** R39. */
        @Test
        @Tag("R39")
        void durabilityOfReplacedEntriesDoesNotCountForTheirSuccessors() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 2, 0);
            one.receive(TWO, append(2, 1, 0, 0, entries(2, 2, 2, 2)));
            one.take();
            one.receive(THREE, append(3, 1, 0, 0, entries(2, 3, 3, 3)));
            one.take();

            one.persistOne();
            assertThat(one.core.durableIndex()).isEqualTo(1);
            one.receive(THREE, append(3, 4, 3, 4, List.of()));
            one.take();
            assertThat(one.sentTo(THREE, AppendResponse.class)).isEmpty();
            assertThat(one.applyIndex).isEqualTo(1);
            one.settle();

            assertThat(one.core.durableIndex()).isEqualTo(4);
            assertThat(one.applyIndex).isEqualTo(4);
        }

        /** R39: the same within one term, where the term of the request says nothing. */
        @Test
        @Tag("R20")
        void requestOfTheSameTermDoesNotAttestWhatReplacedItsTail() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 1, 0);
            one.receive(TWO, append(2, 1, 0, 0, entries(2, 1, 1)));
            one.take(); // carries term 2 and entries of term 1
            one.receive(TWO, append(2, 1, 0, 0, entries(2, 2, 2)));
            one.take();

            one.persistOne();

            assertThat(one.core.durableIndex()).isEqualTo(1);
        }

        /** R41. */
        @Test
        @Tag("R41")
        void groupOfOneAnswersOnlyAfterItsOwnDisk() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 1, 0, 0);
            one.tickUntil(RaftRole.CANDIDATE, 700);
            one.persistOne();
            one.take();
            one.propose(10);
            one.core.requestRead(1);
            one.take();

            assertThat(one.applyIndex).isEqualTo(1);
            assertThat(one.readsReady).isEmpty();
            one.settle();

            assertThat(one.applyIndex).isEqualTo(3);
            assertThat(one.readsReady).hasSize(1);
        }
    }

    @Nested
    class Reads {

        /** R44. */
        @Test
        @Tag("R45")
        void readIsConfirmedByARoundThatBeganAfterIt() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            one.core.requestRead(7);
            one.take();
            long round = one.lastTo(TWO, Heartbeat.class).readRound();
            one.answerHeartbeat(TWO, round - 1);
            one.take();
            assertThat(one.readsReady).as("an answer to an older round").isEmpty();
            one.answerHeartbeat(TWO, round);
            one.take();

            assertThat(one.readsReady).containsExactly(new RaftOutput.ReadReady(7, 2));
        }

        /** R44: the retry of a request is a round of its own; answers that were under way before don't confirm it. */
        @Test
        @Tag("R44")
        void retriedReadIsNotConfirmedByAnswersToTheFirst() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();
            one.core.requestRead(7);
            one.take();
            long first = one.lastTo(TWO, Heartbeat.class).readRound();

            one.core.requestRead(8);
            one.take();
            one.answerHeartbeat(TWO, first);
            one.take();

            assertThat(one.readsReady).extracting(RaftOutput.ReadReady::context).containsExactly(7L);
        }

        /** R44: one replica's answers don't add up. */
        @Test
        void oneVoterAnsweringTwiceIsNoMajority() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 5, 0, 0);
            one.elect(TWO, THREE);
            one.core.peerReset(TWO, 12);
            one.core.peerReset(THREE, 13);
            one.accept(TWO, 12, 2);
            one.accept(THREE, 13, 2);
            one.settle();
            one.core.requestRead(7);
            one.take();
            long round = one.lastTo(TWO, Heartbeat.class).readRound();

            one.answerHeartbeat(TWO, round);
            one.answerHeartbeat(TWO, round);
            one.take();
            assertThat(one.readsReady).isEmpty();
            one.answerHeartbeat(THREE, round);
            one.take();

            assertThat(one.readsReady).hasSize(1);
        }

        /** R44. */
        @Test
        void readWaitsUntilTheLeaderCommittedInItsTerm() {
            RaftCoreFixture one = RaftCoreFixture.leaderOfThree();
            one.core.requestRead(7);
            one.settle();
            one.answerHeartbeat(TWO, Long.MAX_VALUE / 2);
            one.settle();
            assertThat(one.readsReady).isEmpty();

            one.accept(TWO, 12, 2);
            one.sent.clear();
            one.settle();
            one.answerHeartbeat(THREE, one.lastTo(THREE, Heartbeat.class).readRound());
            one.settle();

            assertThat(one.readsReady).containsExactly(new RaftOutput.ReadReady(7, 2));
        }

        @Test
        void readsOfOneTurnShareARound() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            for (int i = 0; i < 50; i++) {
                one.core.requestRead(i);
            }
            one.take();

            assertThat(one.sentTo(TWO, Heartbeat.class)).hasSize(1);
            one.answerHeartbeat(TWO, one.lastTo(TWO, Heartbeat.class).readRound());
            one.take();
            assertThat(one.readsReady).hasSize(50);
        }

        @Test
        void readsFailWhenLeadershipEnds() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();
            one.core.requestRead(7);
            one.take();
            one.core.requestRead(8);

            one.receive(TWO, new Heartbeat(2, 0, 0, 0));
            one.core.requestRead(9);
            one.take();

            assertThat(one.readsFailed).containsExactly(7L, 8L, 9L);
        }
    }

    /** R34, docs/internals/raft-rules.md, 8. */
    @Nested
    class Disks {

        @Test
        @Tag("R34")
        void leaderWhoseDiskStallsResignsToAHealthyPeer() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            one.core.diskHealth(449 * MILLI, one.now());
            assertThat(one.core.role()).isEqualTo(RaftRole.LEADER);
            one.core.diskHealth(451 * MILLI, one.now());
            one.take();

            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            assertThat(one.sentTo(TWO, LeaderResigned.class)).hasSize(1);
        }

        @Test
        void leaderStaysWhileAllDisksAreSlowButNotWhenItsOwnHangs() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();
            one.core.diskHealth(330 * MILLI, one.now()); // The followers' reports are still in flight.
            one.receive(TWO, new HeartbeatResponse(1, 0, 0, 0, 0, true, 1));
            one.receive(THREE, new HeartbeatResponse(1, 0, 0, 0, 0, true, 1));

            one.core.diskHealth(2_999 * MILLI, one.now());
            assertThat(one.core.role()).isEqualTo(RaftRole.LEADER);
            one.core.diskHealth(3_001 * MILLI, one.now());

            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
        }

        @Test
        void replicaWithAStalledDiskDoesNotCampaignUntilItIsHealthyForAWhile() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4);
            one.core.diskHealth(400 * MILLI, one.now());

            one.tickFor(2_000);
            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            one.core.diskHealth(0, one.now());

            one.tickUntil(RaftRole.PRE_CANDIDATE, 1_400);
        }

        @Test
        void followerTellsItsLeaderThatItsDiskIsSlow() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, 4, 0, 4).following(4);
            one.core.diskHealth(400 * MILLI, one.now());

            one.receive(TWO, new Heartbeat(4, 0, 0, 0));
            one.take();

            assertThat(one.lastTo(TWO, HeartbeatResponse.class).diskSlow()).isTrue();
        }

        /** R32: a damaged store votes by the log that it had, but does not lead. */
        @Test
        @Tag("R32")
        void damagedStoreVotesButDoesNotLead() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            one.core.electable(false);
            one.settle();
            assertThat(one.sentTo(TWO, LeaderResigned.class)).hasSize(1);
            one.tickFor(3_000);
            assertThat(one.core.role()).isEqualTo(RaftRole.FOLLOWER);
            one.receive(TWO, vote(2, 9, 1));
            one.settle();

            assertThat(one.lastTo(TWO, VoteResponse.class).granted()).isTrue();
        }
    }

    /** D1, R36. */
    @Nested
    class Births {

        private static final RestoredRaftState UNBORN =
                new RestoredRaftState(HardState.INITIAL, List.of(), 1, 0, List.of(), 0, true);

        @Test
        void storeWithoutAGroupIsInert() {
            RaftCoreFixture one = new RaftCoreFixture(config(ONE), UNBORN);

            one.tickFor(3_000);
            one.receive(TWO, vote(5, 9, 4));
            one.receive(TWO, append(5, 0, 0, 0, entries(1, 5)));
            one.receive(TWO, new Heartbeat(5, 0, 0, 0));
            one.settle();

            assertThat(one.core.term()).isZero();
            assertThat(one.core.lastIndex()).isZero();
            assertThat(one.sent).isEmpty();
        }

        @Test
        @Tag("R36")
        void storeWhoseIdTheMembershipGivesToAnotherIsInert() {
            RestoredRaftState member = restored(3, 4, 0, 4);
            List<RaftMember> others =
                    List.of(new RaftMember(ONE, new UUID(7, 99)), new RaftMember(TWO, new UUID(7, 2)));
            RaftCoreFixture one = new RaftCoreFixture(
                    config(ONE),
                    new RestoredRaftState(
                            member.hardState(),
                            List.of(new IndexedMembership(1, new Membership(new UUID(1, 1), others))),
                            member.firstIndex(),
                            member.lastIndex(),
                            member.terms(),
                            1,
                            true));

            one.tickFor(3_000);
            one.receive(TWO, vote(5, 9, 4));
            one.receive(TWO, append(5, 2, 4, 2, entries(3, 5)));
            one.settle();

            assertThat(one.sent).isEmpty();
            assertThat(one.core.lastIndex()).isEqualTo(2);
        }

        @Test
        void adoptedStoreTakesPart() {
            RaftCoreFixture one = new RaftCoreFixture(config(ONE), UNBORN);
            one.core.peerReset(TWO, 12);

            one.core.adopted(group(3), one.now());
            one.elect(THREE);

            AppendRequest first = one.lastTo(TWO, AppendRequest.class);
            assertThat(first.session()).isEqualTo(12);
            assertThat(first.prevIndex()).isEqualTo(1);
            assertThat(first.entries()).containsExactly(one.core.cached(2).orElseThrow());
        }

        @Test
        void stateMachineAheadOfTheLogIsRefused() {
            RestoredRaftState member = restored(3, 4, 0, 4);

            assertThatThrownBy(() -> new RaftCoreFixture(
                            config(ONE),
                            new RestoredRaftState(member.hardState(), member.configs(), 1, 2, member.terms(), 3, true)))
                    .isInstanceOf(InvariantViolation.class)
                    .hasMessageContaining("applied 3 but the log ends at 2");
        }

        /** R57. */
        @Test
        @Tag("R57")
        void termAtTheEndOfItsRangeStopsTheReplica() {
            RaftCoreFixture one = RaftCoreFixture.of(ONE, 3, Long.MAX_VALUE, 0).following(Long.MAX_VALUE);

            assertThatThrownBy(() -> one.receive(TWO, new TimeoutNow(Long.MAX_VALUE)))
                    .isInstanceOf(InvariantViolation.class);
        }

        /** R57. */
        @Test
        @Tag("R57")
        void indexAtTheEndOfItsRangeStopsTheReplica() {
            long last = Long.MAX_VALUE - 1;
            RaftCoreFixture one = new RaftCoreFixture(
                    config(ONE),
                    new RestoredRaftState(
                            new HardState(4, Optional.empty()),
                            restored(1, 4, 0).configs(),
                            last,
                            last,
                            List.of(new TermStart(last - 1, 4)),
                            last,
                            true));
            one.tickUntil(RaftRole.CANDIDATE, 700);
            one.settle();
            assertThat(one.core.lastIndex()).isEqualTo(Long.MAX_VALUE);

            assertThatThrownBy(() -> one.propose(10)).isInstanceOf(IllegalArgumentException.class);
        }

        @Test
        void onlyCommandsAreProposed() {
            RaftCoreFixture one = RaftCoreFixture.establishedLeader();

            assertThatThrownBy(
                            () -> one.core.propose(EntryType.NOOP, entry(1, 1).payload(), 0))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }
}
