package io.argosy.broker.leader.cluster;

import static io.argosy.broker.state.command.ChangePart.Action.STORE;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.state.feature.Feature;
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
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps pinned topics readable for Kafka clients when broker groups create or lose copies on their own (ADR 126). It only marks the
 * owner's map as adopting, and the {@link PartReconciler} does the rest.
 *
 * <ul>
 *   <li>An unpinned copy in the place of a part becomes that part, as after a restore to a time before the pin.
 *   <li>Any other copy of a dead-letter, retry or trace topic is appended.
 *   <li>A missing part of such a topic is created empty, so that no partition is renumbered.
 *   <li>A part of such a topic whose owner has none is unpinned, and the next use maps the remaining copies.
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
    private Map<Integer, Long> incompleteSinceNanos = Map.of();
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
        Map<Integer, Long> earlier = incompleteSinceNanos;
        incompleteSinceNanos = new HashMap<>();
        if (cluster.isAlone()
                || !broker.leadership().view().isLeader()
                || !cluster.isOnEverywhere(Feature.FIRST_USE_MAPS)) {
            return;
        }
        String own = broker.ownGroup().get().name();
        long nowNanos = broker.timers().nanoTime();
        for (TopicView topic : broker.state().topics().topicsMatching(CopyAdopter::canHaveCopies)) {
            Step step = nextStep(topic, own, cluster.view());
            if (step.followsDeletion) {
                long sinceNanos = earlier.getOrDefault(topic.topicId(), nowNanos);
                incompleteSinceNanos.put(topic.topicId(), sinceNanos);
                if (nowNanos - sinceNanos < DELETION_WAIT.toNanos()) {
                    continue;
                }
            }
            if (step.action != Action.NONE) {
                pass = pass.thenCompose(done -> confirmAndTake(topic, own, step))
                        .exceptionally(failure -> {
                            log.info(
                                    "a copy of a topic is not adopted yet topic={} cause={}",
                                    topic.name(),
                                    failure.toString());
                            return null;
                        });
            }
        }
    }

    private static boolean canHaveCopies(TopicView topic) {
        return topic.partitionMap().isPresent() || (topic.pinned() && ResourceNames.isInternalTopic(topic.name()));
    }

    private CompletableFuture<Void> confirmAndTake(TopicView topic, String own, Step step) {
        return reconciler.survey(topic.name(), topic.clusterWideSettings()).thenCompose(round -> {
            if (!nextStep(topic, own, round.view()).equals(step)) {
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

    private Step nextStep(TopicView topic, String own, ClusterView view) {
        PartitionMap map = topic.partitionMap()
                .orElseGet(() -> PartitionMap.of(
                        TopicLocator.uuidOf(cluster.ownUuid(), HostedTopic.of(topic))
                                .orElseThrow(),
                        Collections.nCopies(topic.queueCount(), own)));
        Step none = new Step(Action.NONE, map, false);
        // After a restore, any broker group can have a longer copy of the map.
        if (view.unavailable().isPresent()) {
            return none;
        }
        Map<String, Optional<HostedTopic>> copies = new TreeMap<>();
        for (Peer peer : view.peers()) {
            copies.put(peer.listing().name(), Optional.ofNullable(peer.topics().get(topic.name())));
        }
        boolean isInternal = ResourceNames.isInternalTopic(topic.name());
        if (!map.owner().equals(own)) {
            Optional<HostedTopic> ofOwner = copies.getOrDefault(map.owner(), Optional.empty());
            boolean isOrphan = copies.containsKey(map.owner())
                    && !ofOwner.map(HostedTopic::pinned).orElse(false);
            return isInternal && isOrphan ? new Step(Action.UNPIN, map, true) : none;
        }
        boolean isSettled = map.pending() == Operation.NONE
                && map.visibleCount() == map.size()
                && map.groups().stream().skip(1).allMatch(copies::containsKey);
        return isSettled ? nextStepOfOwner(map, copies, isInternal) : none;
    }

    /** @param copies has an entry for each other broker group */
    private static Step nextStepOfOwner(
            PartitionMap map, Map<String, Optional<HostedTopic>> copies, boolean isInternal) {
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
            } else if (partitions == copy.queueCount()) {
                adopts |= !copy.excludesAutomaticMap();
            } else if (isInternal && partitions == 0) {
                wanted = wanted.grownTo(wanted.size() + copy.queueCount(), List.of(group), group::equals);
                adopts = true;
            } else if (partitions > 0) {
                return new Step(isInternal ? Action.UNPIN : Action.NONE, map, isInternal);
            }
        }
        return new Step(adopts || lacksPart ? Action.ADOPT : Action.NONE, wanted, lacksPart);
    }
}
