package io.argosy.broker.leader.cluster;

import static io.argosy.broker.state.command.ChangePart.Action.STORE;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.PartTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.PartitionMapInfo.Operation;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.PartitionMap;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps pinned topics readable for Kafka clients when broker groups create or lose copies on their own (ADR 126). It only marks the
 * owner's map as adopting, and the {@link PartReconciler} does the rest.
 *
 * <ul>
 *   <li>An unpinned copy in the place of a part becomes that part, as after a restore to a time before the pin. It
 *       gets the queues that it lacks.
 *   <li>Any other copy of a dead-letter, retry or trace topic is appended.
 *   <li>A missing part of such a topic is created empty, so that no partition is renumbered. The owner gets its own back
 *       through the {@link OwnerSuccession}.
 *   <li>A part of such a topic is unpinned only if clients use another map, which then appends it.
 * </ul>
 */
final class CopyAdopter {
    private static final Logger log = LoggerFactory.getLogger(CopyAdopter.class);

    /** Tools delete these topics in one broker group after the other, and a repair must not undo that. */
    static final Duration DELETION_WAIT = Duration.ofSeconds(10);

    private enum Action {
        NONE,
        ADOPT,
        UNPIN
    }

    /** @param followsDeletion whether the step must wait for {@link #DELETION_WAIT} */
    private record Step(Action action, PartitionMap map, boolean followsDeletion) {}

    private final BrokerGroupCluster cluster;
    private final BrokerGroupCluster.Dependencies broker;
    private final PartReconciler reconciler;
    private Map<UUID, Long> incompleteSinceNanos = Map.of();
    private CompletableFuture<?> pass = completedFuture(null);

    CopyAdopter(BrokerGroupCluster cluster, BrokerGroupCluster.Dependencies broker, PartReconciler reconciler) {
        this.cluster = cluster;
        this.broker = broker;
        this.reconciler = reconciler;
    }

    /** Returns whether the reconciler must leave a broker group with this copy alone, until the map is marked as adopting. */
    static boolean repairsPart(String topic, PartitionMap map, Optional<HostedTopic> copy) {
        return ResourceNames.isInternalTopic(topic)
                && map.pending() == Operation.NONE
                && map.visibleCount() == map.size()
                && !copy.map(HostedTopic::pinned).orElse(false);
    }

    /** Starts the steps that the latest survey calls for. Call it from one thread. */
    void poll() {
        if (!pass.isDone()) {
            return;
        }
        Map<UUID, Long> earlier = incompleteSinceNanos;
        incompleteSinceNanos = new HashMap<>();
        if (cluster.isAlone()
                || !broker.leadership().view().isLeader()
                || !cluster.isOnEverywhere(Feature.FIRST_USE_MAPS)) {
            return;
        }
        String own = broker.ownGroup().get().name();
        ClusterView view = cluster.view();
        // After a restore, any broker group can have a longer copy of the map.
        if (view.unavailable().isPresent()) {
            return;
        }
        for (TopicView topic : broker.state().topics().topicsMatching(CopyAdopter::canHaveCopies)) {
            Step step = nextStep(topic, own, view);
            if (step.action != Action.NONE && (!step.followsDeletion || hasWaited(step.map.topicUuid(), earlier))) {
                addToPass(topic.name(), () -> confirmAndTake(topic, own, step));
            }
        }
        OwnerSuccession succession = reconciler.succession();
        succession.ownerlessInternalTopics(view, own).forEach((uuid, name) -> {
            if (hasWaited(uuid, earlier)) {
                addToPass(name, () -> succession.adopt(uuid, name));
            }
        });
    }

    /** Records that the topic is incomplete, and returns whether it has been for {@link #DELETION_WAIT}. */
    private boolean hasWaited(UUID topic, Map<UUID, Long> earlier) {
        long nowNanos = broker.timers().nanoTime();
        long sinceNanos = earlier.getOrDefault(topic, nowNanos);
        incompleteSinceNanos.put(topic, sinceNanos);
        return nowNanos - sinceNanos >= DELETION_WAIT.toNanos();
    }

    private void addToPass(String topic, Supplier<CompletableFuture<?>> step) {
        pass = pass.thenCompose(done -> step.get()).exceptionally(failure -> {
            log.info("a copy of a topic is not adopted yet topic={} cause={}", topic, failure.toString());
            return null;
        });
    }

    /** Appends partitions until the broker group has one for each queue of its copy. */
    static PartitionMap withQueues(PartitionMap map, String group, int queueCount) {
        int added = queueCount - map.partitionsOf(group).size();
        return added > 0 ? map.grownTo(map.size() + added, List.of(group), group::equals) : map;
    }

    private static boolean canHaveCopies(TopicView topic) {
        return topic.partitionMap().isPresent() || (topic.pinned() && ResourceNames.isInternalTopic(topic.name()));
    }

    private CompletableFuture<Void> confirmAndTake(TopicView topic, String own, Step step) {
        return reconciler.survey(topic.name(), topic.clusterWideSettings()).thenCompose(round -> {
            if (round.view().unavailable().isPresent()
                    || !nextStep(topic, own, round.view()).equals(step)) {
                return completedFuture(null);
            }
            if (step.action == Action.UNPIN) {
                return cluster.maps().unpin(topic);
            }
            PartitionMap map = step.map.withPending(Operation.ADOPT, 0);
            return round.admit("", map, topic.topicId(), List.of())
                    .thenCompose(admitted -> round.commit(topic, STORE, map))
                    .thenCompose(stored -> reconciler.reconcile(topic.topicId()));
        });
    }

    /** @param view has only responsive broker groups */
    private Step nextStep(TopicView topic, String own, ClusterView view) {
        PartitionMap map = topic.partitionMap()
                .orElseGet(() -> PartitionMap.of(
                        TopicLocator.uuidOf(cluster.ownUuid(), HostedTopic.of(topic))
                                .orElseThrow(),
                        Collections.nCopies(topic.queueCount(), own)));
        Step none = new Step(Action.NONE, map, false);
        Map<String, Optional<HostedTopic>> copies = new TreeMap<>();
        for (Peer peer : view.peers()) {
            copies.put(peer.listing().name(), Optional.ofNullable(peer.topics().get(topic.name())));
        }
        boolean isInternal = ResourceNames.isInternalTopic(topic.name());
        if (!map.owner().equals(own)) {
            TopicLocation location = cluster.locate(topic.name(), view);
            boolean isReplaced = location.isServed() && !location.hasLocalPart();
            return isInternal && isReplaced ? new Step(Action.UNPIN, map, true) : none;
        }
        boolean isSettled = map.pending() == Operation.NONE
                && map.visibleCount() == map.size()
                && map.groups().stream().skip(1).allMatch(copies::containsKey);
        return isSettled ? nextStepOfOwner(topic, map, copies) : none;
    }

    /** @param copies has an entry for each other broker group */
    private static Step nextStepOfOwner(TopicView topic, PartitionMap map, Map<String, Optional<HostedTopic>> copies) {
        boolean isInternal = ResourceNames.isInternalTopic(topic.name());
        PartitionMap wanted = map;
        boolean adopts = false;
        boolean lacksPart = false;
        for (var entry : copies.entrySet()) {
            String group = entry.getKey();
            HostedTopic copy = entry.getValue().orElse(null);
            int partitions = map.partitionsOf(group).size();
            if (copy == null) {
                lacksPart |= isInternal && partitions > 0;
            } else if (copy.pinned()) {
                if (copy.partitionMap().filter(map::includes).isEmpty()) {
                    // The reconciler adopts a longer map, and an operator must resolve a second pin.
                    return new Step(Action.NONE, map, false);
                }
            } else if (PartTable.canBecomePart(copy.queueCount(), partitions)) {
                // A copy gets the compaction of the other parts with their settings. The admission checks its type.
                adopts |= topic.isCompacted() || !copy.excludesAutomaticMap();
            } else if (isInternal) {
                wanted = withQueues(wanted, group, copy.queueCount());
                adopts = true;
            } else if (partitions > 0) {
                return new Step(Action.NONE, map, false);
            }
        }
        return new Step(adopts || lacksPart ? Action.ADOPT : Action.NONE, wanted, lacksPart);
    }
}
