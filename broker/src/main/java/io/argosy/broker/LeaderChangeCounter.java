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
    private final ArrayDeque<Long> changeTimesNanos = new ArrayDeque<>();
    private Optional<ReplicaId> leader = Optional.empty();
    private long leaderTerm;

    LeaderChangeCounter(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** The first leader that this process sees does not count, but a re-election of the same leader does. */
    synchronized void onRoleChange(RoleChange change) {
        if (change.leader().isEmpty() || (change.leader().equals(leader) && change.term() == leaderTerm)) {
            return;
        }
        if (leader.isPresent()) {
            changeTimesNanos.add(nanoClock.getAsLong());
            if (changeTimesNanos.size() > COUNT_MAX) {
                changeTimesNanos.remove();
            }
        }
        leader = change.leader();
        leaderTerm = change.term();
    }

    synchronized int recentCount() {
        long sinceNanos = nanoClock.getAsLong() - WINDOW.toNanos();
        while (!changeTimesNanos.isEmpty() && changeTimesNanos.peek() - sinceNanos < 0) {
            changeTimesNanos.remove();
        }
        return changeTimesNanos.size();
    }
}
