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

    private final ArrayList<IndexedMembership> configs;

    MembershipHistory(List<IndexedMembership> configs) {
        this.configs = new ArrayList<>(configs);
    }

    /** Returns the membership in effect, or empty while this replica belongs to no Raft group. */
    Optional<IndexedMembership> current() {
        return configs.isEmpty() ? Optional.empty() : Optional.of(configs.get(configs.size() - 1));
    }

    /** Returns the log index of the membership in effect, or 0 if there is none. */
    long currentIndex() {
        return configs.isEmpty() ? 0 : configs.get(configs.size() - 1).index();
    }

    /** Returns the membership that was in effect at the index, if it is still known (R25). */
    Optional<IndexedMembership> at(long index) {
        for (int i = configs.size() - 1; i >= 0; i--) {
            if (configs.get(i).index() <= index) {
                return Optional.of(configs.get(i));
            }
        }
        return Optional.empty();
    }

    void append(long index, Membership membership) {
        if (index <= currentIndex()) {
            throw new InvariantViolation("membership at " + index + " follows one at " + currentIndex());
        }
        configs.add(new IndexedMembership(index, membership));
    }

    /**
     * Replaces the known memberships up to the given index with those read from the disk after a log repair. This is
     * needed because a repaired entry may contain a membership that was unreadable while the entry was corrupt. Returns
     * whether the membership in effect has changed.
     */
    boolean learn(List<IndexedMembership> onDisk, long upTo) {
        Optional<IndexedMembership> before = current();
        List<IndexedMembership> learned = new ArrayList<>();
        onDisk.stream().filter(c -> c.index() <= upTo).forEach(learned::add);
        if (learned.isEmpty()) {
            return false;
        }
        configs.stream().filter(c -> c.index() > upTo).forEach(learned::add);
        configs.clear();
        configs.addAll(learned);
        return !current().equals(before);
    }

    /** Removes the memberships at and after the index. Returns whether the membership in effect has changed. */
    boolean truncateFrom(long index) {
        boolean changed = false;
        while (!configs.isEmpty() && currentIndex() >= index) {
            configs.remove(configs.size() - 1);
            changed = true;
        }
        if (changed && configs.isEmpty()) {
            throw new InvariantViolation("truncation from " + index + " leaves no membership");
        }
        return changed;
    }

    /** Resets the history to the membership of an installed snapshot (R25). */
    void resetTo(IndexedMembership config) {
        configs.clear();
        configs.add(config);
    }

    /**
     * Discards the memberships that a newer one replaced at or before the given index. The log can no longer be
     * truncated below that index, so they can never take effect again.
     */
    void forgetBelow(long index) {
        while (configs.size() > 1 && configs.get(1).index() <= index) {
            configs.remove(0);
        }
    }
}
