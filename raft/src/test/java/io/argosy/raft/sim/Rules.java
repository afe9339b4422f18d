package io.argosy.raft.sim;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftRole;
import io.argosy.raft.RaftStatus.PeerStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.HardState;
import io.argosy.raft.core.RaftCore;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.core.RaftMessage.AppendRequest;
import io.argosy.raft.core.RaftMessage.AppendResponse;
import io.argosy.raft.core.RaftMessage.Heartbeat;
import io.argosy.raft.core.RaftMessage.HeartbeatResponse;
import io.argosy.raft.core.RaftMessage.VoteRequest;
import io.argosy.raft.core.RaftMessage.VoteResponse;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The invariants E1 to E15 of docs/internals/raft-rules.md, 15, and those of its rules that show in a run. None looks further
 * than a few fields, because the truth is kept on the side ({@link DurabilityRecorder}, {@link Checks}): so all run after every
 * event. Of the rules this is checked:
 *
 * <ul>
 *   <li>R3: no replica refuses to start on a store that was not damaged
 *   <li>R7: each leader has a majority of votes that were really given
 *   <li>R14: a leader commits only by an entry of its own term
 *   <li>R17: no committed entry is cut
 *   <li>R19: what the newest leader counts as a peer's match is synced there
 *   <li>R23, D11: the log begins where the state ends or before; nothing is trimmed that is not durable in the
 *       state
 *   <li>R24, R25: a snapshot has index, term, membership and state of what was committed; no start finds it half
 *       restored
 *   <li>R26: no snapshot takes a committed entry away
 *   <li>R29: after any crash a store holds all it ever synced, and its hard state
 *   <li>R32: what is put in place of damaged or missing entries is what was there, or is committed there if the
 *       term was lost too
 *   <li>R33: after a crash nothing that was synced shows damage
 *   <li>R41: nothing is applied that is not durable here
 *   <li>R44: a read shows at least what anybody knew to be committed when it began
 * </ul>
 *
 * <p>In an asynchronous group, what is written counts as synced until the machine loses power. The replica must then
 * say that its end is unknown (D3). A store that a seed chose to damage is excused from R29 and R33, and from nothing
 * else: what it serves is right, and in the end it is whole. If its vote or its name was hit, it rightly does not
 * start.
 */
final class Rules {

    private Rules() {}

    static List<Check> allChecks(RaftSimulation simulation, Checks checks) {
        Map<Long, ReplicaId> votes = new HashMap<>();
        return List.of(
                new OneLeaderPerTerm(checks),
                new LogsMatch(checks),
                new LeaderIsComplete(checks),
                new LeaderOnlyAppends(simulation, checks),
                new CommittedMeansDurableOnAMajority(simulation, checks),
                new OneVotePerTerm(checks, votes),
                new TermAndCommitAreMonotonic(simulation, checks),
                new AckedEntriesAreStored(checks),
                new LeaderHasItsVotes(simulation, checks, votes),
                new LeaderCommitsByItsOwnTerm(simulation, checks),
                new MatchIndexIsAccurate(simulation, checks),
                new LeaderSendsInItsTerm(checks),
                new AppliedMeansDurableHere(checks),
                new MembershipChangesOneByOne(simulation, checks),
                new OnlyMembersSend(checks),
                new MembershipIsThatOfTheLog(checks));
    }

    /** Key of a replica and a term. */
    private static long voteKey(ReplicaId replica, long term) {
        return term << 16 | replica.value();
    }

    /** E1. */
    private static final class OneLeaderPerTerm extends Check {
        private final Checks checks;
        private final Map<Long, ReplicaId> leadersByTerm = new HashMap<>();

        OneLeaderPerTerm(Checks checks) {
            this.checks = checks;
        }

        @Override
        void onElected(SimulatedNode node) {
            ReplicaId other = leadersByTerm.putIfAbsent(node.core().term(), node.id());
            if (other != null) {
                throw checks.violation(
                        node, "E1 two leaders in term " + node.core().term() + ", the other one " + other);
            }
        }
    }

    /**
     * E2: an entry is told by index and term, and so is the one before it. By induction logs that agree at one place
     * agree in everything before it.
     */
    private static final class LogsMatch extends Check {
        private final Checks checks;
        private final Map<Long, ObservedEntry> observedEntries = new HashMap<>();

        private record ObservedEntry(EntryType type, int crc, long prevTerm) {

            boolean matches(ObservedEntry other) {
                return type == other.type
                        && crc == other.crc
                        && (prevTerm == other.prevTerm || prevTerm == -1 || other.prevTerm == -1);
            }
        }

        LogsMatch(Checks checks) {
            this.checks = checks;
        }

        @Override
        void onAppended(SimulatedNode node, LogEntry entry, long prevTerm) {
            ObservedEntry now = new ObservedEntry(entry.type(), entry.payloadCrc(), prevTerm);
            long slot = entry.term() << 32 | entry.index();
            ObservedEntry before = observedEntries.get(slot);
            if (before == null || before.prevTerm == -1) {
                observedEntries.put(slot, now);
            }
            if (before != null && !before.matches(now)) {
                throw checks.violation(node, "E2 " + entry + " is " + now + " here and " + before + " elsewhere");
            }
        }
    }

    /** E3. With E2, a leader that has the last committed entry has all of them. */
    private static final class LeaderIsComplete extends Check {
        private final Checks checks;

        LeaderIsComplete(Checks checks) {
            this.checks = checks;
        }

        @Override
        void onElected(SimulatedNode node) {
            long index = checks.committedIndex();
            // A leader that is elected late in real time, by votes of long ago, may lead a term that is over already.
            if (index > 0 && node.core().term() > checks.committedTerm(index)) {
                long term = index > node.core().lastIndex() ? -1 : node.termAt(index);
                if (term != checks.committedTerm(index)) {
                    throw checks.violation(
                            node,
                            "E3 leader of term " + node.core().term() + " has term " + term + " at committed index "
                                    + index + ", not " + checks.committedTerm(index));
                }
            }
        }
    }

    /** E5. */
    private static final class LeaderOnlyAppends extends Check {
        private final Checks checks;
        private final long[] leaderTerms;
        private final long[] lastIndex;

        LeaderOnlyAppends(RaftSimulation simulation, Checks checks) {
            this.checks = checks;
            this.leaderTerms = new long[simulation.nodeCount()];
            this.lastIndex = new long[simulation.nodeCount()];
        }

        @Override
        void onStarted(SimulatedNode node) {
            leaderTerms[node.nodeIndex()] = 0;
        }

        @Override
        void afterStep(SimulatedNode node) {
            int i = node.nodeIndex();
            RaftCore core = node.core();
            long leading = core.role() == RaftRole.LEADER ? core.term() : 0;
            if (leading != 0 && leading == leaderTerms[i] && core.lastIndex() < lastIndex[i]) {
                throw checks.violation(node, "E5 leader's log shrank from " + lastIndex[i]);
            }
            leaderTerms[i] = leading;
            lastIndex[i] = core.lastIndex();
        }
    }

    /** E6. */
    private static final class CommittedMeansDurableOnAMajority extends Check {
        private final RaftSimulation simulation;
        private final Checks checks;
        /** The memberships after the previous iteration, under which this one may have committed entries. */
        private final List<Optional<Membership>> previousMemberships;

        CommittedMeansDurableOnAMajority(RaftSimulation simulation, Checks checks) {
            this.simulation = simulation;
            this.checks = checks;
            this.previousMemberships = new ArrayList<>(Collections.nCopies(simulation.nodeCount(), Optional.empty()));
        }

        @Override
        void afterStep(SimulatedNode node) {
            previousMemberships.set(node.nodeIndex(), node.membership());
        }

        @Override
        void onCommitted(SimulatedNode node, long index, long term) {
            Membership now = node.membership().orElseThrow();
            Optional<Membership> earlier = previousMemberships.get(node.nodeIndex());
            boolean fine = countDurableCopies(now, index, term) >= now.majority()
                    || earlier.filter(m -> countDurableCopies(m, index, term) >= m.majority())
                            .isPresent();
            if (!fine) {
                throw checks.violation(
                        node,
                        "E6 entry " + index + " of term " + term + " is committed and durable on "
                                + countDurableCopies(now, index, term) + " of " + now);
            }
        }

        private int countDurableCopies(Membership membership, long index, long term) {
            int holders = 0;
            for (RaftMember voter : membership.voters()) {
                if (simulation.node(voter.id()).everStored(index, term)) {
                    holders++;
                }
            }
            return holders;
        }
    }

    /** E7 and R1: no replica is told of a vote that is not on disk, and there is one vote per term. */
    private static final class OneVotePerTerm extends Check {
        private final Checks checks;
        private final Map<Long, ReplicaId> votes;

        OneVotePerTerm(Checks checks, Map<Long, ReplicaId> votes) {
            this.checks = checks;
            this.votes = votes;
        }

        @Override
        void onSent(SimulatedNode node, ReplicaId to, RaftMessage message) {
            if (message instanceof VoteRequest m && !m.preVote()) {
                checkVote(node, m.term(), node.id());
            } else if (message instanceof VoteResponse m && !m.preVote() && m.granted()) {
                checkVote(node, m.term(), to);
            } else if (message instanceof AppendResponse || message instanceof HeartbeatResponse) {
                if (message instanceof AppendResponse
                        && node.durability().hardState().term() < message.term()) {
                    throw checks.violation(
                            node,
                            "R1 answer of term " + message.term() + ", on disk is "
                                    + node.durability().hardState());
                }
            }
        }

        private void checkVote(SimulatedNode node, long term, ReplicaId candidate) {
            HardState durable = node.durability().hardState();
            boolean onDisk = durable.term() > term
                    || (durable.term() == term
                            && durable.votedFor().filter(candidate::equals).isPresent());
            if (!onDisk) {
                throw checks.violation(
                        node, "R1 vote for " + candidate + " in term " + term + ", but on disk is " + durable);
            }
            ReplicaId earlier = votes.putIfAbsent(Rules.voteKey(node.id(), term), candidate);
            if (earlier != null && !earlier.equals(candidate)) {
                throw checks.violation(node, "E7 votes for " + earlier + " and " + candidate + " in term " + term);
            }
        }
    }

    /** E8, E9. */
    private static final class TermAndCommitAreMonotonic extends Check {
        private final Checks checks;
        private final long[] terms;
        private final long[] commitIndexes;

        TermAndCommitAreMonotonic(RaftSimulation simulation, Checks checks) {
            this.checks = checks;
            this.terms = new long[simulation.nodeCount()];
            this.commitIndexes = new long[simulation.nodeCount()];
        }

        @Override
        void onStarted(SimulatedNode node) {
            commitIndexes[node.nodeIndex()] = 0;
        }

        @Override
        void afterStep(SimulatedNode node) {
            int i = node.nodeIndex();
            RaftCore core = node.core();
            if (core.term() < terms[i] && !node.corruptible()) {
                // A crash may forget a term that was never on disk, but no other replica was told of it.
                checks.require(core.term() >= node.durability().hardState().term(), node, "E8 term");
            }
            if (core.commitIndex() < commitIndexes[i]) {
                throw checks.violation(node, "E8 commit index fell from " + commitIndexes[i]);
            }
            // While a snapshot is installed, state and log are ahead of what the core knows of.
            if (core.commitIndex() > core.lastIndex()
                    || (node.appliedIndex() > core.commitIndex() && !core.isInstallingSnapshot())) {
                throw checks.violation(node, "E9 applied <= commit <= last");
            }
            if (core.durableIndex() > node.durability().syncedIndex() && !core.isInstallingSnapshot()) {
                throw checks.violation(
                        node,
                        "E9 durable " + core.durableIndex() + " beyond what was synced, "
                                + node.durability().syncedIndex());
            }
            terms[i] = core.term();
            commitIndexes[i] = core.commitIndex();
        }

        /** The disk follows memory late: the index may be committed by now, with another entry. */
        @Override
        void onTruncating(SimulatedNode node, long fromIndex) {
            if (fromIndex <= checks.committedIndex()
                    && node.durability().termAt(fromIndex) == checks.committedTerm(fromIndex)) {
                throw checks.violation(node, "R17 truncation of committed entries from " + fromIndex);
            }
        }
    }

    /** E9: an acknowledgement tells of entries that are on this disk. */
    private static final class AckedEntriesAreStored extends Check {
        private final Checks checks;

        AckedEntriesAreStored(Checks checks) {
            this.checks = checks;
        }

        @Override
        void onSent(SimulatedNode node, ReplicaId to, RaftMessage message) {
            if (message instanceof AppendResponse m && !m.rejected()) {
                if (node.durability().hardState().term() == m.term()
                        && m.index() > node.durability().syncedIndex()) {
                    throw checks.violation(
                            node,
                            "E9 acknowledges " + m + " beyond what was synced, "
                                    + node.durability().syncedIndex());
                }
            } else if (message instanceof HeartbeatResponse m
                    && m.durableIndex() > node.durability().syncedIndex()) {
                throw checks.violation(node, "E9 claims " + m);
            }
        }
    }

    /** R7: a leader got the votes of a majority, and really got them. */
    private static final class LeaderHasItsVotes extends Check {
        private final RaftSimulation simulation;
        private final Checks checks;
        private final Map<Long, ReplicaId> votes;

        LeaderHasItsVotes(RaftSimulation simulation, Checks checks, Map<Long, ReplicaId> votes) {
            this.simulation = simulation;
            this.checks = checks;
            this.votes = votes;
        }

        @Override
        void onElected(SimulatedNode node) {
            int count = 0;
            Membership membership = node.membership().orElseThrow();
            for (RaftMember member : membership.voters()) {
                SimulatedNode voter = simulation.node(member.id());
                ReplicaId candidate = voter == node
                        ? voter.durability()
                                .hardState()
                                .votedFor()
                                .filter(v -> voter.durability().hardState().term()
                                        == node.core().term())
                                .orElse(null)
                        : votes.get(voteKey(voter.id(), node.core().term()));
                if (node.id().equals(candidate)) {
                    count++;
                }
            }
            if (count < membership.majority()) {
                throw checks.violation(node, "R7 leads term " + node.core().term() + " with " + count + " votes");
            }
        }
    }

    /** R14, figure 8 of the Raft paper. */
    private static final class LeaderCommitsByItsOwnTerm extends Check {
        private final Checks checks;
        private final long[] commitIndexes;

        LeaderCommitsByItsOwnTerm(RaftSimulation simulation, Checks checks) {
            this.checks = checks;
            this.commitIndexes = new long[simulation.nodeCount()];
        }

        @Override
        void onStarted(SimulatedNode node) {
            commitIndexes[node.nodeIndex()] = node.core().commitIndex();
        }

        @Override
        void onElected(SimulatedNode node) {
            // The node may have committed entries as a follower in the same iteration.
            commitIndexes[node.nodeIndex()] = node.core().commitIndex();
        }

        @Override
        void afterStep(SimulatedNode node) {
            int i = node.nodeIndex();
            RaftCore core = node.core();
            if (core.commitIndex() > commitIndexes[i]) {
                if (core.role() == RaftRole.LEADER && node.termAt(core.commitIndex()) != core.term()) {
                    throw checks.violation(
                            node,
                            "R14 leader of term " + core.term() + " committed " + core.commitIndex() + " of term "
                                    + node.termAt(core.commitIndex()));
                }
                commitIndexes[i] = core.commitIndex();
            }
        }
    }

    /**
     * R19: what the leader counts as a peer's match is on that peer's disk. Holds for the newest leader; an older one
     * may remember what is replaced by now.
     */
    private static final class MatchIndexIsAccurate extends Check {
        private final RaftSimulation simulation;
        private final Checks checks;

        MatchIndexIsAccurate(RaftSimulation simulation, Checks checks) {
            this.simulation = simulation;
            this.checks = checks;
        }

        @Override
        void afterStep(SimulatedNode node) {
            RaftCore core = node.core();
            if (core.role() != RaftRole.LEADER || core.term() < checks.highestLeaderTerm()) {
                return;
            }
            for (PeerStatus peer : core.peers()) {
                SimulatedNode other = simulation.node(peer.id());
                long match = peer.matchIndex();
                if (match > 0
                        && !other.corruptible()
                        && !other.isWiped()
                        && !other.durability().hardState().highestLogEnd().isUnknown()
                        && !other.durability().hasSyncedEntry(match, node.termAt(match))) {
                    throw checks.violation(
                            node,
                            "R19 counts entry " + match + " of term " + node.termAt(match)
                                    + " as replica " + peer.id() + "'s, which has term "
                                    + other.durability().termAt(match)
                                    + ", synced up to " + other.durability().syncedIndex());
                }
            }
        }
    }

    /** R11, R18: appends and heartbeats are said by the leader of their term, and offer nothing uncommitted. */
    private static final class LeaderSendsInItsTerm extends Check {
        private final Checks checks;

        LeaderSendsInItsTerm(Checks checks) {
            this.checks = checks;
        }

        @Override
        void onSent(SimulatedNode node, ReplicaId to, RaftMessage message) {
            boolean leaders = message instanceof AppendRequest || message instanceof Heartbeat;
            if (leaders
                    && message.term() != node.lastLeaderTerm()
                    && node.core().term() != message.term()) {
                throw checks.violation(node, "R11 sends " + message + " but leads no such term");
            }
        }
    }

    /** E10: R49, R50. What a leader appends of its own accord differs by one voter from what is committed. */
    private static final class MembershipChangesOneByOne extends Check {
        private final Checks checks;
        private final long[] lastMembershipIndexes;
        private final List<Optional<Membership>> lastMemberships;

        MembershipChangesOneByOne(RaftSimulation simulation, Checks checks) {
            this.checks = checks;
            this.lastMembershipIndexes = new long[simulation.nodeCount()];
            this.lastMemberships = new ArrayList<>(Collections.nCopies(simulation.nodeCount(), Optional.empty()));
        }

        @Override
        void onStarted(SimulatedNode node) {
            lastMemberships.set(node.nodeIndex(), Optional.empty());
        }

        @Override
        void afterStep(SimulatedNode node) {
            int i = node.nodeIndex();
            RaftCore core = node.core();
            Optional<IndexedMembership> now = core.membership();
            long index = now.map(IndexedMembership::index).orElse(0L);
            if (index != lastMembershipIndexes[i]
                    && lastMemberships.get(i).isPresent()
                    && core.role() == RaftRole.LEADER
                    && node.termAt(index) == core.term()) {
                long commit = core.commitIndex();
                if (node.termAt(commit) != core.term()) {
                    throw checks.violation(node, "E10 R49 changes the membership before an entry of its term stands");
                }
                if (lastMembershipIndexes[i] > commit) {
                    throw checks.violation(node, "E10 R50 changes the membership before the last change is committed");
                }
                if (countChangedVoters(
                                lastMemberships.get(i).get(), now.orElseThrow().membership())
                        > 1) {
                    throw checks.violation(node, "E10 R50 changes two voters at once");
                }
            }
            lastMembershipIndexes[i] = index;
            lastMemberships.set(i, now.map(IndexedMembership::membership));
        }

        private static int countChangedVoters(Membership before, Membership after) {
            int count = 0;
            for (RaftMember voter : before.voters()) {
                count += after.voter(voter.id()).isEmpty() ? 1 : 0;
            }
            for (RaftMember voter : after.voters()) {
                count += before.voter(voter.id()).isEmpty() ? 1 : 0;
            }
            return count;
        }
    }

    /** E13: non-members send nothing; learners and removed replicas do not campaign (R36, R53). */
    private static final class OnlyMembersSend extends Check {
        private final Checks checks;

        OnlyMembersSend(Checks checks) {
            this.checks = checks;
        }

        @Override
        void onSent(SimulatedNode node, ReplicaId to, RaftMessage message) {
            if (node.core().membership().isEmpty()
                    || (node.isNonMember() && node.membership().isPresent())) {
                throw checks.violation(node, "E13 is a non-member and sends " + message);
            }
            if (message instanceof VoteRequest m && m.preVote() && !mayLead(node)) {
                throw checks.violation(node, "E13 is no voter and sends " + message);
            }
        }

        @Override
        void onElected(SimulatedNode node) {
            if (!mayLead(node)) {
                throw checks.violation(node, "E13 is no voter and leads");
            }
        }

        /** A voter. Also a replica that was removed, until it knows that the removal is committed (R50). */
        private static boolean mayLead(SimulatedNode node) {
            RaftCore core = node.core();
            Optional<IndexedMembership> now = core.membership();
            return isVoter(now, node)
                    || (now.isPresent()
                            && now.get().index() > core.commitIndex()
                            && isVoter(core.membershipAt(now.get().index() - 1), node));
        }

        private static boolean isVoter(Optional<IndexedMembership> config, SimulatedNode node) {
            return config.filter(c -> c.membership().voter(node.id()).isPresent())
                    .isPresent();
        }
    }

    /** E15: a replica whose log is whole uses the newest membership in it, in the core and in the store. */
    private static final class MembershipIsThatOfTheLog extends Check {
        private final Checks checks;

        /** One instance for each distinct membership. Comparing all members after every event would be slow. */
        private final Map<Membership, Membership> internedMemberships = new HashMap<>();

        private final IdentityHashMap<Membership, Membership> internedByIdentity = new IdentityHashMap<>();

        MembershipIsThatOfTheLog(Checks checks) {
            this.checks = checks;
        }

        @Override
        void afterStep(SimulatedNode node) {
            RaftCore core = node.core();
            if (core.isInstallingSnapshot() || !core.isLogIntact()) {
                return;
            }
            long index = Math.min(core.commitIndex(), core.durableIndex());
            Optional<IndexedMembership> committed = checks.membershipAt(index);
            requireMembershipNotOlder(node, committed, core.membershipAt(index), "knows");
            if (!node.durability().isCorrupt()) {
                List<IndexedMembership> onDisk = node.durability().memberships();
                Optional<IndexedMembership> newest = newestMembershipUpTo(index, onDisk);
                requireMembershipNotOlder(node, committed, newest, "stores");
                requireMembershipNotOlder(
                        node,
                        newestMembershipUpTo(core.durableIndex(), onDisk),
                        core.membershipAt(core.durableIndex()),
                        "uses, besides what it stores,");
            }
        }

        private static Optional<IndexedMembership> newestMembershipUpTo(
                long index, List<IndexedMembership> memberships) {
            for (int i = memberships.size() - 1; i >= 0; i--) {
                if (memberships.get(i).index() <= index) {
                    return Optional.of(memberships.get(i));
                }
            }
            return Optional.empty();
        }

        private Membership internMembership(IndexedMembership indexed) {
            Membership interned = internedByIdentity.get(indexed.membership());
            if (interned == null) {
                interned = internedMemberships.computeIfAbsent(indexed.membership(), first -> first);
                internedByIdentity.put(indexed.membership(), interned);
            }
            return interned;
        }

        private void requireMembershipNotOlder(
                SimulatedNode node,
                Optional<IndexedMembership> expected,
                Optional<IndexedMembership> actual,
                String verb) {
            if (expected.isPresent()
                    && (actual.isEmpty()
                            || actual.get().index() < expected.get().index()
                            || (actual.get().index() == expected.get().index()
                                    && !internMembership(actual.get()).equals(internMembership(expected.get()))))) {
                throw checks.violation(node, "E15 " + verb + " membership " + actual + ", in the log is " + expected);
            }
        }
    }

    /** R41. */
    private static final class AppliedMeansDurableHere extends Check {
        private final Checks checks;

        AppliedMeansDurableHere(Checks checks) {
            this.checks = checks;
        }

        @Override
        void onApplied(SimulatedNode node, LogEntry entry) {
            if (!node.durability().hasSyncedEntry(entry.index(), entry.term())) {
                throw checks.violation(node, "R41 applied " + entry + " before it was durable here");
            }
        }
    }
}
