package io.argosy.broker.leader.metadata;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.LocalPartitions;
import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.Report;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.broker.leader.cluster.MetadataLeader;
import io.argosy.broker.leader.cluster.MetadataLeader.Confirmation;
import io.argosy.broker.leader.cluster.TopicLocation;
import io.argosy.broker.leader.cluster.TopicLocator;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.RouteEncoder;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link ClusterMetadataApi}. Thread-safe. */
public final class ClusterMetadataService implements ClusterMetadataApi {
    private static final Logger log = LoggerFactory.getLogger(ClusterMetadataService.class);

    /** The client's retry creates the remaining topics. */
    static final int CREATIONS_PER_REQUEST_MAX = 100;

    /** Kafka's tools would read offsets from this topic. For the other protocols, it is an ordinary name. */
    private static final String OFFSETS_TOPIC = "__consumer_offsets";

    /**
     * @param ownGroup describes this broker group
     * @param leaders connects to a replica that is the leader
     */
    public record Dependencies(
            Supplier<BrokerGroup> ownGroup,
            BrokerGroupCluster cluster,
            LeadershipView leadership,
            Function<ReplicaId, MetadataLeader> leaders,
            TopicCatalog topics,
            FeatureLevel features,
            ClientAuthorizer authorizer,
            TopicPinner pinner,
            MonotonicScheduler timers) {}

    private final Dependencies dependencies;
    private final TopicCatalog topics;
    private final BrokerGroupCluster cluster;
    private final MetadataSynchronizer synchronizer;
    private final TopicUuidIndex uuids;
    private final ProvisionalUuidIndex provisionalUuids = new ProvisionalUuidIndex();
    private final SpreadTopicMapper mapper;

    /** Empty until its first use. */
    private volatile String ownGroupName = "";

    public ClusterMetadataService(Dependencies dependencies) {
        this.dependencies = dependencies;
        this.topics = dependencies.topics;
        this.cluster = dependencies.cluster;
        this.uuids = new TopicUuidIndex(topics, cluster::ownUuid);
        this.synchronizer =
                new MetadataSynchronizer(dependencies.leadership, dependencies.leaders, topics, dependencies.timers);
        this.mapper =
                new SpreadTopicMapper(cluster, dependencies.leadership, topics, dependencies.pinner, this::locator);
        cluster.serveTopicPreparations(mapper::serve);
    }

    @Override
    public CompletableFuture<Cluster> describeCluster() {
        return takeSnapshot().thenApply(Snapshot::toCluster);
    }

    @Override
    public CompletableFuture<?> synchronizeTopics() {
        return synchronizer.synchronize();
    }

    private TopicLocator locator(ClusterView view) {
        if (ownGroupName.isEmpty()) {
            ownGroupName = dependencies.ownGroup.get().name();
        }
        return new TopicLocator(ownGroupName, cluster.ownUuid(), topics, dependencies.features.current(), view);
    }

    /** Every leader is asked after the request has arrived, so the order of their responses does not matter. */
    private CompletableFuture<Snapshot> takeSnapshot() {
        CompletableFuture<ClusterView> view = cluster.survey();
        return synchronizer.synchronize().thenCombine(view, Snapshot::new);
    }

    @Override
    public Optional<Leader> leader() {
        return replicas(dependencies.ownGroup.get(), Optional.empty(), cluster.view())
                .leader();
    }

    /** Returns a replica of this broker group as clients see it. */
    public Optional<Node> nodeOf(ReplicaId replica) {
        return nodes(dependencies.ownGroup.get(), cluster.view(), id -> id == replica.value()).stream()
                .findFirst();
    }

    private static Replicas replicas(BrokerGroup group, Optional<Confirmation> confirmation, ClusterView view) {
        // A client forgets the replicas that are not listed, so it must be left with a majority to ask after a
        // failover.
        List<Integer> offline = confirmation
                .map(Confirmation::offlineReplicaIds)
                .filter(ids -> 2 * ids.size() < group.replicas().size())
                .orElse(List.of());
        Optional<Integer> leaderId =
                confirmation.map(confirmed -> confirmed.leader().value()).or(group::leader);
        int epoch = (int) Math.min(confirmation.map(Confirmation::term).orElse(group.term()), Integer.MAX_VALUE);
        return new Replicas(
                group.name(),
                nodes(group, view, id -> leaderId.equals(Optional.of(id))).stream()
                        .findFirst()
                        .map(node -> new Leader(node, epoch)),
                nodes(group, view, id -> !offline.contains(id)),
                nodes(group, view, offline::contains));
    }

    private static List<Node> nodes(BrokerGroup group, ClusterView view, IntPredicate replicaIds) {
        int prefix = NodeIds.prefixOf(group, view.directory());
        return group.replicas().stream()
                .filter(replica -> replicaIds.test(replica.id()))
                .map(replica -> new Node(
                        prefix | replica.id(),
                        replica.clientHost(),
                        replica.clientPort(),
                        replica.placement().zone()))
                .toList();
    }

    @Override
    public CompletableFuture<Description> describeTopics(Caller caller, TopicQuery query, Executor executor) {
        Function<Snapshot, CompletableFuture<Description>> createAndDescribe = snapshot -> {
            List<String> missing = snapshot.topicsToCreate(caller, query);
            if (missing.isEmpty()) {
                return CompletableFuture.completedFuture(snapshot.describe(caller, query, Map.of()));
            }
            return create(snapshot, caller, missing)
                    .thenCompose(errors -> takeSnapshot()
                            .thenApplyAsync(afterCreation -> afterCreation.describe(caller, query, errors), executor));
        };
        return takeSnapshot().thenComposeAsync(createAndDescribe, executor);
    }

    /** Returns a future of the error to report for each of the topics, if it is still missing afterwards. */
    private CompletableFuture<Map<String, BrokerError>> create(Snapshot snapshot, Caller caller, List<String> names) {
        Map<String, BrokerError> errors = new ConcurrentHashMap<>();
        names.forEach(name -> errors.put(name, unconfirmed()));
        List<CompletableFuture<?>> creations = new ArrayList<>();
        names.stream()
                .limit(CREATIONS_PER_REQUEST_MAX)
                .collect(Collectors.groupingBy(
                        name -> RouteEncoder.brokerGroupForNewTopic(name, snapshot.groups)
                                .orElseThrow(),
                        LinkedHashMap::new,
                        Collectors.toList()))
                .forEach((group, share) -> creations.add(
                        snapshot.autoCreate(group, caller.identity().user(), share)
                                .thenAccept(errors::putAll)));
        CompletableFuture<Void> all = CompletableFuture.allOf(creations.toArray(CompletableFuture[]::new));
        var timeout = dependencies.timers.schedule(MetadataSynchronizer.WAIT_MAX.toNanos(), () -> all.complete(null));
        return all.handle((done, failure) -> {
            timeout.cancel();
            if (failure != null) {
                log.debug("a leader did not respond to the creation of topics", failure);
            }
            return errors;
        });
    }

    private static BrokerError reserved(String topic) {
        return new BrokerError(ErrorCode.ILLEGAL_TOPIC, "topic " + topic + " is reserved for the system");
    }

    private static BrokerError unconfirmed() {
        return new BrokerError(
                ErrorCode.HA_NOT_AVAILABLE, "the leader has not confirmed whether the topic exists; try again");
    }

    /** The responses of all leaders to one request. */
    private final class Snapshot {

        private final Optional<Confirmation> confirmation;
        private final ClusterView view;
        private final Replicas own;
        private final Map<UUID, Replicas> others = new LinkedHashMap<>();
        private final List<BrokerGroup> groups = new ArrayList<>();

        Snapshot(Optional<Confirmation> confirmation, ClusterView view) {
            this.confirmation = confirmation;
            this.view = view;
            groups.add(dependencies.ownGroup.get().asAvailable());
            own = replicas(groups.get(0), confirmation, view);
            view.peers().forEach(peer -> peer.report().ifPresent(report -> add(peer, report)));
        }

        private void add(Peer peer, Report report) {
            BrokerGroup group = report.group();
            groups.add(group.asAvailable());
            others.put(
                    peer.listing().uuid(),
                    peer.responsive()
                            ? replicas(group, Optional.of(report.confirmation()), view)
                            : new Replicas(group.name(), Optional.empty(), List.of(), nodes(group, view, id -> true)));
        }

        Cluster toCluster() {
            Optional<Replicas> coordinator = view.equals(ClusterView.ALONE)
                    ? Optional.of(own)
                    : view.directory()
                            .coordinator()
                            .map(listing -> cluster.ownUuid().equals(Optional.of(listing.uuid()))
                                    ? own
                                    : others.get(listing.uuid()));
            return new Cluster(
                    Optional.of(cluster.clusterId(view)).filter(id -> !id.equals(FeatureLevel.LEGACY_CLUSTER_ID)),
                    own,
                    List.copyOf(others.values()),
                    coordinator.flatMap(Replicas::leader).map(Leader::node),
                    groups);
        }

        List<String> topicsToCreate(Caller caller, TopicQuery query) {
            if (!query.autoCreate()
                    || confirmation.isEmpty()
                    || groups.stream()
                            .allMatch(
                                    group -> group.autoCreatedTopicQueueCount().isEmpty())) {
                return List.of();
            }
            return query.names().stream()
                    .distinct()
                    .filter(name -> locator(view).locate(name).isMissing()
                            && ResourceNames.creatableBySend(name)
                            && rejection(caller, name).isEmpty()
                            && dependencies.authorizer.mayWrite(
                                    caller.identity().user(), name))
                    .toList();
        }

        CompletableFuture<Map<String, BrokerError>> autoCreate(BrokerGroup group, String user, List<String> names) {
            return view.peers().stream()
                    .filter(peer ->
                            group.groupUuid().equals(Optional.of(peer.listing().uuid())))
                    .findFirst()
                    .map(peer -> cluster.network().autoCreate(peer.address(), user, names))
                    .orElseGet(() -> dependencies
                            .leaders
                            .apply(confirmation.orElseThrow().leader())
                            .autoCreate(user, names));
        }

        Description describe(Caller caller, TopicQuery query, Map<String, BrokerError> creationErrors) {
            BrokerError ifMissing = confirmation.isPresent()
                    ? view.unavailable()
                            .orElseGet(() -> new BrokerError(ErrorCode.TOPIC_NOT_FOUND, "there is no such topic"))
                    : unconfirmed();
            Map<UUID, String> remoteNames = new HashMap<>();
            if (query.all() || !query.uuids().isEmpty()) {
                view.peers()
                        .forEach(peer -> peer.topics()
                                .forEach((name, topic) -> remoteNames.put(
                                        TopicLocator.uuidOf(
                                                        Optional.of(
                                                                peer.listing().uuid()),
                                                        topic)
                                                .orElseThrow(),
                                        name)));
            }
            Stream<Topic> described = query.all()
                    ? Stream.concat(topics.all().stream().map(TopicView::name), remoteNames.values().stream())
                            .sorted()
                            .distinct()
                            .filter(name -> rejection(caller, name).isEmpty())
                            .map(name -> describeByName(name, ifMissing))
                            .filter(topic -> topic.error().stream()
                                    .allMatch(error -> error.code() == ErrorCode.HA_NOT_AVAILABLE))
                    : Stream.concat(
                            query.names().stream()
                                    .distinct()
                                    .map(name -> rejection(caller, name)
                                            .map(error -> rejected(caller, name, error))
                                            .orElseGet(() -> describeByName(
                                                    name, creationErrors.getOrDefault(name, ifMissing)))),
                            query.uuids().stream()
                                    .distinct()
                                    .map(uuid -> describeByUuid(caller, uuid, remoteNames, ifMissing)));
            return new Description(toCluster(), described.toList());
        }

        private Topic describeByName(String name, BrokerError ifMissing) {
            TopicLocation location = locator(view).locate(name);
            if (location.error().isPresent()) {
                return failed(name, confirmation.isPresent() ? location.error().get() : unconfirmed());
            }
            if (location.isMissing()) {
                return failed(name, ifMissing);
            }
            // A replica that lags may not know that its own broker group holds the pin.
            boolean isOnlyLocal = location.hasLocalPart() && !location.isProvisional();
            if (!location.isPinned() && !isOnlyLocal && confirmation.isEmpty()) {
                return failed(name, unconfirmed());
            }
            OptionalInt count = location.partitionCount(confirmation.isPresent());
            if (count.isEmpty()) {
                return failed(name, TopicLocation.partUnavailable(name));
            }
            List<Replicas> hosts = location.map().isEmpty()
                    ? Collections.nCopies(count.getAsInt(), hostOf(location, 0))
                    : IntStream.range(0, count.getAsInt())
                            .mapToObj(partition -> hostOf(location, partition))
                            .toList();
            return new Topic(Optional.of(name), location.topicUuid(), hosts, location.map(), Optional.empty());
        }

        private Replicas hostOf(TopicLocation location, int partition) {
            return location.partOf(partition)
                    .map(part -> part.peerUuid().isEmpty()
                            ? own
                            : others.get(part.peerUuid().get()))
                    .orElseGet(() -> new Replicas(
                            location.map().orElseThrow().groupOf(partition), Optional.empty(), List.of(), List.of()));
        }

        /** IDs can be guessed, so a topic that the caller cannot use looks like a missing one. */
        private Topic describeByUuid(Caller caller, UUID uuid, Map<UUID, String> remoteNames, BrokerError ifMissing) {
            Optional<Topic> named = uuids.find(uuid)
                    .map(TopicView::name)
                    .or(() -> Optional.ofNullable(remoteNames.get(uuid)))
                    .or(() -> provisionalUuids.find(locator(view), uuid))
                    .filter(name -> rejection(caller, name).isEmpty())
                    .map(name -> describeByName(name, ifMissing));
            BrokerError error = named.flatMap(Topic::error)
                    .filter(cause -> cause.code() == ErrorCode.HA_NOT_AVAILABLE)
                    .orElse(ifMissing);
            return named.filter(topic -> topic.uuid().equals(Optional.of(uuid)))
                    .orElseGet(() -> new Topic(
                            Optional.empty(), Optional.of(uuid), List.of(), Optional.empty(), Optional.of(error)));
        }

        /** A client gives up after this error, so only the lookup can record the missing permission. */
        private Topic rejected(Caller caller, String name, BrokerError error) {
            return failed(
                    name,
                    error.code() == ErrorCode.FORBIDDEN
                            ? dependencies
                                    .authorizer
                                    .routeLookupError(caller, name)
                                    .orElse(error)
                            : error);
        }

        private Topic failed(String name, BrokerError error) {
            return new Topic(Optional.of(name), Optional.empty(), List.of(), Optional.empty(), Optional.of(error));
        }
    }

    /** Returns why the caller cannot use a topic of this name, whether or not it exists. */
    private Optional<BrokerError> rejection(Caller caller, String name) {
        if (name.equals(OFFSETS_TOPIC)) {
            return Optional.of(reserved(name));
        }
        return ResourceNames.topicNameError(name)
                .map(problem -> new BrokerError(ErrorCode.ILLEGAL_TOPIC, problem))
                .or(() -> dependencies.authorizer.topicVisibilityError(caller, name));
    }

    @Override
    public Optional<String> topicName(UUID uuid) {
        return uuids.find(uuid).map(TopicView::name).or(() -> provisionalUuids.find(locator(cluster.view()), uuid));
    }

    @Override
    public LocalPartitions localPartitions(String topic) {
        return locator(cluster.view()).localPartitions(topic);
    }

    @Override
    public LocalPartitions partitionsForLookups(String topic) {
        return locator(cluster.view()).partitionsForLookups(topic);
    }

    @Override
    public Optional<BrokerError> ensurePinned(Caller caller, String name) {
        if (name.equals(OFFSETS_TOPIC)) {
            return Optional.of(reserved(name));
        }
        Optional<TopicView> topic = topics.topic(name);
        ClusterView view = cluster.view();
        if ((topic.filter(TopicView::pinned).isPresent() && (view.peers().isEmpty() || isSettled(view, name)))
                || !dependencies.leadership.view().isLeader()
                || !mayUse(caller, name)) {
            return Optional.empty();
        }
        // The topic was read first, so a broker group that is unknown now will see the topic in its first survey.
        if (!cluster.isAlone()) {
            TopicLocation location = locator(view).locate(name);
            return location.error()
                    .or(() -> Optional.of(
                            location.hasLocalPart()
                                    ? BrokerError.retryLater(
                                            "topic " + name
                                                    + " is not ready for Kafka clients, because a broker group has not stored its partition numbers yet; try again")
                                    : new BrokerError(
                                            ErrorCode.TOPIC_NOT_FOUND,
                                            "this broker group does not serve topic " + name)));
        }
        if (topic.isEmpty()) {
            return Optional.empty();
        }
        Optional<BrokerError> error = dependencies
                .features
                .disabledReason(Feature.KAFKA_PROTOCOL)
                .map(reason -> new BrokerError(ErrorCode.UNSUPPORTED, reason));
        if (error.isEmpty()) {
            var _ = dependencies.pinner.pin(TopicPinner.describe(caller), topic.get());
        }
        return error;
    }

    @Override
    public CompletableFuture<?> prepareTopics(Caller caller, Supplier<Stream<String>> names, Executor executor) {
        List<String> unsettled = unsettled(names, name -> mayUse(caller, name));
        if (unsettled.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return mapper.pin(TopicPinner.describe(caller), unsettled, TopicLocation::isProvisional, executor);
    }

    @Override
    public CompletableFuture<?> pinForConsumer(Caller caller, Supplier<Stream<String>> names, Executor executor) {
        List<String> unsettled = unsettled(names, name -> pinsForConsumer(caller, name));
        return unsettled.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : mapper.pin(TopicPinner.describe(caller), unsettled, TopicLocation::canBeRenumbered, executor);
    }

    @Override
    public boolean awaitsPinForConsumer(Caller caller, String topic) {
        List<String> unsettled = unsettled(() -> Stream.of(topic), name -> pinsForConsumer(caller, name));
        return !unsettled.isEmpty() && locator(cluster.view()).locate(topic).canBeRenumbered();
    }

    private boolean pinsForConsumer(Caller caller, String topic) {
        ClientAuthorizer authorizer = dependencies.authorizer;
        return locator(cluster.view()).mapsOnFirstUse()
                && authorizer.identityError(caller.identity()).isEmpty()
                && authorizer.mayRead(caller.identity().user(), topic);
    }

    @Override
    public CompletableFuture<?> prepareLookups(Caller caller, Supplier<Stream<String>> names, Executor executor) {
        boolean isKnown =
                unsettled(names, name -> rejection(caller, name).isEmpty()).isEmpty();
        return isKnown ? CompletableFuture.completedFuture(null) : cluster.survey();
    }

    @Override
    public CompletableFuture<?> prepareLookupsInAllHosts(
            Caller caller, Supplier<Stream<String>> names, Executor executor) {
        List<String> unsettled =
                unsettled(names, name -> rejection(caller, name).isEmpty());
        return unsettled.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : cluster.survey().thenComposeAsync(view -> mapper.refreshHosts(unsettled, view), executor);
    }

    /** Returns the permitted topics about which this leader must first ask the other broker groups. */
    private List<String> unsettled(Supplier<Stream<String>> names, Predicate<String> isPermitted) {
        if (cluster.isAlone() || !dependencies.leadership.view().isLeader()) {
            return List.of();
        }
        return names.get()
                .distinct()
                .filter(name ->
                        !isSettled(cluster.view(), name) && !name.equals(OFFSETS_TOPIC) && isPermitted.test(name))
                .toList();
    }

    /** Returns whether the view suffices for a request. A local pin that the view contradicts can be newer than the view. */
    private boolean isSettled(ClusterView view, String name) {
        TopicLocation location = locator(view).locate(name);
        return location.isServed()
                && (location.hasLocalPart()
                        || topics.topic(name).filter(TopicView::pinned).isEmpty());
    }

    private boolean mayUse(Caller caller, String topic) {
        ClientAuthorizer authorizer = dependencies.authorizer;
        String user = caller.identity().user();
        return authorizer.identityError(caller.identity()).isEmpty()
                && (authorizer.mayRead(user, topic) || authorizer.mayWrite(user, topic));
    }
}
