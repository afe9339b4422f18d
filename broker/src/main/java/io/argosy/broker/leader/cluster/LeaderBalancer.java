package io.argosy.broker.leader.cluster;

import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Report;
import io.argosy.raft.IndexHistory;
import io.argosy.raft.Membership;
import io.argosy.raft.RaftMember;
import io.argosy.raft.RaftNode;
import io.argosy.raft.RaftStatus;
import io.argosy.raft.RaftStatus.PeerStatus;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.route.LeaderPlanner;
import io.argosy.wire.route.LeaderPlanner.Group;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides when this leader transfers its broker group to the machine that {@link LeaderPlanner} chooses (ADR 103). Not thread-safe. */
public final class LeaderBalancer {
    private static final Logger log = LoggerFactory.getLogger(LeaderBalancer.class);

    /** A plan must last for two surveys, so that it does not rest on an outdated report. */
    private static final long CONFIRMATION_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A failed transfer pauses sends too. The delay grows by this much with each attempt. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long LAG_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
    private static final long REPORT_AGE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);
    private static final long MANUAL_NANOS = TimeUnit.HOURS.toNanos(1);

    private record Seen(Group group, long atNanos) {}

    private final String name;
    private final long delayNanos;
    private final ReplicaPlacements placements;
    private final Map<String, Seen> others = new HashMap<>();
    private final Map<ReplicaId, Long> healthySinceNanos = new HashMap<>();
    private final IndexHistory commits = new IndexHistory(LAG_NANOS_MAX);
    private final Map<String, ReplicaId> candidates = new HashMap<>();
    private Optional<Long> createdNanos;
    private Optional<ReplicaId> target = Optional.empty();
    private long term;
    private long electedNanos;
    private long dueNanos;
    private int attempts;

    /** @param emptyAtNanos the start of this process, if it belonged to no broker group then */
    public LeaderBalancer(String name, Duration delay, ReplicaPlacements placements, Optional<Long> emptyAtNanos) {
        this.name = name;
        this.delayNanos = delay.toNanos();
        this.placements = placements;
        this.createdNanos = emptyAtNanos;
    }

    /** Returns the machines that may lead this broker group; none if its leader must stay. */
    public Set<String> candidates() {
        return Set.copyOf(candidates.keySet());
    }

    /** Plans with the latest survey, and starts a transfer that is due. Call it about twice a second. */
    public void balance(BrokerGroupCluster cluster, RaftNode node, long nowNanos) {
        List<Group> responsive =
                cluster.currentReports().flatMap(Report::toPlannerGroup).toList();
        Optional<ReplicaId> due = poll(node.status(), responsive, nowNanos);
        cluster.setLeaderCandidates(candidates());
        if (due.isPresent()) {
            var _ = node.operations()
                    .transferLeadership(due)
                    .whenComplete((result, failure) -> log.info(
                            "leadership transfer to balance the machines to={} result={}", due.get(), result, failure));
        }
    }

    /**
     * Returns the replica to which to transfer the leadership now, if any.
     *
     * @param responsive the other broker groups that respond
     */
    public Optional<ReplicaId> poll(RaftStatus status, List<Group> responsive, long nowNanos) {
        responsive.forEach(group -> others.put(group.name(), new Seen(group, nowNanos)));
        others.values().removeIf(seen -> nowNanos - seen.atNanos > REPORT_AGE_NANOS_MAX);
        candidates.clear();
        if (status.membership().isEmpty()) {
            createdNanos = Optional.of(nowNanos);
        }
        if (!status.isLeader() || status.membership().isEmpty()) {
            return Optional.empty();
        }
        if (term != status.term()) {
            term = status.term();
            electedNanos = nowNanos;
            target = Optional.empty();
            healthySinceNanos.clear();
        }
        Membership members = status.membership().get();
        findCandidates(status, nowNanos);
        if (members.voters().stream().map(RaftMember::priority).distinct().count() > 1
                || (placements.manualTerm() == term && nowNanos - electedNanos < MANUAL_NANOS)) {
            candidates.clear();
        }
        Optional<ReplicaId> planned = plan(status.self());
        if (!planned.equals(target)) {
            target = planned;
            dueNanos = nowNanos + CONFIRMATION_NANOS;
            attempts = 0;
        }
        // The replicas of a new broker group have all just started, so waiting gains nothing.
        boolean isNew = members.retiredIds().isEmpty()
                && createdNanos.filter(at -> nowNanos - at < delayNanos).isPresent();
        // A broker group that has just stopped responding may be moving to the same machine.
        boolean current = others.values().stream().allMatch(seen -> seen.atNanos == nowNanos);
        Optional<ReplicaId> due = target.filter(id -> current
                && nowNanos - dueNanos >= 0
                && (isNew || nowNanos - healthySinceNanos.getOrDefault(id, nowNanos) >= delayNanos));
        if (due.isPresent()) {
            attempts++;
            dueNanos = nowNanos + attempts * RETRY_NANOS;
        }
        return due;
    }

    /** Lag is measured against the commit index, because on a saturated link all followers are far from the log's end. */
    private void findCandidates(RaftStatus status, long nowNanos) {
        commits.add(status.commitIndex(), nowNanos);
        candidates.put(placements.of(status.self()).machine(), status.self());
        for (PeerStatus peer : status.peers()) {
            // A drained replica reports a slow disk.
            if (peer.unresponsive() || peer.diskSlow() || peer.backfilling() || !placements.hasReported(peer.id())) {
                healthySinceNanos.remove(peer.id());
                continue;
            }
            healthySinceNanos.putIfAbsent(peer.id(), nowNanos);
            if (peer.memberRole() == PeerStatus.MemberRole.VOTER
                    && commits.isWithinLag(peer.appliedIndex(), LAG_NANOS_MAX, nowNanos)) {
                candidates.putIfAbsent(placements.of(peer.id()).machine(), peer.id());
            }
        }
    }

    private Optional<ReplicaId> plan(ReplicaId self) {
        Group own = new Group(name, placements.of(self).machine(), candidates());
        List<Group> groups = new ArrayList<>(List.of(own));
        others.values().forEach(seen -> groups.add(seen.group));
        return Optional.ofNullable(candidates.get(LeaderPlanner.plan(groups).get(own)))
                .filter(id -> !id.equals(self));
    }
}
