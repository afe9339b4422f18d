package io.argosy.broker.protocol.kafka;

import static io.argosy.broker.protocol.kafka.MetadataHandler.NO_TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.protocol.kafka.TopicChanges.Attempt;
import io.argosy.broker.protocol.kafka.TopicLookup.HostedTopic;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import io.argosy.wire.route.TopicPlacementPolicy;
import io.argosy.wire.topic.TopicValues;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles CreateTopics, DeleteTopics, CreatePartitions and DescribeLogDirs, on any replica. */
record TopicAdminHandler(AdminExchange exchange) {

    private static final Logger log = LoggerFactory.getLogger(TopicAdminHandler.class);

    private static final short UNSPECIFIED = -1;
    private static final long PARTITION_BYTES = 48;

    /** These decide how much storage a topic takes, so only users who may manage it can choose them. */
    private static final List<String> MANAGED_CONFIGS =
            List.of(TopicConfigs.RETENTION, TopicConfigs.SIZE_LIMIT, TopicConfigs.CLEANUP_POLICY);

    /** Chooses the host of a new topic. It is not stored. */
    private static final String BROKER_GROUP = "argosy.broker.group";

    /** Stands for the data directory, whose path is no concern of clients. */
    private static final String LOG_DIRECTORY = "argosy";

    CompletableFuture<CreateTopics.Response> create(CreateTopics.Request request) {
        var names = request.topics().stream().map(CreateTopics.RequestTopic::name);
        return new TopicChanges(exchange, request.timeoutMs(), names, List.of())
                .inBatches()
                .apply(
                        request.topics(),
                        CreateTopics.RequestTopic::name,
                        (topic, attempt) -> create(topic, attempt, request.validateOnly()),
                        (topic, rejection) -> new CreateTopics.Result(
                                topic.name(),
                                NO_TOPIC_ID,
                                rejection.error,
                                rejection.reason,
                                UNSPECIFIED,
                                UNSPECIFIED,
                                List.of()))
                .thenApply(results -> new CreateTopics.Response(0, results));
    }

    private CompletableFuture<CreateTopics.Result> create(
            CreateTopics.RequestTopic topic, Attempt attempt, boolean validateOnly) {
        String name = topic.name();
        TopicLookup topics = attempt.topics();
        exchange.access.requireCreate(exchange.call, name);
        if (topics.find(name).isPresent()
                && (validateOnly || attempt.beforeUnconfirmed().isEmpty())) {
            throw alreadyExists(name);
        }
        if (!ResourceNames.creatableBySend(name)) {
            throw new AdminRejection(
                    KafkaError.INVALID_TOPIC_EXCEPTION, "only the broker creates retry and dead-letter topics");
        }
        BrokerGroup host = topic.configs().stream()
                .filter(config -> config.name().equals(BROKER_GROUP))
                .findFirst()
                .map(config -> topics.requireHost(
                        BROKER_GROUP,
                        Objects.requireNonNullElse(config.value(), "").strip()))
                .or(() -> topic.assignments().stream()
                        .flatMap(assignment -> assignment.brokerIds().stream())
                        .findFirst()
                        .flatMap(topics::hostWithNode))
                .orElseGet(() -> topics.hostForNewTopic(name));
        if (!topic.assignments().isEmpty()) {
            if (topic.numPartitions() != UNSPECIFIED || topic.replicationFactor() != UNSPECIFIED) {
                throw new AdminRejection(
                        KafkaError.INVALID_REQUEST,
                        "with a replica assignment, the partition count and the replication factor must be -1");
            }
            Map<Integer, List<Integer>> byIndex = new HashMap<>();
            topic.assignments().forEach(each -> byIndex.put(each.partitionIndex(), each.brokerIds()));
            int count = topic.assignments().size();
            requireAllReplicas(
                    topics,
                    host,
                    count,
                    IntStream.range(0, count)
                            .mapToObj(index -> byIndex.getOrDefault(index, List.of()))
                            .toList());
        }
        return exchange.configsIn(host, () -> hostsOfNew(topic, host, topics))
                .thenCompose(configs -> createIn(host, configs, topic, attempt, validateOnly));
    }

    private List<BrokerGroup> hostsOfNew(CreateTopics.RequestTopic topic, BrokerGroup owner, TopicLookup topics) {
        int count = partitionCountOf(topic);
        return partitionGroups(topic, owner, count).stream()
                .limit(count)
                .map(name -> topics.requireHost("topic.groups", name))
                .toList();
    }

    private int partitionCountOf(CreateTopics.RequestTopic topic) {
        int impliedCount = topic.assignments().isEmpty()
                ? exchange.admin.topicDefaults().autoCreate().queueCount()
                : topic.assignments().size();
        int count = topic.numPartitions() == UNSPECIFIED ? impliedCount : topic.numPartitions();
        requirePartitionCount(count, TopicLimits.QUEUES_MIN, "a topic");
        return count;
    }

    private static AdminRejection alreadyExists(String topic) {
        return new AdminRejection(KafkaError.TOPIC_ALREADY_EXISTS, "topic " + topic + " already exists");
    }

    private CompletableFuture<CreateTopics.Result> createIn(
            BrokerGroup host,
            TopicConfigs configs,
            CreateTopics.RequestTopic topic,
            Attempt attempt,
            boolean validateOnly) {
        String name = topic.name();
        TopicLookup topics = attempt.topics();
        short replicas = (short) host.replicas().size();
        if (topic.replicationFactor() != UNSPECIFIED
                && (topic.replicationFactor() < 1 || topic.replicationFactor() > replicas)) {
            throw new AdminRejection(
                    KafkaError.INVALID_REPLICATION_FACTOR,
                    "the replication factor must be from 1 to " + replicas
                            + ", the number of replicas that store every topic");
        }
        TopicDefaults defaults = exchange.admin.topicDefaults();
        int defaultCount = defaults.autoCreate().queueCount();
        int count = partitionCountOf(topic);
        List<String> groups = partitionGroups(topic, host, count);
        var change = new TopicConfigChange(
                configs,
                configs.defaults(),
                TopicConfigChange.asChanges(topic.configs().stream()
                        .filter(config -> !config.name().equals(BROKER_GROUP))
                        .toList()),
                /* resetsOthers= */ false);
        List<TopicConfigs.Config> described = configs.ofTopic(change.result());
        if (count > Math.max(defaultCount, TopicLimits.PRODUCER_QUEUES_MAX)) {
            requireManage(
                    Action.KAFKA_CREATE, name, "creating more than " + TopicLimits.PRODUCER_QUEUES_MAX + " partitions");
        }
        MANAGED_CONFIGS.stream()
                .filter(change::changesValueOf)
                .forEach(config -> requireManage(Action.KAFKA_CREATE, name, "setting " + config));
        Function<UUID, CreateTopics.Result> result = id -> new CreateTopics.Result(
                name,
                id,
                KafkaError.NONE,
                null,
                count,
                replicas,
                described.stream()
                        .map(config ->
                                new CreateTopics.Config(config.name(), config.value(), false, config.source(), false))
                        .toList());
        HostedTopic existing = topics.find(name).orElse(null);
        if (existing != null) {
            // The unconfirmed attempt has created it, unless it differs from the request.
            if (existing.queueCount() != count || !existing.host().name().equals(host.name())) {
                throw alreadyExists(name);
            }
            return completedFuture(result.apply(existing.id()));
        }
        AlterTopicRequest settings = change.request();
        if (validateOnly) {
            List<Integer> shares =
                    TopicPlacementPolicy.divideQueues(count, Math.max(1, Math.min(count, groups.size())));
            var checks = IntStream.range(0, shares.size())
                    .mapToObj(i -> exchange.validateTopic(
                            i == 0 ? host : topics.requireHost("topic.groups", groups.get(i)),
                            settings.toBuilder().setName(name).setQueueCount(shares.get(i))));
            return CompletableFuture.allOf(checks.toArray(CompletableFuture[]::new))
                    .thenApply(valid -> result.apply(NO_TOPIC_ID));
        }
        var creation = TopicValues.of(settings)
                .writeTo(CreateTopicRequest.newBuilder())
                .setName(name)
                .setQueueCount(count)
                .addAllPartitionGroups(groups)
                .putAllKafkaSettings(settings.getKafkaSettingsMap());
        Function<AdminCode, KafkaError> errors = code -> {
            if (code == AdminCode.ADMIN_CODE_ALREADY_EXISTS
                    && attempt.beforeUnconfirmed().isPresent()) {
                throw exchange.retriable("topic " + name + " has just been created");
            }
            return AdminExchange.topicError(code);
        };
        return exchange.createTopic(host, creation.build(), errors)
                .thenCompose(created -> created.getTopic().getPinned()
                        ? completedFuture(created)
                        : pin(host, name).thenApply(ended -> created))
                .thenApply(created -> {
                    change.logIgnored(name);
                    return result.apply(uuidOf(host, created.getTopic()));
                });
    }

    /** Returns no broker groups if the topic must be created without a map, and pinned afterwards. */
    private List<String> partitionGroups(CreateTopics.RequestTopic topic, BrokerGroup host, int count) {
        boolean placed = !topic.assignments().isEmpty()
                || topic.configs().stream().anyMatch(config -> config.name().equals(BROKER_GROUP));
        List<String> groups = exchange.admin.partitionGroups(
                topic.name(),
                host.name(),
                placed ? 1 : exchange.admin.topicDefaults().groups());
        if (count > PartitionMap.PARTITIONS_MAX && groups.size() > 1) {
            throw new AdminRejection(
                    KafkaError.INVALID_PARTITIONS,
                    "a topic on several broker groups can have at most " + PartitionMap.PARTITIONS_MAX + " partitions");
        }
        return count > PartitionMap.PARTITIONS_MAX ? List.of() : groups;
    }

    private static UUID uuidOf(BrokerGroup host, TopicInfo topic) {
        return topic.hasPartitionMap()
                ? UUID.fromString(topic.getPartitionMap().getTopicUuid())
                : host.groupUuid()
                        .map(group -> ClusterMetadataApi.topicUuid(group, topic.getTopicId()))
                        .orElse(NO_TOPIC_ID);
    }

    /** Keeps a spread from taking an unused topic from its clients. The topic exists even if this fails. */
    private CompletableFuture<?> pin(BrokerGroup host, String topic) {
        var change = AlterTopicRequest.newBuilder().setName(topic).setPin(true);
        return exchange.alterTopic(host, change, /* validateOnly= */ false).exceptionally(failure -> {
            log.info(
                    "a new topic is not pinned until its first use topic={} cause={}",
                    topic,
                    AdminRejection.from(failure).reason);
            return null;
        });
    }

    private void requireManage(Action operation, String topic, String change) {
        exchange.access.requireManage(exchange.call, operation, Resource.TOPIC, topic, change);
    }

    private static void requireAllReplicas(
            TopicLookup topics, BrokerGroup host, int count, List<List<Integer>> assignments) {
        List<Integer> all = topics.allReplicas()
                .filter(group -> group.brokerGroup().equals(host.name()))
                .flatMap(group -> group.nodeIds().stream())
                .toList();
        if (assignments.size() != count
                || !assignments.stream().allMatch(ids -> ids.size() == all.size() && ids.containsAll(all))) {
            throw new AdminRejection(
                    KafkaError.INVALID_REPLICA_ASSIGNMENT,
                    "every replica of a broker group stores every partition; remove the replica assignment, or assign"
                            + " each new partition to " + all + ", the replicas of broker group " + host.name());
        }
    }

    private static void requirePartitionCount(int count, int min, String subject) {
        if (count < min || count > TopicLimits.QUEUES_MAX) {
            throw new AdminRejection(
                    KafkaError.INVALID_PARTITIONS,
                    subject + " must get " + min + " to " + TopicLimits.QUEUES_MAX + " partitions in total, not "
                            + count);
        }
    }

    CompletableFuture<CreatePartitions.Response> addPartitions(CreatePartitions.Request request) {
        var names = request.topics().stream().map(CreatePartitions.RequestTopic::name);
        return new TopicChanges(exchange, request.timeoutMs(), names, List.of())
                .apply(
                        request.topics(),
                        CreatePartitions.RequestTopic::name,
                        (topic, attempt) -> addPartitions(topic, attempt, request.validateOnly()),
                        (topic, rejection) ->
                                new CreatePartitions.Result(topic.name(), rejection.error, rejection.reason))
                .thenApply(results -> new CreatePartitions.Response(0, results));
    }

    private CompletableFuture<CreatePartitions.Result> addPartitions(
            CreatePartitions.RequestTopic wanted, Attempt attempt, boolean validateOnly) {
        requireManage(Action.KAFKA_ALTER, wanted.name(), "adding partitions");
        TopicLookup topics = attempt.topics();
        HostedTopic topic = topics.require(wanted.name());
        var success = new CreatePartitions.Result(topic.name(), KafkaError.NONE, null);
        if (attempt.beforeUnconfirmed().isPresent() && topic.queueCount() == wanted.count()) {
            return completedFuture(success);
        }
        requirePartitionCount(
                wanted.count(), topic.queueCount() + 1, "topic " + topic.name() + " can only grow, so it");
        List<CreatePartitions.Assignment> assignments = Objects.requireNonNullElse(wanted.assignments(), List.of());
        boolean assigned = !assignments.isEmpty();
        if (assigned) {
            requireAllReplicas(
                    topics,
                    topic.host(),
                    wanted.count() - topic.queueCount(),
                    assignments.stream()
                            .map(CreatePartitions.Assignment::brokerIds)
                            .toList());
        }
        requireLeaders(topics, topic);
        var change = AlterTopicRequest.newBuilder().setName(topic.name());
        return exchange.describeOnLeader(topic.host(), topic.name())
                .thenCompose(owner -> {
                    if (!owner.getTopic().hasPartitionMap() && !topic.hasMap()) {
                        return exchange.alterTopic(topic.host(), change.setQueueCount(wanted.count()), validateOnly)
                                .thenAccept(done -> {});
                    }
                    if (assigned) {
                        throw new AdminRejection(
                                KafkaError.INVALID_REPLICA_ASSIGNMENT,
                                "the broker chooses the broker groups of added partitions; remove the replica assignment");
                    }
                    var growth = change.clone()
                            .setPartitionCount(wanted.count())
                            .setPin(!owner.getTopic().hasPartitionMap());
                    return exchange.alterTopic(
                                    topic.host(),
                                    validateOnly
                                            ? change.setCheckReserveOnly(true).setPreview(growth)
                                            : growth,
                                    /* validateOnly= */ false)
                            .thenAccept(done -> {});
                })
                .thenApply(done -> success);
    }

    /** Avoids attempts that must fail, and their audit events. A forgotten broker group has no replicas, and is left to the owner. */
    private static void requireLeaders(TopicLookup topics, HostedTopic topic) {
        for (ClusterMetadataApi.Replicas host :
                topics.requirePartitions(topic.name()).hosts()) {
            if (host.leader().isEmpty() && !host.nodeIds().isEmpty()) {
                throw topics.unavailable(host);
            }
        }
    }

    CompletableFuture<DeleteTopics.Response> delete(DeleteTopics.Request request) {
        List<DeleteTopics.RequestTopic> named = Stream.concat(
                        request.topics().stream(),
                        request.topicNames().stream().map(name -> new DeleteTopics.RequestTopic(name, NO_TOPIC_ID)))
                .toList();
        var names = named.stream().flatMap(topic -> Stream.ofNullable(topic.name()));
        List<UUID> ids = named.stream()
                .map(DeleteTopics.RequestTopic::topicId)
                .filter(id -> !id.equals(NO_TOPIC_ID))
                .toList();
        return new TopicChanges(exchange, request.timeoutMs(), names, ids)
                .apply(
                        named,
                        topic -> topic.topicId() + topic.name(),
                        this::delete,
                        (topic, rejection) -> new DeleteTopics.Result(
                                topic.name(), topic.topicId(), rejection.error, rejection.reason))
                .thenApply(results -> new DeleteTopics.Response(0, results));
    }

    private CompletableFuture<DeleteTopics.Result> delete(DeleteTopics.RequestTopic named, Attempt attempt) {
        if ((named.name() == null) == named.topicId().equals(NO_TOPIC_ID)) {
            throw new AdminRejection(KafkaError.INVALID_REQUEST, "give either the name or the ID of a topic");
        }
        boolean byId = named.name() == null;
        // After an unconfirmed attempt, a new topic of the same name is not the one to delete.
        TopicLookup original = attempt.beforeUnconfirmed().orElse(attempt.topics());
        String name = named.name() == null ? original.require(named.topicId()).name() : named.name();
        requireManage(Action.KAFKA_DELETE, name, "deleting a topic");
        UUID id = (byId ? original.require(named.topicId()) : original.require(name)).id();
        var success = new DeleteTopics.Result(name, id, KafkaError.NONE, null);
        TopicLookup topics = attempt.topics();
        HostedTopic topic = (byId ? topics.find(id) : topics.find(name)).orElse(null);
        if (topic == null) {
            return completedFuture(success);
        }
        if (!topic.id().equals(id)) {
            throw new AdminRejection(
                    KafkaError.REQUEST_TIMED_OUT,
                    "the deletion was not confirmed, and topic " + name
                            + " now has another ID; check it before you try again");
        }
        requireLeaders(topics, topic);
        var deletions = topics.hostsForDeletion(topic).stream().map(host -> deleteIn(host, topic, byId));
        return CompletableFuture.allOf(deletions.toArray(CompletableFuture[]::new))
                .thenApply(done -> success);
    }

    private CompletableFuture<?> deleteIn(BrokerGroup host, HostedTopic topic, boolean byId) {
        var deletion = DeleteTopicRequest.newBuilder().setName(topic.name()).setAllCopies(!byId);
        Function<AdminCode, KafkaError> errors = code -> byId && code == AdminCode.ADMIN_CODE_NOT_FOUND
                ? KafkaError.UNKNOWN_TOPIC_ID
                : AdminExchange.topicError(code);
        // No topic has the ID 0. The ID of a provisional map stands for all copies.
        var addressed = byId
                ? exchange.describeOnLeader(host, topic.name())
                        .thenApply(owner -> topic.hasMap() && !owner.getTopic().getPinned()
                                ? deletion.setAllCopies(true)
                                : deletion.setTopicId(
                                        uuidOf(host, owner.getTopic()).equals(topic.id())
                                                ? owner.getTopic().getTopicId()
                                                : 0))
                : completedFuture(deletion);
        return addressed.thenCompose(
                request -> exchange.send(host, AdminGrpc.getDeleteTopicMethod(), request.build(), errors));
    }

    CompletableFuture<DescribeLogDirs.Response> describeSizes(DescribeLogDirs.Request request) {
        try {
            exchange.access.requireDescribe(exchange.call, Resource.CLUSTER, "");
        } catch (AdminRejection rejection) {
            return completedFuture(new DescribeLogDirs.Response(
                    0, exchange.call.rejected(rejection.error, rejection.reason), List.of()));
        }
        Map<String, Set<Integer>> wanted = new HashMap<>();
        if (request.topics() != null) {
            request.topics()
                    .forEach(topic -> wanted.computeIfAbsent(topic.topic(), name -> new TreeSet<>())
                            .addAll(topic.partitions()));
        }
        Function<TopicView, IntStream> partitions = topic -> exchange.services
                .metadata()
                .localPartitions(topic.name())
                .partitionsOf(IntStream.range(0, topic.queueCount()))
                .filter(index -> request.topics() == null
                        || wanted.getOrDefault(topic.name(), Set.of()).contains(index));
        List<TopicView> topics = exchange.services.topics().all().stream()
                .filter(topic -> partitions.apply(topic).findAny().isPresent()
                        && exchange.access.mayDescribe(exchange.call, Resource.TOPIC, topic.name()))
                .toList();
        var disk = exchange.admin.diskSpace();
        boolean fits = exchange.reserveOrClose(PARTITION_BYTES
                * topics.stream().map(partitions).mapToLong(IntStream::count).sum());
        return exchange.forEach(
                        fits ? topics : List.<TopicView>of(),
                        topic -> completedFuture(sizes(topic, partitions.apply(topic))),
                        (topic, rejection) -> sizes(topic, IntStream.empty()))
                .thenApply(sizes -> new DescribeLogDirs.Directory(
                        KafkaError.NONE, LOG_DIRECTORY, sizes, disk.totalBytes(), disk.freeBytes()))
                .thenApply(directory -> new DescribeLogDirs.Response(0, KafkaError.NONE, List.of(directory)));
    }

    private DescribeLogDirs.ResponseTopic sizes(TopicView topic, IntStream partitions) {
        var local = exchange.services.metadata().localPartitions(topic.name());
        return new DescribeLogDirs.ResponseTopic(
                topic.name(),
                partitions
                        .mapToObj(index -> new DescribeLogDirs.ResponsePartition(
                                index, exchange.admin.retainedBytes(topic.topicId(), local.queueIdOf(index)), 0, false))
                        .toList());
    }
}
