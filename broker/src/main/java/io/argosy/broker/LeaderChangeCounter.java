package io.argosy.broker;

import io.argosy.raft.ReplicaId;
import io.argosy.raft.RoleChange;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Counts the leader changes that this replica has seen in the last ten minutes. Thread-safe. */
final class LeaderChangeCounter {

    static final Duration WINDOW = Duration.ofMinutes(10);

    private static final int COUNT_MAX = 10_000;

    private final LongSupplier nanoClock;
    private final ArrayDeque<Long> atNanos = new ArrayDeque<>();
    private Optional<ReplicaId> leader = Optional.empty();
    private long leaderTerm;

    LeaderChangeCounter(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /**
     * Records a role change. The first leader that this process sees does not count, but a re-election of the same
     * leader does.
     */
    synchronized void roleChanged(RoleChange change) {
        if (change.leader().isEmpty() || (change.leader().equals(leader) && change.term() == leaderTerm)) {
            return;
        }
        if (leader.isPresent()) {
            atNanos.add(nanoClock.getAsLong());
            if (atNanos.size() > COUNT_MAX) {
                atNanos.remove();
            }
        }
        leader = change.leader();
        leaderTerm = change.term();
    }

    synchronized int recentCount() {
        long sinceNanos = nanoClock.getAsLong() - WINDOW.toNanos();
        while (!atNanos.isEmpty() && atNanos.peek() - sinceNanos < 0) {
            atNanos.remove();
        }
        return atNanos.size();
    }
}
