package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.Caller;
import io.argosy.broker.api.GroupError;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.group.kafka.PartitionAssignor.Subscriber;
import io.argosy.broker.leader.group.kafka.SubscriptionResolver.Matches;
import io.argosy.broker.leader.leases.EventLoop;
import io.argosy.broker.state.group.GroupGeneration.Member;
import io.argosy.broker.state.group.MemberState.Partition;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the target assignment of one {@link ReconcilingGroup} current. One computation runs at a time, mostly on a worker. If
 * the members change meanwhile, its result is discarded.
 */
final class TargetPlanner {
    private static final Logger log = LoggerFactory.getLogger(TargetPlanner.class);

    /** Topics and permissions can change without a request to the consumer group. */
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** A slow computation is repeated less often, so that refreshes take only a small share of the workers. */
    private static final int PAUSE_FACTOR = 10;

    /**
     * Everything that a target depends on, apart from the previous target.
     *
     * @param version the {@link #memberChanges} that it reflects
     * @param selectedTopics of each member
     */
    private record Inputs(long version, Matches matches, List<BitSet> selectedTopics) {
        static final Inputs NONE = new Inputs(0, Matches.NONE, List.of());
    }

    private record Plan(Inputs inputs, Map<String, Set<Partition>> targetsById, Map<String, Caller> newTopics) {}

    private final ReconcilingGroup group;
    private final EventLoop loop;
    private final ClusterTopics topics;
    private long memberChanges = 1;
    private long plannedChanges;
    private boolean running;
    private volatile boolean closed;
    private long startedNanos;
    private long refreshNanos;
    private Set<String> reportedConflicts = Set.of();

    /** The topics whose commits a host has rejected since the last target. */
    private final Set<String> contestedTopics = new HashSet<>();

    private Matches matches = Matches.NONE;

    /** The inputs for which the assignor has left the current targets unchanged. */
    private Inputs settled = Inputs.NONE;

    TargetPlanner(ReconcilingGroup group, EventLoop loop, ClusterTopics topics) {
        this.group = group;
        this.loop = loop;
        this.topics = topics;
    }

    /** Returns whether the target lags behind the members. */
    boolean isOutdated() {
        return plannedChanges != memberChanges;
    }

    void onMembersChanged() {
        memberChanges++;
        refreshIfDue();
    }

    void refreshIfDue() {
        if (!running && (isOutdated() || loop.nanoTime() - refreshNanos >= 0)) {
            running = true;
            continueOnLoop(topics.view(isOutdated()), view -> compute(view, Set.of()));
        }
    }

    /** Takes effect with the next change of the members. */
    void requireAdmission(String topic) {
        contestedTopics.add(topic);
    }

    void close() {
        closed = true;
    }

    private void compute(ClusterView view, Set<String> conflicts) {
        long version = memberChanges;
        startedNanos = loop.nanoTime();
        // A static member keeps its position when it restarts.
        List<Member> members = group.members().stream()
                .sorted(Comparator.comparing(Member::instanceId).thenComparing(Member::id))
                .toList();
        PartitionAssignor assignor = group.assignor();
        Inputs unchanged = settled;
        var computed = topics.resolver(() -> closed)
                .resolve(view, members, conflicts, matches)
                .thenApply(selection -> {
                    List<BitSet> selected = selection.subscribers().stream()
                            .map(Subscriber::topics)
                            .toList();
                    Plan plan = new Plan(
                            new Inputs(version, selection.matches(), selected), new TreeMap<>(), new TreeMap<>());
                    if (plan.inputs.equals(unchanged)) {
                        return plan;
                    }
                    List<Set<Partition>> targets = assignor.assign(selection.topics(), selection.subscribers());
                    for (int i = 0; i < members.size(); i++) {
                        Member member = members.get(i);
                        if (!targets.get(i)
                                .equals(selection.subscribers().get(i).previous())) {
                            plan.targetsById.put(member.id(), targets.get(i));
                            Caller caller = SubscriptionResolver.callerOf(member);
                            targets.get(i)
                                    .forEach(partition ->
                                            plan.newTopics.put(partition.topic().name(), caller));
                        }
                    }
                    return plan;
                });
        continueOnLoop(computed, plan -> {
            matches = plan.inputs.matches;
            plan.newTopics.keySet().removeIf(this::isAdmitted);
            topics.admit(plan.newTopics, rejected -> finish(plan, view, conflicts, rejected));
        });
    }

    private boolean isAdmitted(String topic) {
        return group.topics().contains(topic) && !reportedConflicts.contains(topic) && !contestedTopics.contains(topic);
    }

    /** The target omits the topics that are rejected, because an error would stop the consumers of all others. */
    private void finish(Plan plan, ClusterView view, Set<String> conflicts, Map<String, String> rejected) {
        if (closed) {
            return;
        }
        if (plan.inputs.version != memberChanges) {
            running = false;
            refreshIfDue();
        } else if (rejected.isEmpty()) {
            reportedConflicts = conflicts;
            contestedTopics.clear();
            settled = plan.targetsById.isEmpty() ? plan.inputs : Inputs.NONE;
            end();
            group.retarget(plan.targetsById);
        } else {
            rejected.forEach((topic, reason) -> {
                if (!reportedConflicts.contains(topic)) {
                    log.warn("the assignment omits a topic: {} group={} topic={}", reason, group.name, topic);
                }
            });
            Set<String> all = new HashSet<>(conflicts);
            all.addAll(rejected.keySet());
            compute(view, all);
        }
    }

    private void end() {
        running = false;
        plannedChanges = memberChanges;
        long now = loop.nanoTime();
        refreshNanos = now + Math.max(REFRESH_NANOS, PAUSE_FACTOR * (now - startedNanos));
    }

    private <T> void continueOnLoop(CompletableFuture<T> step, Consumer<T> next) {
        var _ = step.whenComplete((result, failure) -> loop.execute(() -> {
            if (failure != null && failure.getCause() instanceof GroupError error) {
                end();
                group.rejectTarget(error);
            } else if (failure != null) {
                log.error("cannot assign the partitions; retrying group={}", group.name, failure);
                end();
            } else if (!closed) {
                next.accept(result);
            }
        }));
    }
}
