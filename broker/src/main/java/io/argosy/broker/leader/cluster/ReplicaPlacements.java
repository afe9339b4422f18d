package io.argosy.broker.leader.cluster;

import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.route.Placement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** Learns from the other replicas of this broker group where they run, and whether an operator chose the leader. Thread-safe. */
public final class ReplicaPlacements {
    private static final int POLLS_PER_REFRESH = 4;

    /** A placement changes only with a restart, and the manual term with the term. Refreshes are rare this long after either. */
    private static final int POLLS_PER_RARE_REFRESH = 20;

    /** The leader sees each restart as a change of the unresponsive replicas. */
    private record Situation(long term, List<ReplicaId> unresponsive) {}

    /** @param placement {@link Placement#UNKNOWN} from an older version */
    public record Report(Placement placement, long manualTerm) {}

    private final Function<ReplicaId, Placement> configured;
    private final Map<ReplicaId, Placement> reported = new ConcurrentHashMap<>();
    private final AtomicLong manualTerm = new AtomicLong();
    private Situation situation = new Situation(0, List.of());
    private long pollsSinceChange;

    /** @param configured applies to this replica, and to each other one until it reports */
    public ReplicaPlacements(Function<ReplicaId, Placement> configured) {
        this.configured = configured;
    }

    public Placement of(ReplicaId id) {
        Placement placement = reported.getOrDefault(id, Placement.UNKNOWN);
        return placement.equals(Placement.UNKNOWN) ? configured.apply(id) : placement;
    }

    /** Returns whether the other replica has responded, and its version knows placements. */
    public boolean hasReported(ReplicaId id) {
        return !reported.getOrDefault(id, Placement.UNKNOWN).equals(Placement.UNKNOWN);
    }

    /** Returns the latest term that an operator's leadership transfer began, or 0. */
    public long manualTerm() {
        return manualTerm.get();
    }

    public void recordManualTerm(long term) {
        manualTerm.accumulateAndGet(term, Math::max);
    }

    /** Call it about twice a second, from one thread. An unreachable replica keeps its last report. */
    public void poll(RaftStatus status, Function<ReplicaId, CompletableFuture<Report>> fetcher) {
        var current = new Situation(
                status.term(),
                status.peers().stream()
                        .filter(peer -> status.isLeader() && peer.unresponsive())
                        .map(RaftStatus.PeerStatus::id)
                        .toList());
        if (!current.equals(situation)) {
            situation = current;
            pollsSinceChange = 0;
        }
        int interval = pollsSinceChange < POLLS_PER_RARE_REFRESH ? POLLS_PER_REFRESH : POLLS_PER_RARE_REFRESH;
        boolean refresh = pollsSinceChange++ % interval == 0;
        status.membership().stream()
                .flatMap(membership -> membership.members().stream())
                .map(RaftMember::id)
                .filter(id -> !id.equals(status.self()) && (refresh || !reported.containsKey(id)))
                .forEach(id -> {
                    var _ = fetcher.apply(id).thenAccept(report -> {
                        recordManualTerm(report.manualTerm);
                        reported.put(id, report.placement);
                    });
                });
    }
}
