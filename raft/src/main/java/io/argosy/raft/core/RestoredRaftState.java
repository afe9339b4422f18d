package io.argosy.raft.core;

import io.argosy.raft.Membership;
import java.util.List;
import java.util.Optional;

/**
 * The state that the core restores from storage at startup.
 *
 * @param configs the memberships in the log, in ascending order, starting with the one in effect at {@code firstIndex -
 *     1} or later; empty for a store without a group
 * @param firstIndex the lowest index in the log, or {@code lastIndex + 1} if the log is empty
 * @param lastIndex the highest index in the log, or 0 if nothing was ever written
 * @param terms the first index of each term, in ascending order; the first element covers {@code firstIndex - 1} unless
 *     that term is lost
 * @param appliedIndex the index that is durable in the state machine, and therefore known to be committed
 * @param electable false while the log has corrupt entries; the replica then votes as if it had them, but does not
 *     campaign
 */
public record RestoredRaftState(
        HardState hardState,
        List<IndexedMembership> configs,
        long firstIndex,
        long lastIndex,
        List<TermStart> terms,
        long appliedIndex,
        boolean electable) {

    public RestoredRaftState {
        terms = List.copyOf(terms);
        configs = List.copyOf(configs);
    }

    /** Returns the last membership in the log, or empty for a store without a group. */
    public Optional<IndexedMembership> membership() {
        return configs.isEmpty() ? Optional.empty() : Optional.of(configs.get(configs.size() - 1));
    }

    public record TermStart(long firstIndex, long term) {}

    public record IndexedMembership(long index, Membership membership) {}
}
