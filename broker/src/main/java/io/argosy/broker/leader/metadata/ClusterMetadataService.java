package io.argosy.broker.leader.metadata;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.access.ClientAuthorizer;
import io.argosy.broker.leader.core.LeadershipView;
import io.argosy.broker.leader.core.MonotonicScheduler;
import io.argosy.broker.leader.metadata.MetadataLeader.Confirmation;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.topic.TopicCatalog;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.raft.ReplicaId;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link ClusterMetadataApi} for this broker group. Thread-safe. */
public final class ClusterMetadataService implements ClusterMetadataApi {
    private static final Logger log = LoggerFactory.getLogger(ClusterMetadataService.class);

    /** The client's retry creates the remaining topics. */
    static final int CREATIONS_PER_REQUEST_MAX = 100;

    private static final int REPLICA_ID_BITS = 10;

    /** Keeps node IDs far below 2^31, because Kafka's Java client derives further IDs by subtracting them from that. */
    private static final int GROUP_HASH_MASK = (1 << 19) - 1;

    /** Kafka's tools would read offsets from this topic. For the other protocols, it is an ordinary name. */
    private static final String OFFSETS_TOPIC = "__consumer_offsets";

    /**
     * @param ownGroup describes this broker group
     * @param groupUuid returns the UUID of {@code ownGroup} cheaply
     * @param isHostedElsewhere whether another broker group is known to host a topic
     * @param leaders connects to a replica that is the leader
     */
    public record Dependencies(
            Supplier<BrokerGroup> ownGroup,
            Supplier<Optional<UUID>> groupUuid,
            Predicate<String> isHostedElsewhere,
            LeadershipView leadership,
            Function<ReplicaId, MetadataLeader> leaders,
            TopicCatalog topics,
            FeatureLevel features,
            ClientAuthorizer authorizer,
            TopicPinner pinner,
            MonotonicScheduler timers) {}

    private final Dependencies dependencies;
    private final TopicCatalog topics;
    private final MetadataSynchronizer synchronizer;

    public ClusterMetadataService(Dependencies dependencies) {
        this.dependencies = dependencies;
        this.topics = dependencies.topics;
        this.synchronizer =
                new MetadataSynchronizer(dependencies.leadership, dependencies.leaders, topics, dependencies.timers);
    }

    @Override
    public CompletableFuture<Cluster> describeCluster() {
        return synchronizer.synchronize().thenApply(this::cluster);
    }

    private Cluster cluster(Optional<Confirmation> confirmation) {
        BrokerGroup group = dependencies.ownGroup.get();
        // A client forgets the replicas that are not listed, so it must be left with a majority to ask after a
        // failover.
        List<Integer> offline = confirmation
                .map(Confirmation::offlineReplicaIds)
                .filter(ids -> 2 * ids.size() < group.replicas().size())
                .orElse(List.of());
        return new Cluster(
                confirmation
                        .map(confirmed -> leader(group, confirmed.leader().value(), confirmed.term()))
                        .orElseGet(this::leader),
                nodes(group, id -> !offline.contains(id)),
                nodes(group, offline::contains));
    }

    @Override
    public Optional<Leader> leader() {
        BrokerGroup group = dependencies.ownGroup.get();
        return group.leader().flatMap(id -> leader(group, id, group.term()));
    }

    private static Optional<Leader> leader(BrokerGroup group, int replicaId, long term) {
        return nodes(group, id -> id == replicaId).stream()
                .findFirst()
                .map(node -> new Leader(node, (int) Math.min(term, Integer.MAX_VALUE)));
    }

    private static List<Node> nodes(BrokerGroup group, IntPredicate replicaIds) {
        int prefix = (group.name().hashCode() & GROUP_HASH_MASK) << REPLICA_ID_BITS;
        return group.replicas().stream()
                .filter(replica -> replicaIds.test(replica.id()))
                .map(replica -> new Node(prefix | replica.id(), replica.clientHost(), replica.clientPort()))
                .toList();
    }

    @Override
    public CompletableFuture<Description> describeTopics(Caller caller, TopicQuery query, Executor executor) {
        Function<Optional<Confirmation>, CompletableFuture<Description>> createAndDescribe = confirmation -> {
            List<String> missing = topicsToCreate(caller, query);
            if (confirmation.isEmpty() || missing.isEmpty()) {
                return CompletableFuture.completedFuture(describe(caller, query, confirmation, Map.of()));
            }
            return create(confirmation.get().leader(), caller, missing)
                    .thenCompose(errors -> synchronizer
                            .synchronize()
                            .thenApplyAsync(afterCreation -> describe(caller, query, afterCreation, errors), executor));
        };
        return synchronizer.synchronize().thenComposeAsync(createAndDescribe, executor);
    }

    private List<String> topicsToCreate(Caller caller, TopicQuery query) {
        if (!query.autoCreate()
                || dependencies.ownGroup.get().autoCreatedTopicQueueCount().isEmpty()) {
            return List.of();
        }
        return query.names().stream()
                .distinct()
                .filter(name -> topics.topic(name).isEmpty()
                        && ResourceNames.creatableBySend(name)
                        && rejection(caller, name).isEmpty()
                        && dependencies.authorizer.mayWrite(caller.identity().user(), name))
                .toList();
    }

    /** Returns a future of the error to report for each of the topics, if it is still missing afterwards. */
    private CompletableFuture<Map<String, BrokerError>> create(ReplicaId leader, Caller caller, List<String> names) {
        Map<String, BrokerError> errors = new HashMap<>();
        names.forEach(name -> errors.put(name, unconfirmed()));
        CompletableFuture<Map<String, BrokerError>> creation = dependencies
                .leaders
                .apply(leader)
                .autoCreate(
                        caller.identity().user(), names.subList(0, Math.min(names.size(), CREATIONS_PER_REQUEST_MAX)));
        var timeout = dependencies.timers.schedule(
                MetadataSynchronizer.WAIT_MAX.toNanos(), () -> creation.complete(Map.of()));
        return creation.handle((rejections, failure) -> {
            timeout.cancel();
            if (failure == null) {
                errors.putAll(rejections);
            } else {
                log.debug("the leader did not respond to the creation of topics leader={}", leader, failure);
            }
            return errors;
        });
    }

    private Description describe(
            Caller caller,
            TopicQuery query,
            Optional<Confirmation> confirmation,
            Map<String, BrokerError> creationErrors) {
        BrokerError ifMissing = confirmation.isPresent()
                ? new BrokerError(ErrorCode.TOPIC_NOT_FOUND, "there is no such topic")
                : unconfirmed();
        Stream<Topic> described = query.all()
                ? topics.all().stream()
                        .filter(topic -> rejection(caller, topic.name()).isEmpty())
                        .map(this::toTopic)
                : Stream.concat(
                        query.names().stream()
                                .distinct()
                                .map(name ->
                                        describeByName(caller, name, creationErrors.getOrDefault(name, ifMissing))),
                        query.uuids().stream().distinct().map(uuid -> describeByUuid(caller, uuid, ifMissing)));
        return new Description(cluster(confirmation), described.toList());
    }

    private static BrokerError reserved(String topic) {
        return new BrokerError(ErrorCode.ILLEGAL_TOPIC, "topic " + topic + " is reserved for the system");
    }

    private static BrokerError unconfirmed() {
        return new BrokerError(
                ErrorCode.HA_NOT_AVAILABLE, "the leader has not confirmed whether the topic exists; try again");
    }

    private Topic describeByName(Caller caller, String name, BrokerError ifMissing) {
        // A client gives up after this error, so only the lookup can record the missing permission.
        Optional<BrokerError> error = rejection(caller, name)
                .map(found -> found.code() == ErrorCode.FORBIDDEN
                        ? dependencies.authorizer.routeLookupError(caller, name).orElse(found)
                        : found);
        return topics.topic(name)
                .filter(topic -> error.isEmpty())
                .map(this::toTopic)
                .orElseGet(
                        () -> new Topic(Optional.of(name), Optional.empty(), 0, Optional.of(error.orElse(ifMissing))));
    }

    private Topic describeByUuid(Caller caller, UUID uuid, BrokerError ifMissing) {
        // IDs can be guessed, so that of a hidden topic must get the same error as an unused one.
        Optional<TopicView> found = find(uuid)
                .filter(topic -> dependencies
                        .authorizer
                        .topicVisibilityError(caller, topic.name())
                        .isEmpty());
        Optional<BrokerError> error = found.flatMap(topic -> rejection(caller, topic.name()));
        return found.filter(topic -> error.isEmpty())
                .map(this::toTopic)
                .orElseGet(
                        () -> new Topic(Optional.empty(), Optional.of(uuid), 0, Optional.of(error.orElse(ifMissing))));
    }

    private Topic toTopic(TopicView topic) {
        return new Topic(Optional.of(topic.name()), uuidOf(topic), topic.queueCount(), Optional.empty());
    }

    /** Returns why the caller cannot use a topic of this name, whether or not it exists. */
    private Optional<BrokerError> rejection(Caller caller, String name) {
        if (name.equals(OFFSETS_TOPIC)) {
            return Optional.of(reserved(name));
        }
        return ResourceNames.topicNameError(name)
                .map(problem -> new BrokerError(ErrorCode.ILLEGAL_TOPIC, problem))
                .or(() -> dependencies.authorizer.topicVisibilityError(caller, name))
                .or(() -> spreadTopicError(name));
    }

    private Optional<BrokerError> spreadTopicError(String name) {
        return topics.topic(name)
                .filter(topic -> !topic.pinned() && dependencies.isHostedElsewhere.test(name))
                .map(topic -> new BrokerError(
                        ErrorCode.ILLEGAL_TOPIC,
                        "topic " + name + " spans several broker groups, which each number their queues from 0; use a"
                                + " topic that is hosted on one broker group"));
    }

    @Override
    public Optional<UUID> topicUuid(String topic) {
        return topics.topic(topic).flatMap(this::uuidOf);
    }

    @Override
    public Optional<String> topicName(UUID uuid) {
        return find(uuid).map(TopicView::name);
    }

    private Optional<TopicView> find(UUID uuid) {
        return topics.topic((int) uuid.getLeastSignificantBits())
                .filter(topic -> uuidOf(topic).equals(Optional.of(uuid)));
    }

    private Optional<UUID> uuidOf(TopicView topic) {
        return dependencies.groupUuid.get().map(group -> ClusterMetadataApi.topicUuid(group, topic.topicId()));
    }

    @Override
    public Optional<BrokerError> ensurePinned(Caller caller, String name) {
        if (name.equals(OFFSETS_TOPIC)) {
            return Optional.of(reserved(name));
        }
        Optional<TopicView> topic = topics.topic(name);
        if (topic.isEmpty()
                || topic.get().pinned()
                || !dependencies.leadership.view().isLeader()
                || !mayUse(caller, name)) {
            return Optional.empty();
        }
        Optional<BrokerError> error = dependencies
                .features
                .disabledReason(Feature.KAFKA_PROTOCOL)
                .map(reason -> new BrokerError(ErrorCode.UNSUPPORTED, reason))
                .or(() -> spreadTopicError(name));
        if (error.isEmpty()) {
            dependencies.pinner.pin(caller, topic.get());
        }
        return error;
    }

    private boolean mayUse(Caller caller, String topic) {
        ClientAuthorizer authorizer = dependencies.authorizer;
        String user = caller.identity().user();
        return authorizer.identityError(caller.identity()).isEmpty()
                && (authorizer.mayRead(user, topic) || authorizer.mayWrite(user, topic));
    }
}
