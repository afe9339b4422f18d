package io.argosy.raft.core;

import io.argosy.raft.ReplicaId;
import java.util.HashSet;
import java.util.Set;

/**
 * Counts the votes of one election round. Only an explicit grant counts, and this replica's own vote counts once it is
 * durable (R1, R7).
 *
 * <p>A voter may reject the candidate because its own log is longer, although its extra entries are corrupt
 * (LOST_MORE). Such voters are tracked separately.
 */
final class VoteTally {

    private final Set<ReplicaId> voters;
    private final Set<ReplicaId> grantedVoters = new HashSet<>();
    private final Set<ReplicaId> votersWithLostEntries = new HashSet<>();
    private final Set<ReplicaId> respondedVoters = new HashSet<>();

    VoteTally(Set<ReplicaId> voters) {
        this.voters = voters;
    }

    void recordGrantedVote(ReplicaId voter) {
        if (voters.contains(voter)) {
            grantedVoters.add(voter);
        }
    }

    void recordVoterWithLostEntries(ReplicaId voter) {
        if (voters.contains(voter)) {
            votersWithLostEntries.add(voter);
        }
    }

    boolean hasLostEntries(ReplicaId voter) {
        return votersWithLostEntries.contains(voter) && !grantedVoters.contains(voter);
    }

    void recordResponse(ReplicaId voter) {
        respondedVoters.add(voter);
    }

    /** Returns whether the voter has not responded yet. */
    boolean awaitsResponseFrom(ReplicaId voter) {
        return voters.contains(voter) && !respondedVoters.contains(voter);
    }

    /**
     * Returns whether it is certain that no voter has a readable entry that the candidate lacks. Every voter must have
     * either granted its vote, or reported that its extra entries are corrupt.
     */
    boolean noVoterHasMoreEntries() {
        return !voters.isEmpty()
                && voters.stream()
                        .allMatch(voter -> grantedVoters.contains(voter) || votersWithLostEntries.contains(voter));
    }

    boolean hasWon() {
        return grantedVoters.size() >= voters.size() / 2 + 1;
    }
}
