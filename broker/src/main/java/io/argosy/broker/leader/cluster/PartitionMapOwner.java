package io.argosy.broker.leader.cluster;

import static io.argosy.broker.leader.cluster.PartError.rejectIf;
import static io.argosy.broker.leader.cluster.PartError.retryIf;
import static io.argosy.broker.state.command.ChangePart.Action.STORE;
import static io.argosy.wire.route.PartitionMap.PARTITIONS_MAX;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.PartError.Kind;
import io.argosy.broker.leader.cluster.PartHost.Response;
import io.argosy.broker.state.command.ChangePart.Action;
import io.argosy.broker.state.command.CreateTopic;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup.Subscriber;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.TopicType;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.PartTable;
import io.argosy.broker.state.topic.TopicCommandOutcome;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.PartitionMapInfo.Operation;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Starts the changes of the partition maps that this broker group owns. Each is checked with all parts, committed here, and
 * finished by the {@link PartReconciler}. A future completes once the parts match, or fails with a {@link PartError}. Thread-safe.
 */
public final class PartitionMapOwner {
    /** Ends before the timeout of a forwarded admin request. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(5);

    private static final Duration RETRY_DELAY = Duration.ofMillis(50);

    /** The owner's part, and the responses with which the broker groups have admitted theirs. */
    private record NewTopic(TopicView part, Map<String, Response> admitted) {}

    private final BrokerGroupCluster cluster;
    private final BrokerGroupCluster.Dependencies broker;
    private final PartReconciler reconciler;
    private final TopicTable topics;
    private final AtomicLong uuidCount = new AtomicLong();

    PartitionMapOwner(BrokerGroupCluster cluster, BrokerGroupCluster.Dependencies broker, PartReconciler reconciler) {
        this.cluster = cluster;
        this.broker = broker;
        this.reconciler = reconciler;
        this.topics = broker.state().topics();
    }

    public List<String> groupsFor(String topic, int count) {
        return groupsFor(topic, broker.ownGroup().get().name(), count);
    }

    /** Returns up to {@code count} broker groups for a new topic, the owner first; none if the cluster cannot store maps. */
    public List<String> groupsFor(String topic, String owner, int count) {
        var others = cluster.view().peers().stream()
                .flatMap(peer -> peer.report().stream())
                .map(BrokerGroupNetwork.Report::group);
        var serving = Stream.concat(Stream.of(broker.ownGroup().get()), others)
                .filter(group -> !group.draining())
                .map(group -> group.name())
                .toList();
        return Stream.concat(Stream.of(owner), TopicPlacementPolicy.rankGroups(topic, serving, name -> name).stream())
                .distinct()
                .limit(cluster.isOnEverywhere(Feature.PARTITION_MAPS) ? count : 0)
                .toList();
    }

    /** Creates a pinned topic, whose partitions take the broker groups in turn. Returns a future of the owner's part. */
    public CompletableFuture<TopicView> create(
            String user, CreateTopic topic, List<String> groups, List<Subscriber> readers) {
        CompletableFuture<NewTopic> stored = retry(
                false,
                () -> reconciler.survey(topic.name(), topic.settings()).thenCompose(round -> {
                    rejectIf(!groups.get(0).equals(round.own()), "send the request to broker group " + groups.get(0));
                    var first = PartitionMap.of(newUuid(), List.of(round.own())).withVisibleCount(0);
                    requireFreeName(round, first);
                    PartitionMap map = plan(round, first, topic.type(), topic.queueCount(), groups);
                    return round.admit(user, map, 0, readers)
                            .thenCompose(admitted -> round.commit(STORE, 0, map, readers)
                                    .thenApply(outcome ->
                                            new NewTopic(((TopicCommandOutcome.Created) outcome).topic(), admitted)));
                }));
        return stored.thenCompose(created -> finishAsPinned(created.part, created.admitted));
    }

    /** Pins a topic. If it is spread, the queues of all its broker groups become partitions, and this one owns the map. */
    public CompletableFuture<TopicView> pin(TopicView unpinned) {
        var stored = change(unpinned, (topic, round) -> {
            if (topic.pinned()) {
                return completedFuture(null);
            }
            round.requireWholeCluster();
            List<String> groups = new ArrayList<>(Collections.nCopies(topic.queueCount(), round.own()));
            round.copies().forEach((group, copy) -> {
                rejectIf(copy.pinned(), "the topic is already pinned in broker group " + group);
                groups.addAll(Collections.nCopies(copy.queueCount(), group));
            });
            // Kafka clients may already know the topic by the UUID of its provisional map.
            UUID uuid = cluster.locate(topic.name(), round.view())
                    .map()
                    .filter(provisional -> provisional.owner().equals(round.own()))
                    .map(PartitionMap::topicUuid)
                    .orElseGet(this::newUuid);
            var all = PartitionMap.of(uuid, groups).withPending(Operation.ADOPT, 0);
            PartitionMap map = plan(round, all.withVisibleCount(0), topic.type(), all.size(), List.of());
            return round.admit("", map, topic.topicId(), List.of())
                    .thenCompose(admitted -> round.commit(topic, STORE, map));
        });
        return stored.thenCompose(done -> finishAsPinned(unpinned));
    }

    /** Permits more broker groups for a pinned topic, and adds partitions up to {@code count}, unless that is 0. */
    public CompletableFuture<Void> grow(String user, TopicView pinned, int count, List<String> groups, boolean dryRun) {
        BiFunction<TopicView, PartRound, CompletableFuture<Void>> growth = (topic, round) -> {
            rejectIf(!topic.pinned() || topic.isDeleted(), "first pin the topic with 'argosy topic alter --pin'");
            UUID uuid = ClusterMetadataApi.topicUuid(cluster.ownUuid().orElseThrow(), topic.topicId());
            PartitionMap old = topic.partitionMap().orElseGet(() -> round.mapOfQueues(uuid, topic));
            requireOwner(topic, round, old, Operation.NONE);
            if (cluster.predecessors().mayHaveLostChanges()) {
                // Any broker group can have a longer copy of the map.
                round.requireWholeCluster();
            }
            retryIf(!round.maps().reduce(old, PartitionMap::mergedWith).equals(old));
            rejectIf(count != 0 && count < old.size(), "the topic's " + old.size() + " partitions cannot be reduced");
            PartitionMap map = plan(round, old, topic.type(), Math.max(count, old.size()), groups);
            for (var rival : round.rivals(map).entrySet()) {
                boolean conflicts = rival.getValue().pinned() || map.groups().contains(rival.getKey());
                rejectIf(
                        conflicts,
                        "broker group " + rival.getKey()
                                + " has another topic of this name; run: argosy cluster status");
            }
            var admitted = round.admit(user, old, topic.topicId(), List.of())
                    .thenCompose(parts -> round.admit(user, map, topic.topicId(), PartRound.subscribersOf(parts)));
            if (dryRun || topic.partitionMap().isPresent()) {
                return admitted.thenCompose(any -> dryRun ? completedFuture(null) : round.commit(topic, STORE, map));
            }
            // The existing queues get their map first, so that none can be added beside it.
            return admitted.thenCompose(any -> round.commit(topic, STORE, old))
                    .thenCompose(done -> grow(user, topic, count, groups, false));
        };
        return retry(false, () -> reconciler.reconcile(pinned.topicId()))
                .thenCompose(settled -> change(pinned, growth))
                .thenCompose(done -> finish(pinned.topicId()));
    }

    /** Deletes all parts, or purges them if {@code untilMillis} is 0. A part without an owner is deleted alone. */
    public CompletableFuture<Void> delete(TopicView part, long untilMillis) {
        return remove(part, Operation.DELETE, untilMillis);
    }

    /** Turns the parts into the copies of a spread topic. A part without an owner is unpinned alone. */
    public CompletableFuture<Void> unpin(TopicView part) {
        return remove(part, Operation.UNPIN, 0);
    }

    private CompletableFuture<Void> remove(TopicView part, Operation operation, long untilMillis) {
        var marked = change(part, (topic, round) -> {
            boolean same = topic.isDeleted() == part.isDeleted() && topic.name().equals(part.name());
            PartitionMap old = topic.partitionMap().filter(any -> same).orElseThrow(PartitionMapOwner::changed);
            PartitionMap map = old.withPending(operation, untilMillis);
            return isOrphan(topic, round).thenCompose(orphan -> {
                if (orphan) {
                    return round.commit(topic, map.isBeingDeleted() ? Action.DELETE : Action.UNPIN, map);
                }
                requireOwner(topic, round, old, operation);
                round.requireAvailable(round.listedPeersOf(map));
                // Without the map, an unfinished undelete would leave parts deleted.
                retryIf(operation == Operation.UNPIN && old.pending() == Operation.NONE && old.visibleCount() == 0);
                boolean repeated = old.pending() == operation && untilMillis != 0;
                return repeated ? completedFuture(null) : round.commit(topic, STORE, map);
            });
        });
        return marked.thenCompose(done -> finish(part.topicId()));
    }

    /** Returns a future of a deleted topic's parts by broker group, if they can be restored once the name is free. */
    public CompletableFuture<NavigableMap<String, Response>> checkUndelete(
            String user, TopicView deleted, String name) {
        return reconciler.survey(name, deleted.clusterWideSettings()).thenCompose(round -> {
            round.requireWholeCluster();
            return round.admit(user, deleted.partitionMap().orElseThrow(), deleted.topicId(), List.of());
        });
    }

    /** Restores all parts. Clients see the topic once all are back. A part that was purged returns empty. */
    public CompletableFuture<TopicView> undelete(TopicView deleted, String name) {
        PartitionMap map = deleted.partitionMap().orElseThrow().withVisibleCount(0);
        var stored = retry(
                false,
                () -> reconciler.survey(name, TopicSettings.NONE).thenCompose(round -> {
                    requireOwner(deleted, round, map, Operation.NONE);
                    requireFreeName(round, map);
                    round.requireAvailable(map.groups());
                    return round.commit(deleted, STORE, map);
                }));
        return stored.thenCompose(done -> finishAsPinned(deleted));
    }

    /** Returns a future of whether the part's owner has been forgotten, or no longer has the topic. */
    public CompletableFuture<Boolean> isOrphan(TopicView part) {
        return reconciler.survey(part.name(), TopicSettings.NONE).thenCompose(round -> isOrphan(part, round));
    }

    private static CompletableFuture<Boolean> isOrphan(TopicView part, PartRound round) {
        PartitionMap map = part.partitionMap().orElseThrow();
        if (map.owner().equals(round.own()) || round.peer(map.owner()).isEmpty()) {
            return completedFuture(!map.owner().equals(round.own()));
        }
        boolean live =
                round.copies().containsKey(map.owner()) && !round.rivals(map).containsKey(map.owner());
        return round.inspect(List.of(map.owner()), map)
                .thenApply(owner ->
                        part.isDeleted() ? owner.firstEntry().getValue().topicId() == 0 : !live);
    }

    private PartitionMap plan(PartRound round, PartitionMap old, TopicType type, int count, List<String> groups) {
        rejectIf(
                !cluster.isOnEverywhere(Feature.PARTITION_MAPS), "first upgrade all broker groups to feature level 22");
        rejectIf(count > PARTITIONS_MAX, "a partition map can have at most " + PARTITIONS_MAX + " partitions");
        Predicate<String> eligible = group -> round.isAvailable(group) && !round.isDraining(group);
        for (String group : groups) {
            if (!old.permittedGroups().contains(group)) {
                round.peer(group).ifPresent(listed -> round.requireAvailable(List.of(group)));
                rejectIf(!eligible.test(group), "broker group " + group + " does not exist or is being drained");
            }
        }
        PartitionMap map = old.grownTo(count, groups, eligible);
        PartTable.typeConflict(type, map).ifPresent(reason -> rejectIf(true, reason));
        rejectIf(
                map.permittedGroups().size() > 1
                        && ResourceNames.isInternalTopic(round.name())
                        && !(groups.isEmpty() && cluster.isOnEverywhere(Feature.FIRST_USE_MAPS)),
                "each broker group has its own retry, dead-letter and trace topics");
        return map;
    }

    private void requireFreeName(PartRound round, PartitionMap map) {
        Map<String, HostedTopic> rivals = round.rivals(map);
        topics.topic(round.name()).ifPresent(local -> rivals.put(round.own(), HostedTopic.of(local)));
        var maps = rivals.values().stream().flatMap(rival -> rival.partitionMap().stream());
        retryIf(maps.anyMatch(other -> other.visibleCount() == 0 || other.isBeingDeleted()));
        if (!rivals.isEmpty()) {
            throw PartError.nameTaken(round.name(), String.join(", ", rivals.keySet()));
        }
        round.requireWholeCluster();
    }

    /** Also requires that no other operation is pending. Unpinning cancels an adoption. */
    private static void requireOwner(TopicView topic, PartRound round, PartitionMap map, Operation operation) {
        if (!map.owner().equals(round.own())) {
            throw new PartError(Kind.REJECTED, PartTable.ownerText(topic));
        }
        Operation pending = map.pending() == Operation.ADOPT ? Operation.UNPIN : map.pending();
        retryIf(pending != Operation.NONE && pending != operation);
    }

    /**
     * A term has one leader, so the UUID is unique without a source of randomness. Each broker group takes its share of the
     * fences in turn, so that concurrent creations do not overtake each other.
     */
    private UUID newUuid() {
        long count = uuidCount.incrementAndGet();
        UUID own = cluster.ownUuid().orElseThrow();
        String source = own + " " + broker.leadership().view().term() + " "
                + broker.clock().millis() + " " + count;
        UUID unique = UUID.nameUUIDFromBytes(source.getBytes(StandardCharsets.UTF_8));
        List<Peer> peers = cluster.view().peers();
        long rank = peers.stream()
                .filter(peer -> peer.listing().uuid().compareTo(own) < 0)
                .count();
        int share = Math.max(1, PartTable.FENCES / (peers.size() + 1));
        return PartTable.withSlot(unique, rank * share + count % share);
    }

    private static PartError changed() {
        return new PartError(Kind.UNAVAILABLE, "another request has changed the topic; try again");
    }

    private CompletableFuture<Void> change(
            TopicView earlier, BiFunction<TopicView, PartRound, CompletableFuture<Void>> decide) {
        return retry(false, () -> {
            TopicView topic = topics.topicIncludingDeleted(earlier.topicId()).orElseThrow(PartitionMapOwner::changed);
            var survey = reconciler.survey(topic.name(), topic.clusterWideSettings());
            return survey.thenCompose(round -> decide.apply(topic, round));
        });
    }

    private CompletableFuture<TopicView> finishAsPinned(TopicView topic) {
        return finishAsPinned(topic, Map.of());
    }

    private CompletableFuture<TopicView> finishAsPinned(TopicView topic, Map<String, Response> admitted) {
        int id = topic.topicId();
        return finish(id, admitted)
                .thenApply(done -> topics.topic(id)
                        .filter(TopicView::pinned)
                        .orElseThrow(() -> new PartError(
                                Kind.NAME_TAKEN, "another request has created or changed the topic at the same time")));
    }

    private CompletableFuture<Void> finish(int topicId) {
        return finish(topicId, Map.of());
    }

    private CompletableFuture<Void> finish(int topicId, Map<String, Response> admitted) {
        var isFirstAttempt = new AtomicBoolean(true);
        Supplier<CompletableFuture<Void>> attempt =
                () -> reconciler.reconcile(topicId, isFirstAttempt.getAndSet(false) ? admitted : Map.of());
        return retry(true, attempt).exceptionally(failure -> {
            String reason = PartError.of(failure).text();
            throw new PartError(Kind.UNFINISHED, "the change is stored, and will be finished automatically: " + reason);
        });
    }

    /** @param afterAnyError false to repeat only an attempt that was overtaken */
    private <T> CompletableFuture<T> retry(boolean afterAnyError, Supplier<CompletableFuture<T>> attempt) {
        return retry(afterAnyError, attempt, broker.timers().nanoTime() + WAIT_MAX.toNanos());
    }

    private <T> CompletableFuture<T> retry(
            boolean afterAnyError, Supplier<CompletableFuture<T>> attempt, long deadlineNanos) {
        return completedFuture(attempt).thenCompose(Supplier::get).exceptionallyCompose(failure -> {
            PartError error = PartError.of(failure);
            if ((!afterAnyError && error.kind() != Kind.OVERTAKEN)
                    || broker.timers().nanoTime() - deadlineNanos > 0) {
                throw error;
            }
            var delay = new CompletableFuture<Void>();
            broker.timers().schedule(RETRY_DELAY.toNanos(), () -> delay.complete(null));
            return delay.thenCompose(done -> retry(afterAnyError, attempt, deadlineNanos));
        });
    }
}
