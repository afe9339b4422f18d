package io.argosy.broker.leader.cluster;

import static io.argosy.broker.leader.cluster.PartError.rejectIf;
import static io.argosy.broker.leader.cluster.PartError.retryIf;
import static io.argosy.broker.leader.cluster.PartRound.advance;
import static io.argosy.broker.state.command.ChangePart.Action.STORE;
import static io.argosy.wire.route.PartitionMap.PARTITIONS_MAX;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.api.BrokerError;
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
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.route.PartitionMap.Transition;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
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
        return retryIfOvertaken(() -> cluster.members()
                .lookUp(groups)
                .thenCompose(known -> reconciler.survey(topic.name(), topic.settings()))
                .thenCompose(round -> createIn(round, user, topic, groups, readers)));
    }

    private CompletableFuture<TopicView> createIn(
            PartRound round, String user, CreateTopic topic, List<String> groups, List<Subscriber> readers) {
        rejectIf(!groups.get(0).equals(round.own()), "send the request to broker group " + groups.get(0));
        PartitionMap first = advance(PartitionMap.of(newUuid(), List.of(round.own())), Transition.HIDE);
        requireFreeName(round, first);
        PartitionMap map = plan(round, first, topic.type(), topic.queueCount(), groups);
        return round.admit(user, map, 0, readers)
                .thenCompose(admitted -> round.commit(STORE, 0, map, readers)
                        .thenCompose(
                                created -> finishAsPinned(((TopicCommandOutcome.Created) created).topic(), admitted)));
    }

    /** Pins a topic. If it is spread, the queues of all its broker groups become partitions, and this one owns the map. */
    public CompletableFuture<TopicView> pin(TopicView unpinned) {
        var stored = change(
                unpinned,
                (topic, round) -> topic.pinned() ? completedFuture(null) : round.adopt(topic, planPin(round, topic)));
        return stored.thenCompose(done -> finishAsPinned(unpinned, Map.of()));
    }

    /** Makes a dry run of {@link #pin}, and of a {@link #grow} that follows it. See {@link PartRound#check} for the user. */
    public CompletableFuture<Void> checkPin(Optional<String> user, TopicView unpinned, int count, List<String> groups) {
        return cluster.members()
                .lookUp(groups)
                .thenCompose(known -> change(unpinned, (topic, round) -> {
                    if (topic.pinned()) {
                        return completedFuture(null);
                    }
                    PartitionMap map = planPin(round, topic);
                    PartitionMap grown = plan(round, map, topic.type(), Math.max(count, map.size()), groups);
                    return grown.size() == map.size()
                            ? completedFuture(null)
                            : round.check(user, grown, topic.topicId(), List.of());
                }));
    }

    private PartitionMap planPin(PartRound round, TopicView topic) {
        round.requireWholeCluster();
        List<String> groups = new ArrayList<>(Collections.nCopies(topic.queueCount(), round.own()));
        round.copies().forEach((group, copy) -> {
            rejectIf(copy.pinned(), "the topic is already pinned in broker group " + group);
            groups.addAll(Collections.nCopies(copy.queueCount(), group));
        });
        Optional<String> missingHost = topic.missingHostText(groups::contains);
        rejectIf(missingHost.isPresent(), missingHost.orElse(""));
        // Kafka clients may already know the topic by the UUID of its provisional map.
        UUID uuid = cluster.locate(topic.name(), round.view())
                .map()
                .filter(provisional -> provisional.owner().equals(round.own()))
                .map(PartitionMap::topicUuid)
                .orElseGet(this::newUuid);
        PartitionMap hidden = advance(PartitionMap.of(uuid, groups), Transition.HIDE);
        return plan(round, hidden, topic.type(), hidden.size(), List.of());
    }

    /** Permits more broker groups for a pinned topic, and adds partitions up to {@code count}, unless that is 0. */
    public CompletableFuture<Void> grow(String user, TopicView pinned, int count, List<String> groups) {
        return changeReconciled(pinned, groups, (topic, round) -> {
            PartitionMap map = planGrowth(round, topic, count, groups);
            var admitted =
                    round.readersOf(topic).thenCompose(readers -> round.admit(user, map, topic.topicId(), readers));
            if (topic.partitionMap().isPresent()) {
                return admitted.thenCompose(parts -> round.commit(topic, STORE, map));
            }
            // The existing queues get their map first, so that none can be added beside it.
            return admitted.thenCompose(parts -> round.commit(topic, STORE, round.mapOf(topic)))
                    .thenCompose(done -> grow(user, topic, count, groups));
        });
    }

    /** Makes a dry run of {@link #grow}. See {@link PartRound#check} for the user. */
    public CompletableFuture<Void> checkGrowth(
            Optional<String> user, TopicView pinned, int count, List<String> groups) {
        return changeReconciled(pinned, groups, (topic, round) -> {
            PartitionMap map = planGrowth(round, topic, count, groups);
            return round.readersOf(topic).thenCompose(readers -> round.check(user, map, topic.topicId(), readers));
        });
    }

    private CompletableFuture<Void> changeReconciled(
            TopicView pinned, List<String> groups, BiFunction<TopicView, PartRound, CompletableFuture<Void>> decide) {
        return cluster.members()
                .lookUp(groups)
                .thenCompose(known -> retryIfOvertaken(() -> reconciler.reconcile(pinned.topicId(), Map.of())))
                .thenCompose(settled -> change(pinned, decide))
                .thenCompose(done -> finish(pinned.topicId(), Map.of()));
    }

    private PartitionMap planGrowth(PartRound round, TopicView topic, int count, List<String> groups) {
        rejectIf(!topic.pinned() || topic.isDeleted(), "first pin the topic with 'argosy topic alter --pin'");
        requireOwner(topic, round);
        PartitionMap old = round.mapOf(topic);
        retryIf(!old.phase().acceptsChanges());
        if (cluster.predecessors().mayHaveLostChanges()) {
            // Any broker group can have a longer copy of the map.
            round.requireWholeCluster();
        }
        retryIf(!round.maps().reduce(old, PartitionMap::mergedWith).equals(old));
        rejectIf(count != 0 && count < old.size(), "the topic's " + old.size() + " partitions cannot be reduced");
        PartitionMap map = plan(round, old, topic.type(), Math.max(count, old.size()), groups);
        round.rivals(map)
                .forEach((group, rival) -> rejectIf(
                        rival.pinned() || map.groups().contains(group),
                        "broker group " + group + " has another topic of this name; run: argosy cluster status"));
        return map;
    }

    /** Deletes all parts, or purges them if {@code untilMillis} is 0. A part without an owner is deleted alone. */
    public CompletableFuture<Void> delete(TopicView part, long untilMillis) {
        return remove(part, Action.DELETE, untilMillis);
    }

    /** Turns the parts into the copies of a spread topic. A part without an owner is unpinned alone. */
    public CompletableFuture<Void> unpin(TopicView part) {
        return remove(part, Action.UNPIN, 0);
    }

    private CompletableFuture<Void> remove(TopicView part, Action action, long untilMillis) {
        var marked = change(part, (topic, round) -> {
            if (topic.partitionMap().isEmpty()
                    || topic.isDeleted() != part.isDeleted()
                    || !topic.name().equals(part.name())) {
                throw changed();
            }
            PartitionMap map = round.mapOf(topic).withRestorePeriod(untilMillis);
            return isOrphan(topic, round)
                    .thenCompose(orphan ->
                            orphan ? round.commit(topic, action, map) : mark(round, topic, action, untilMillis));
        });
        return marked.thenCompose(done -> finish(part.topicId(), Map.of()));
    }

    private static CompletableFuture<Void> mark(PartRound round, TopicView topic, Action action, long untilMillis) {
        requireOwner(topic, round);
        PartitionMap old = round.mapOf(topic);
        PartitionMap marked = advance(old, action == Action.DELETE ? Transition.DELETE : Transition.UNPIN);
        round.requireAvailable(round.listedPeersOf(old));
        boolean isRepeated = old.isBeingDeleted() && untilMillis != 0;
        return isRepeated ? completedFuture(null) : round.commit(topic, STORE, marked.withRestorePeriod(untilMillis));
    }

    /**
     * Makes the dry run of a creation, deletion or unpin fail if a broker group that it needs is down. Tools notice a new outage
     * themselves, so only a broker group that has missed a survey is asked again.
     */
    public CompletableFuture<Void> checkAvailable(Predicate<String> isNeeded) {
        Function<ClusterView, Optional<BrokerError>> outage = view -> ClusterView.unavailable(view.peers().stream()
                .filter(peer -> isNeeded.test(peer.listing().name()))
                .toList());
        if (outage.apply(cluster.view()).isEmpty()) {
            return completedFuture(null);
        }
        return cluster.survey().thenApply(outage).thenAccept(error -> {
            if (error.isPresent()) {
                throw new PartError(Kind.UNAVAILABLE, error.get().text());
            }
        });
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
        var stored = retryIfOvertaken(() -> reconciler
                .survey(name, TopicSettings.NONE)
                .thenCompose(round -> {
                    requireOwner(deleted, round);
                    PartitionMap map = advance(deleted.partitionMap().orElseThrow(), Transition.HIDE);
                    requireFreeName(round, map);
                    round.requireAvailable(map.groups());
                    return round.commit(deleted, STORE, map);
                }));
        return stored.thenCompose(done -> finishAsPinned(deleted, Map.of()));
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
        boolean live = round.hasLivePart(map.owner(), map);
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
        Optional<String> typeConflict = PartTable.typeConflict(type, map);
        if (typeConflict.isPresent()) {
            throw new PartError(Kind.REJECTED, typeConflict.get());
        }
        rejectIf(
                map.permittedGroups().size() > 1
                        && ResourceNames.isInternalTopic(round.name())
                        && !(groups.isEmpty() && cluster.isOnEverywhere(Feature.FIRST_USE_MAPS)),
                "each broker group has its own retry, dead-letter and trace topics");
        return map;
    }

    private void requireFreeName(PartRound round, PartitionMap map) {
        Map<String, HostedTopic> rivals = round.rivalsWithOwnCopy(map);
        var maps = rivals.values().stream().flatMap(rival -> rival.partitionMap().stream());
        retryIf(maps.anyMatch(other -> other.visibleCount() == 0 || other.isBeingDeleted()));
        if (!rivals.isEmpty()) {
            throw PartError.nameTaken(round.name(), String.join(", ", rivals.keySet()));
        }
        round.requireWholeCluster();
    }

    private static void requireOwner(TopicView topic, PartRound round) {
        String owner = round.mapOf(topic).owner();
        if (!owner.equals(round.own())) {
            String remedy = round.peer(owner).isPresent()
                    ? ""
                    : ", which was forgotten. Start a new broker group of that name, or give up its partitions with 'argosy topic alter --unpin'";
            throw new PartError(Kind.REJECTED, PartTable.ownerText(topic) + remedy);
        }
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
        return retryIfOvertaken(() -> {
            TopicView topic = topics.topicIncludingDeleted(earlier.topicId()).orElseThrow(PartitionMapOwner::changed);
            var survey = reconciler.survey(topic.name(), topic.clusterWideSettings());
            return survey.thenCompose(round -> decide.apply(topic, round));
        });
    }

    private CompletableFuture<TopicView> finishAsPinned(TopicView topic, Map<String, Response> admitted) {
        int id = topic.topicId();
        return finish(id, admitted)
                .thenApply(done -> topics.topic(id)
                        .filter(TopicView::pinned)
                        .orElseThrow(() -> new PartError(
                                Kind.NAME_TAKEN, "another request has created or changed the topic at the same time")));
    }

    private CompletableFuture<Void> finish(int topicId, Map<String, Response> admitted) {
        var forNextAttempt = new AtomicReference<>(admitted);
        var finished = retry(
                () -> reconciler.reconcile(topicId, forNextAttempt.getAndSet(Map.of())),
                kind -> true,
                broker.timers().nanoTime());
        return finished.exceptionally(failure -> {
            throw PartError.of(failure).afterChangeWasStored();
        });
    }

    private <T> CompletableFuture<T> retryIfOvertaken(Supplier<CompletableFuture<T>> attempt) {
        return retry(attempt, kind -> kind == Kind.OVERTAKEN, broker.timers().nanoTime());
    }

    private <T> CompletableFuture<T> retry(
            Supplier<CompletableFuture<T>> attempt, Predicate<Kind> retried, long startNanos) {
        return completedFuture(attempt).thenCompose(Supplier::get).exceptionallyCompose(failure -> {
            PartError error = PartError.of(failure);
            if (!retried.test(error.kind()) || broker.timers().nanoTime() - startNanos > WAIT_MAX.toNanos()) {
                throw error;
            }
            var delay = new CompletableFuture<Void>();
            broker.timers().schedule(RETRY_DELAY.toNanos(), () -> delay.complete(null));
            return delay.thenCompose(done -> retry(attempt, retried, startNanos));
        });
    }
}
