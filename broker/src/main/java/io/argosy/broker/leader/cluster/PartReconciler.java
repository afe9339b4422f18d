package io.argosy.broker.leader.cluster;

import static io.argosy.broker.leader.cluster.PartError.retryIf;
import static io.argosy.broker.leader.cluster.PartRound.advance;
import static io.argosy.broker.state.command.ChangePart.Action.STORE;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.PartError.Kind;
import io.argosy.broker.leader.cluster.PartHost.Response;
import io.argosy.broker.state.command.ChangePart.Action;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.PartTable;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.route.PartitionMap.Phase;
import io.argosy.wire.route.PartitionMap.Transition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes all parts match the maps that this broker group owns (ADR 101). Each step follows from the owner's part and a survey, so
 * any leader can continue, and concurrent runs are safe. Thread-safe.
 */
final class PartReconciler {
    private static final Logger log = LoggerFactory.getLogger(PartReconciler.class);

    /** Tools delete an internal topic in one broker group after the other, and a repair must not undo that. */
    private static final Duration DELETION_WAIT = Duration.ofSeconds(10);

    /** @param followsDeletion whether the task must wait for {@link #DELETION_WAIT} */
    record Task(UUID topicUuid, String name, boolean followsDeletion, Supplier<CompletableFuture<?>> run) {}

    private enum Progress {
        NEEDS_SURVEY,
        FINISHED
    }

    /** All that decides which tasks are pending. */
    private record Inputs(
            List<TopicView> topics,
            ClusterView view,
            boolean adoptsCopies,
            boolean mayHaveLostChanges,
            boolean mayHaveMissedDeletions) {}

    private final BrokerGroupCluster cluster;
    private final BrokerGroupCluster.Dependencies broker;
    private final PartHost host;
    private final TopicTable topics;
    private final PartSurveys surveys;
    private final OwnerSuccession succession;
    private final CopyAdopter adopter;
    private final LostDeletions lostDeletions;

    /** The number of runs by topic ID. A pass leaves these topics alone, because two runs overtake each other. */
    private final Map<Integer, Integer> runCounts = new ConcurrentHashMap<>();

    private final Map<UUID, String> loggedFailures = new ConcurrentHashMap<>();
    private final Map<UUID, Long> incompleteSinceNanos = new HashMap<>();
    private @Nullable Inputs withoutTasks;
    private CompletableFuture<?> pass = completedFuture(null);

    PartReconciler(BrokerGroupCluster cluster, BrokerGroupCluster.Dependencies broker, PartHost host) {
        this.cluster = cluster;
        this.broker = broker;
        this.host = host;
        this.topics = broker.state().topics();
        this.surveys = new PartSurveys(cluster, broker, host);
        this.succession = new OwnerSuccession(topics, broker.state().restores(), surveys);
        this.adopter = new CopyAdopter(cluster, this);
        this.lostDeletions = new LostDeletions(cluster, surveys);
    }

    /** Starts a pass over the topics that differ from the latest survey. Call it from one thread. */
    void poll() {
        if (!pass.isDone()) {
            return;
        }
        boolean isActive = broker.leadership().view().isLeader()
                && broker.state().features().isOn(Feature.PARTITION_MAPS);
        List<Task> tasks = isActive ? pendingTasks() : List.of();
        loggedFailures.keySet().retainAll(uuidsOf(tasks.stream()));
        incompleteSinceNanos.keySet().retainAll(uuidsOf(tasks.stream().filter(Task::followsDeletion)));
        for (List<Task> batch : batchesOf(tasks.stream().filter(this::isDue).toList())) {
            pass = pass.thenCompose(done ->
                    CompletableFuture.allOf(batch.stream().map(this::run).toArray(CompletableFuture[]::new)));
        }
    }

    private static Set<UUID> uuidsOf(Stream<Task> tasks) {
        return tasks.map(Task::topicUuid).collect(Collectors.toSet());
    }

    private boolean isDue(Task task) {
        long nowNanos = broker.timers().nanoTime();
        return !task.followsDeletion
                || nowNanos - incompleteSinceNanos.computeIfAbsent(task.topicUuid, absent -> nowNanos)
                        >= DELETION_WAIT.toNanos();
    }

    private List<Task> pendingTasks() {
        ClusterView view = cluster.view();
        boolean adoptsCopies = !cluster.isAlone() && cluster.isOnEverywhere(Feature.FIRST_USE_MAPS);
        boolean mayHaveLostChanges = cluster.predecessors().mayHaveLostChanges();
        var inputs = new Inputs(
                topics.allIncludingDeleted(), view, adoptsCopies, mayHaveLostChanges, lostDeletions.arePossible());
        if (inputs.equals(withoutTasks)) {
            return List.of();
        }
        String own = broker.ownGroup().get().name();
        var fences = topics.parts().copyOfFences();
        List<Task> tasks = new ArrayList<>();
        for (TopicView topic : inputs.topics) {
            var round = new PartRound(broker, host, fences, view, own, topic.name(), TopicSettings.NONE);
            // The tasks of a topic run in this order. The later ones would bring a deleted topic back.
            if (inputs.mayHaveMissedDeletions) {
                lostDeletions.taskFor(topic, round).ifPresent(tasks::add);
            }
            if (topic.pinned() && needsStep(topic, round)) {
                tasks.add(
                        new Task(mapOf(topic, round).topicUuid(), topic.name(), false, () -> resume(topic.topicId())));
            }
            if (topic.pinned() && adoptsCopies) {
                adopter.taskFor(topic, round).ifPresent(tasks::add);
            }
        }
        boolean repairsInternalTopics = adoptsCopies && view.unavailable().isEmpty();
        tasks.addAll(succession.tasks(view, own, mayHaveLostChanges, repairsInternalTopics));
        withoutTasks = tasks.isEmpty() ? inputs : null;
        return tasks;
    }

    private CompletableFuture<Void> resume(int topicId) {
        return runCounts.containsKey(topicId) ? completedFuture(null) : reconcile(topicId, Map.of());
    }

    /** The topics of a batch share surveys and calls, so each must have a fence of its own. */
    private static Collection<List<Task>> batchesOf(List<Task> tasks) {
        int[] countsByFence = new int[PartTable.FENCES];
        Map<Integer, List<Task>> batches = new TreeMap<>();
        for (Task task : tasks) {
            int batch = countsByFence[PartTable.slotOf(task.topicUuid)]++;
            batches.computeIfAbsent(batch, absent -> new ArrayList<>()).add(task);
        }
        return batches.values();
    }

    /** The future never fails. The next pass tries again. */
    private CompletableFuture<?> run(Task task) {
        return task.run.get().handle((done, failure) -> {
            if (failure == null || (failure.getCause() instanceof PartError error && error.kind() == Kind.OVERTAKEN)) {
                loggedFailures.remove(task.topicUuid);
            } else if (!failure.toString().equals(loggedFailures.put(task.topicUuid, failure.toString()))) {
                log.warn("a partition map waits for its parts topic={}", task.name, failure.getCause());
            }
            return null;
        });
    }

    /** Returns a future of the topic's round in a survey that begins after this call. */
    CompletableFuture<PartRound> survey(String name, TopicSettings settings) {
        return surveys.roundOf(name, settings);
    }

    /**
     * Takes steps until none is left.
     *
     * @param known the responses with which the broker groups admitted a new topic before it was committed. They replace the
     *     first inspection. If one is outdated, its fence is too, so the step fails without an effect on that part
     */
    CompletableFuture<Void> reconcile(int topicId, Map<String, Response> known) {
        runCounts.merge(topicId, 1, Integer::sum);
        return takeSteps(topicId, known)
                .whenComplete((done, failure) ->
                        runCounts.computeIfPresent(topicId, (id, count) -> count == 1 ? null : count - 1));
    }

    private CompletableFuture<Void> takeSteps(int topicId, Map<String, Response> known) {
        // Only a survey that begins after a topic's creation proves that no other broker group has the name.
        TopicView topic = topics.topicIncludingDeleted(topicId).orElse(null);
        if (topic == null) {
            return completedFuture(null);
        }
        return survey(topic.name(), topic.settingsOfNewCopy(broker.clock().millis()))
                .thenCompose(round ->
                        needsStep(topic, round) ? step(topic, round, known) : completedFuture(Progress.FINISHED))
                .thenCompose(progress ->
                        progress == Progress.FINISHED ? completedFuture(null) : takeSteps(topicId, Map.of()));
    }

    private static boolean needsStep(TopicView topic, PartRound round) {
        PartitionMap map = topic.partitionMap().orElse(null);
        if (map == null) {
            return lostMap(topic, round).isPresent();
        }
        if (!map.owner().equals(round.own()) || (topic.isDeleted() && !map.isBeingDeleted())) {
            return false;
        }
        return map.phase() != Phase.STABLE
                || !round.available(round.outdated(map)).isEmpty()
                || round.maps()
                        .anyMatch(copy ->
                                !copy.equals(map) && !map.mergedWith(copy).equals(map));
    }

    /** Finds the map that a pinned topic got after the time to which it was restored. Its UUID ends with the topic's ID. */
    private static Optional<PartitionMap> lostMap(TopicView topic, PartRound round) {
        return round.maps()
                .filter(copy -> topic.pinned()
                        && !topic.isDeleted()
                        && copy.owner().equals(round.own())
                        && (int) copy.topicUuid().getLeastSignificantBits() == topic.topicId())
                .findFirst()
                .map(copy -> round.mapOfQueues(copy.topicUuid(), topic));
    }

    /** Returns the map of a topic that needs a step. */
    private static PartitionMap mapOf(TopicView topic, PartRound round) {
        return topic.partitionMap().or(() -> lostMap(topic, round)).orElseThrow();
    }

    private CompletableFuture<Progress> step(TopicView topic, PartRound round, Map<String, Response> known) {
        PartitionMap map = mapOf(topic, round);
        if (topic.partitionMap().isEmpty()) {
            return thenSurvey(round.commit(topic, STORE, map));
        }
        if (known.keySet().containsAll(map.groups())) {
            // The topic's commit has confirmed the leadership after these fences were read.
            return round.inspect(List.of(round.own()), map).thenCompose(parts -> {
                known.forEach(parts::putIfAbsent);
                return follow(topic, map, round, parts);
            });
        }
        // The decision must be current after the fences were read. Any later one then overtakes its commands.
        return round.inspect(round.available(map.groups()), map)
                .thenCompose(parts -> confirmLeadership().thenCompose(done -> follow(topic, map, round, parts)));
    }

    private CompletableFuture<?> confirmLeadership() {
        return broker.localLeader()
                .confirm()
                .handleAsync(
                        (confirmation, failure) -> {
                            if (failure != null) {
                                throw new PartError(Kind.UNAVAILABLE, "the leader changed; try again");
                            }
                            return confirmation;
                        },
                        broker.workers());
    }

    private CompletableFuture<Progress> follow(
            TopicView topic, PartitionMap map, PartRound round, Map<String, Response> parts) {
        round.requireUnchanged(topic);
        var copies = Stream.concat(round.maps(), parts.values().stream().flatMap(part -> part.map().stream()));
        PartitionMap longest = copies.reduce(map, PartitionMap::mergedWith);
        if (!longest.equals(map)) {
            return thenSurvey(round.commit(topic, STORE, longest));
        }
        return switch (map.phase()) {
            case DELETING -> thenSurvey(remove(topic, Action.DELETE, round, parts));
            case UNPINNING -> thenSurvey(remove(topic, Action.UNPIN, round, parts));
            case CREATING, PINNING -> claimName(topic, map, round, parts);
            case GROWING, ADOPTING -> reveal(topic, map, round, parts);
            case STABLE -> thenSurvey(round.apply(round.available(round.outdated(map)), STORE, map, parts));
        };
    }

    private static CompletableFuture<Progress> thenSurvey(CompletableFuture<?> step) {
        return step.thenApply(done -> Progress.NEEDS_SURVEY);
    }

    /** Even a missing part gets the command, which overtakes a late creation. A forgotten broker group is skipped. */
    private static CompletableFuture<Void> remove(
            TopicView topic, Action action, PartRound round, Map<String, Response> parts) {
        PartitionMap map = round.mapOf(topic);
        return round.apply(round.listedPeersOf(map), action, map, parts)
                .thenCompose(done -> round.commit(topic, action, map));
    }

    private CompletableFuture<Progress> claimName(
            TopicView topic, PartitionMap map, PartRound round, Map<String, Response> parts) {
        round.requireWholeCluster();
        var rivals = round.rivals(map).values();
        if (rivals.stream().anyMatch(rival -> losesTo(map, rival))) {
            long untilMillis = broker.clock().millis() + UndoWindow.UNDELETE_PERIOD.toMillis();
            PartitionMap undone = advance(map, map.phase() == Phase.PINNING ? Transition.UNPIN : Transition.DELETE);
            return thenSurvey(round.commit(topic, STORE, undone.withRestorePeriod(untilMillis)));
        }
        retryIf(!rivals.isEmpty());
        return reveal(topic, map, round, parts);
    }

    /** Stores the map in all parts, and then makes its partitions visible. */
    private static CompletableFuture<Progress> reveal(
            TopicView topic, PartitionMap map, PartRound round, Map<String, Response> parts) {
        PartitionMap visible = advance(map, Transition.REVEAL);
        Action last = map.visibleCount() == 0 && map.permittedGroups().size() == 1 ? Action.KEEP_ONLY_PIN : STORE;
        return round.apply(round.outdated(map), STORE, map, parts)
                .thenCompose(applied -> round.commit(topic, last, visible).thenCompose(done -> {
                    // Only new topics have fences that concurrent changes are unlikely to share.
                    return map.phase() == Phase.CREATING
                            ? finishCreation(visible, round, applied)
                            : completedFuture(Progress.NEEDS_SURVEY);
                }));
    }

    /** Needs no survey, because the commit of the visible map has confirmed the leadership after the fences were read. */
    private static CompletableFuture<Progress> finishCreation(
            PartitionMap visible, PartRound round, Map<String, Response> applied) {
        List<String> others = visible.groups().stream().skip(1).toList();
        // An older broker does not describe the part that it has stored.
        if (!applied.keySet().containsAll(others) || applied.values().stream().anyMatch(part -> part.topicId() == 0)) {
            return completedFuture(Progress.NEEDS_SURVEY);
        }
        return round.apply(others, STORE, visible, applied).thenApply(done -> Progress.FINISHED);
    }

    /** Of two new topics, the one with the lower UUID waits for the other, which may not have seen it. */
    private static boolean losesTo(PartitionMap map, HostedTopic rival) {
        return rival.partitionMap()
                .filter(other -> other.visibleCount() == 0 && other.topicUuid().compareTo(map.topicUuid()) > 0)
                .isEmpty();
    }
}
