package io.argosy.raft.core;

import io.argosy.raft.Membership;
import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The membership entries in the Raft log, in log order. The latest membership is in effect even if it is uncommitted
 * (Raft dissertation, 4.1), and truncating its entry restores the previous membership (R50). There can be several
 * uncommitted memberships, from different terms.
 */
final class MembershipHistory {

    private final ArrayList<IndexedMembership> entries;

    MembershipHistory(List<IndexedMembership> entries) {
        this.entries = new ArrayList<>(entries);
    }

    /** Returns the membership in effect, or empty while this replica belongs to no Raft group. */
    Optional<IndexedMembership> current() {
        return entries.isEmpty() ? Optional.empty() : Optional.of(entries.get(entries.size() - 1));
    }

    /** Returns the log index of the membership in effect, or 0 if there is none. */
    long currentIndex() {
        return entries.isEmpty() ? 0 : entries.get(entries.size() - 1).index();
    }

    /** Returns the membership that was in effect at the index, if it is still known (R25). */
    Optional<IndexedMembership> at(long index) {
        for (int i = entries.size() - 1; i >= 0; i--) {
            if (entries.get(i).index() <= index) {
                return Optional.of(entries.get(i));
            }
        }
        return Optional.empty();
    }

    void append(long index, Membership membership) {
        if (index <= currentIndex()) {
            throw new InvariantViolation("membership at " + index + " follows one at " + currentIndex());
        }
        entries.add(new IndexedMembership(index, membership));
    }

    /**
     * Replaces the known memberships up to the given index with those read from the disk after a log repair. This is
     * needed because a repaired entry may contain a membership that was unreadable while the entry was corrupt. Returns
     * whether the membership in effect has changed.
     */
    boolean replaceUpTo(List<IndexedMembership> onDisk, long upTo) {
        Optional<IndexedMembership> before = current();
        List<IndexedMembership> learned = new ArrayList<>();
        onDisk.stream().filter(c -> c.index() <= upTo).forEach(learned::add);
        if (learned.isEmpty()) {
            return false;
        }
        entries.stream().filter(c -> c.index() > upTo).forEach(learned::add);
        entries.clear();
        entries.addAll(learned);
        return !current().equals(before);
    }

    /** Removes the memberships at and after the index. Returns whether the membership in effect has changed. */
    boolean truncateFrom(long index) {
        boolean changed = false;
        while (!entries.isEmpty() && currentIndex() >= index) {
            entries.remove(entries.size() - 1);
            changed = true;
        }
        if (changed && entries.isEmpty()) {
            throw new InvariantViolation("truncation from " + index + " leaves no membership");
        }
        return changed;
    }

    /** Resets the history to the membership of an installed snapshot (R25). */
    void resetTo(IndexedMembership config) {
        entries.clear();
        entries.add(config);
    }

    /**
     * Discards the memberships that a newer one replaced at or before the given index. The log can no longer be
     * truncated below that index, so they can never take effect again.
     */
    void discardBelow(long index) {
        while (entries.size() > 1 && entries.get(1).index() <= index) {
            entries.remove(0);
        }
    }
}
