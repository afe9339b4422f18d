package io.argosy.raft.core;

import io.argosy.raft.Membership;
import java.util.List;
import java.util.Optional;

/**
 * The Raft state that is loaded from disk at startup.
 *
 * @param memberships the known memberships with their log indexes, oldest first; empty if the replica belongs to no group.
 *     The oldest may come from a trimmed entry, if it was still in effect at the log's first index
 * @param firstIndex the lowest index in the log, or {@code lastIndex + 1} if the log is empty
 * @param lastIndex the highest index in the log, or 0 if nothing was ever written
 * @param terms each term with its first index, in ascending order. The list also covers the entry just before the log's
 *     first index, unless corruption has made that entry's term unknown
 * @param appliedIndex the last index that the state machine has durably applied, which is therefore known to be
 *     committed
 * @param electable false while the log has corrupt entries; the replica then votes as if it had them, but does not
 *     campaign
 */
public record RestoredRaftState(
        HardState hardState,
        List<IndexedMembership> memberships,
        long firstIndex,
        long lastIndex,
        List<TermStart> terms,
        long appliedIndex,
        boolean electable) {

    public RestoredRaftState {
        terms = List.copyOf(terms);
        memberships = List.copyOf(memberships);
    }

    /** Returns the last membership in the log, or empty if this replica belongs to no Raft group. */
    public Optional<IndexedMembership> membership() {
        return memberships.isEmpty() ? Optional.empty() : Optional.of(memberships.get(memberships.size() - 1));
    }

    public record TermStart(long firstIndex, long term) {}

    public record IndexedMembership(long index, Membership membership) {}
}
