package io.argosy.raft.sim;

import io.argosy.raft.EntryType;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftRole;
import io.argosy.raft.ReplicaId;
import io.argosy.raft.core.RaftCore;
import io.argosy.raft.core.RaftMessage;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.storage.SnapshotManifest;
import io.argosy.raft.transport.BulkTransferMessages;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Hands events to all checks, and keeps what is true for certain: the committed entries. */
final class Checks {

    private final RaftSimulation simulation;
    private final Check[] checks;
    private long[] committedTerms = new long[1024];
    private int[] committedEntryCrcs = new int[1024];
    private boolean[] committedCrcKnown = new boolean[1024];
    private long committedIndex;
    private long highestLeaderTerm;
    private final TreeMap<Long, Membership> memberships = new TreeMap<>();

    Checks(RaftSimulation simulation) {
        this.simulation = simulation;
        this.checks = Rules.allChecks(simulation, this).toArray(Check[]::new);
    }

    void require(boolean holds, SimulatedNode node, String rule) {
        if (!holds) {
            throw new Violation(rule + " at replica " + node.id() + "; " + simulation.describe());
        }
    }

    /** For messages that cost more than a constant. */
    Violation violation(SimulatedNode node, String rule) {
        return new Violation(rule + " at replica " + node.id() + "; " + simulation.describe());
    }

    /** Highest index that any replica knew to be committed. */
    long committedIndex() {
        return committedIndex;
    }

    long committedTerm(long index) {
        return committedTerms[(int) index];
    }

    boolean isCommitted(long index, long term) {
        return index <= committedIndex && committedTerms[(int) index] == term;
    }

    /** Highest term that ever had a leader. */
    long highestLeaderTerm() {
        return highestLeaderTerm;
    }

    void onStarted(SimulatedNode node) {
        for (Check check : checks) {
            check.onStarted(node);
        }
    }

    void afterStep(SimulatedNode node) {
        RaftCore core = node.core();
        while (committedIndex < core.commitIndex()) {
            long index = committedIndex + 1;
            long term = node.termAt(index);
            if (index >= committedTerms.length) {
                committedTerms = Arrays.copyOf(committedTerms, committedTerms.length * 2);
                committedEntryCrcs = Arrays.copyOf(committedEntryCrcs, committedTerms.length);
                committedCrcKnown = Arrays.copyOf(committedCrcKnown, committedTerms.length);
            }
            committedTerms[(int) index] = term;
            committedIndex = index;
            for (Check check : checks) {
                check.onCommitted(node, index, term);
            }
        }
        if (core.role() == RaftRole.LEADER && node.lastLeaderTerm() != core.term()) {
            node.onBecameLeader(core.term());
            highestLeaderTerm = Math.max(highestLeaderTerm, core.term());
            simulation.statistics().elections++;
            for (Check check : checks) {
                check.onElected(node);
            }
        }
        for (Check check : checks) {
            check.afterStep(node);
        }
    }

    void onSent(SimulatedNode node, ReplicaId to, RaftMessage message) {
        for (Check check : checks) {
            check.onSent(node, to, message);
        }
    }

    void onAppended(SimulatedNode node, LogEntry entry, long prevTerm) {
        for (Check check : checks) {
            check.onAppended(node, entry, prevTerm);
        }
    }

    void onTruncating(SimulatedNode node, long fromIndex) {
        for (Check check : checks) {
            check.onTruncating(node, fromIndex);
        }
    }

    /** E4: every replica shows and applies the same committed entry at an index. */
    void checkCommittedEntry(SimulatedNode node, LogEntry entry, String where) {
        int index = (int) entry.index();
        if (index > committedIndex) {
            throw violation(node, "E4 " + where + " shows " + entry + " but only " + committedIndex + " is committed");
        }
        if (committedTerms[index] != entry.term()) {
            throw violation(
                    node, "E4 " + where + " shows " + entry + " but committed is one of term " + committedTerms[index]);
        }
        // Computed from the payload, not taken from the header.
        int crc = LogEntry.crcOf(entry.payload());
        if (!committedCrcKnown[index]) {
            committedCrcKnown[index] = true;
            committedEntryCrcs[index] = crc;
        }
        if (committedEntryCrcs[index] != crc) {
            throw violation(node, "E4 " + where + " shows " + entry + " with other content");
        }
    }

    /** E10: R36, R37. */
    private void requireValidMembershipChange(SimulatedNode node, Membership before, Membership now) {
        require(now.retiredIds().containsAll(before.retiredIds()), node, "E10 R37 forgets used ids: " + now);
        for (RaftMember member : now.members()) {
            require(!before.isRetired(member.id()), node, "E10 R37 uses an id again: " + now);
            require(
                    !before.isMemberWithDifferentStoreUuid(member.id(), member.storeUuid()),
                    node,
                    "E10 R36 gives an id to another store: " + now);
        }
        simulation.statistics().membershipsCommitted++;
    }

    /** E4: log that one replica gives to another. */
    void checkServedEntries(SimulatedNode node, BulkTransferMessages.LogChunk part) {
        for (LogEntry entry : part.entries()) {
            if (entry.index() <= part.committedIndex()) {
                checkCommittedEntry(node, entry, "the giver of log");
            }
        }
    }

    /** The newest membership that is committed at or below the index, as far as any replica has applied. */
    Optional<IndexedMembership> membershipAt(long index) {
        return Optional.ofNullable(memberships.floorEntry(index))
                .map(e -> new IndexedMembership(e.getKey(), e.getValue()));
    }

    /** R25: a snapshot holds what was committed at its index. */
    void checkSnapshot(SimulatedNode node, SnapshotManifest snapshot) {
        long index = snapshot.index();
        if (index > committedIndex || committedTerms[(int) index] != snapshot.term()) {
            throw violation(
                    node,
                    "R25 offers a snapshot of index " + index + " and term " + snapshot.term()
                            + (index > committedIndex
                                    ? ", committed is " + committedIndex
                                    : ", which has term " + committedTerms[(int) index]));
        }
        Map.Entry<Long, Membership> expected = memberships.floorEntry(index);
        if (expected != null
                && !snapshot.membership()
                        .filter(c ->
                                c.index() == expected.getKey() && c.membership().equals(expected.getValue()))
                        .isPresent()) {
            throw violation(
                    node,
                    "R25 offers a snapshot of index " + index + " with membership " + snapshot.membership()
                            + ", which is " + expected);
        }
    }

    void onApplied(SimulatedNode node, LogEntry entry) {
        checkCommittedEntry(node, entry, "apply");
        if (entry.type() == EntryType.CONFIG && !memberships.containsKey(entry.index())) {
            Membership now = Membership.decode(entry.payload());
            if (!memberships.isEmpty()) {
                requireValidMembershipChange(node, memberships.lastEntry().getValue(), now);
            }
            memberships.put(entry.index(), now);
        }
        simulation.clients().onCommitted(node, entry);
        for (Check check : checks) {
            check.onApplied(node, entry);
        }
    }
}
