package io.argosy.broker.leader.group.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.Caller;
import io.argosy.broker.api.Completion;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCoordinatorApi.Offsets;
import io.argosy.broker.api.LocalPartitions;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.api.ProducerTransactionApi;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.ClusterView;
import io.argosy.broker.leader.cluster.TopicLocation;
import io.argosy.broker.leader.cluster.TopicLocator;
import io.argosy.broker.leader.core.TopicAccessChecker;
import io.argosy.broker.leader.core.TopicAccessChecker.Use;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.restore.RestorePoints;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.broker.state.transaction.ProducerTransactionTable;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.name.ResourceNames;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Authorizes the requests of Kafka consumer groups, and validates and looks up their offsets. Thread-safe. */
public record GroupOffsets(
        String brokerGroup,
        TopicAccessChecker access,
        ConsumerGroupTable table,
        RestorePoints restorePoints,
        ProducerTransactionTable transactions,
        FeatureLevel features,
        Supplier<Optional<BrokerGroupCluster>> cluster) {
    static final int METADATA_CHARS_MAX = 4096;

    /** Metadata is kept on disk, so only this limit bounds the memory of a lookup. */
    private static final int LOOKUP_METADATA_CHARS_MAX = 8 << 20;

    /** The valid and the invalid parts of a commit. */
    public record CheckedCommit(
            Map<GroupQueueKey, CommittedOffset> offsets, Set<String> topics, Map<PartitionName, BrokerError> errors) {}

    CheckedCommit check(Caller caller, String group, Map<PartitionName, CommittedOffset> offsets) {
        CheckedCommit commit = new CheckedCommit(new LinkedHashMap<>(), new LinkedHashSet<>(), new HashMap<>());
        Map<String, BrokerError> errorsByTopic = new HashMap<>();
        offsets.forEach((queue, offset) -> {
            Optional<GroupQueueKey> key = resolve(caller, Use.ACKNOWLEDGE, group, queue, errorsByTopic);
            if (key.isEmpty()) {
                commit.errors.put(queue, errorsByTopic.getOrDefault(queue.topic(), noSuchQueue()));
            } else if (offset.metadata().length() > METADATA_CHARS_MAX) {
                commit.errors.put(queue, metadataTooLarge());
            } else {
                commit.offsets.put(key.get(), inCurrentEpoch(key.get(), offset));
                commit.topics.add(queue.topic());
            }
        });
        return commit;
    }

    /** May block on the state store. */
    void lookUp(Caller caller, String group, Optional<Set<PartitionName>> queues, Completion<Offsets> completion) {
        Offsets found = new Offsets(new LinkedHashMap<>(), new HashMap<>(), new HashSet<>());
        long metadataChars = 0;
        var offsets = currentOffsets(group);
        for (PartitionName queue : queues.orElseGet(() -> readableQueues(caller, group))) {
            Optional<GroupQueueKey> resolved = resolve(caller, Use.LOOK_UP, group, queue, found.errorsByTopic());
            if (resolved.filter(transactions::hasStagedOffset).isPresent()) {
                found.unstable().add(queue);
            }
            Optional<CommittedOffset> offset = resolved.flatMap(offsets);
            if (offset.isPresent()) {
                found.offsets().put(queue, offset.get());
                metadataChars += offset.get().metadata().length();
            }
            if (metadataChars > LOOKUP_METADATA_CHARS_MAX) {
                completion.reject(
                        ErrorCode.PAYLOAD_TOO_LARGE,
                        "the offsets of consumer group " + group
                                + " have too much metadata for one response: ask for fewer queues");
                return;
            }
        }
        completion.complete(found);
    }

    /** Returns a lookup of the offsets that Kafka consumers get. May block on the state store. */
    Function<GroupQueueKey, Optional<CommittedOffset>> currentOffsets(String group) {
        var offsets = table.kafkaOffsets(group);
        return queue -> offsets.apply(queue).map(stored -> inCurrentEpoch(queue, stored));
    }

    /** Lookups need this too, because Sarama attaches the epoch that it has looked up to all its later commits. */
    private CommittedOffset inCurrentEpoch(GroupQueueKey queue, CommittedOffset offset) {
        return restorePoints.inCurrentEpoch(offset, queue.topicId(), queue.queueId());
    }

    /** Returns empty if the queue does not exist or its topic has an error, which is created only once. */
    private Optional<GroupQueueKey> resolve(
            Caller caller, Use use, String group, PartitionName queue, Map<String, BrokerError> errorsByTopic) {
        if (errorsByTopic.containsKey(queue.topic())) {
            return Optional.empty();
        }
        try {
            TopicView topic = access.requireAuthorizedTopic(caller, use, queue.topic());
            LocalPartitions local = use == Use.LOOK_UP ? partitionsForLookups(topic) : partitionsOf(topic);
            // After a restore, the partition's broker group can be unknown. A missing offset would reset the client's
            // position.
            if (local.isElsewhere(queue.index())) {
                throw TopicLocation.partUnavailable(topic.name());
            }
            int queueId = local.queueIdOf(queue.index());
            return topic.hasQueue(queueId)
                    ? Optional.of(new GroupQueueKey(group, topic.topicId(), queueId))
                    : Optional.empty();
        } catch (BrokerError error) {
            errorsByTopic.put(queue.topic(), error);
            return Optional.empty();
        }
    }

    static BrokerError metadataTooLarge() {
        return new BrokerError(
                ErrorCode.PAYLOAD_TOO_LARGE,
                "the metadata of an offset must not exceed " + METADATA_CHARS_MAX + " characters");
    }

    /** Returns the errors of the partitions whose topic does not have the given UUID in this broker group. */
    Map<PartitionName, BrokerError> topicUuidErrors(Set<PartitionName> queues, Map<String, UUID> topicUuids) {
        Map<String, BrokerError> byTopic = new HashMap<>();
        topicUuids.forEach((name, expected) -> {
            if (!access.topics().topic(name).flatMap(this::uuidOf).equals(Optional.of(expected))) {
                byTopic.put(name, otherTopicUuid(name));
            }
        });
        return queues.stream()
                .filter(queue -> byTopic.containsKey(queue.topic()))
                .collect(Collectors.toMap(queue -> queue, queue -> byTopic.get(queue.topic())));
    }

    static BrokerError otherTopicUuid(String topic) {
        return new BrokerError(
                ErrorCode.PRECONDITION_FAILED,
                "the offset belongs to a deleted topic named " + topic + "; restart the consumer");
    }

    /** Returns the ID by which Kafka clients know the topic; empty while this replica does not know its broker group's UUID. */
    Optional<UUID> uuidOf(TopicView topic) {
        return TopicLocator.uuidOf(cluster.get().flatMap(BrokerGroupCluster::ownUuid), HostedTopic.of(topic));
    }

    static BrokerError noSuchQueue() {
        return new BrokerError(ErrorCode.TOPIC_NOT_FOUND, "the request names a queue that its topic does not have");
    }

    boolean mayRead(Caller caller, String topic) {
        return allows(caller, Action.SUBSCRIBE, topic);
    }

    boolean mayLookUp(Caller caller, String topic) {
        return allows(caller, access.authorizer().offsetLookupAction(caller, Resource.TOPIC, topic), topic);
    }

    /** Returns why the caller cannot use a topic of this name, wherever it is hosted. */
    Optional<BrokerError> rejection(Caller caller, Use use, String topic) {
        try {
            var _ = access.findAuthorizedTopic(caller, use, topic);
            return Optional.empty();
        } catch (BrokerError error) {
            return Optional.of(error);
        }
    }

    private boolean allows(Caller caller, Action action, String topic) {
        return ResourceNames.topicNameError(topic).isEmpty()
                && access.authorizer().allows(caller, action, Resource.TOPIC, topic);
    }

    private Set<PartitionName> readableQueues(Caller caller, String group) {
        Set<PartitionName> queues = new LinkedHashSet<>();
        table.unreadByTopic(group).forEach((topicId, started) -> {
            String topic = access.topics().nameOf(topicId);
            if (mayLookUp(caller, topic)) {
                access.topics()
                        .topic(topic)
                        .map(this::partitionsForLookups)
                        .orElse(LocalPartitions.NONE)
                        .partitionsOf(started.stream().mapToInt(queue -> queue.queueId()))
                        .forEach(index -> queues.add(new PartitionName(topic, index)));
            }
        });
        return queues;
    }

    /** Returns the offsets by queue, including a queue that does not exist for each partition of another broker group. */
    Map<QueueName, CommittedOffset> byQueue(Map<PartitionName, CommittedOffset> offsets) {
        Map<QueueName, CommittedOffset> byQueue = new LinkedHashMap<>();
        offsets.forEach((partition, offset) ->
                byQueue.put(storedPartitions(partition.topic()).queueOf(partition), offset));
        return byQueue;
    }

    /** Other protocols can have committed offsets in a spread topic that no Kafka client has used yet. */
    private LocalPartitions partitionsForLookups(TopicView topic) {
        return topic.pinned()
                ? LocalPartitions.of(brokerGroup, topic)
                : locator(clusterView()).partitionsForLookups(topic.name());
    }

    private LocalPartitions storedPartitions(String name) {
        return access.topics().topic(name).map(this::partitionsOf).orElse(LocalPartitions.NONE);
    }

    LocalPartitions partitionsOf(TopicView topic) {
        return LocalPartitions.of(brokerGroup, topic);
    }

    public void authorize(Caller caller, Action needed, String group) {
        features.disabledReason(Feature.KAFKA_PROTOCOL).ifPresent(reason -> {
            throw new BrokerError(ErrorCode.UNSUPPORTED, reason);
        });
        ResourceNames.kafkaGroupNameError(group)
                .or(() -> features.unsupportedGroupNameReason(group))
                .ifPresent(problem -> {
                    throw new BrokerError(ErrorCode.ILLEGAL_CONSUMER_GROUP, problem);
                });
        access.authorizer().require(caller, needed, Resource.GROUP, group);
    }

    Action lookupAction(Caller caller, String group) {
        return access.authorizer().offsetLookupAction(caller, Resource.GROUP, group);
    }

    /** Returns why a transaction cannot use these queues. */
    public Map<PartitionName, BrokerError> transactionErrors(Caller caller, Use use, Set<PartitionName> queues) {
        TopicLocator locator = locator(clusterView());
        BrokerError unknown = noSuchQueue();
        Map<PartitionName, BrokerError> errors = new HashMap<>();
        queues.stream().collect(Collectors.groupingBy(PartitionName::topic)).forEach((name, ofTopic) -> {
            TopicLocation location = rejection(caller, use, name)
                    .map(error -> TopicLocation.failed(name, error))
                    .orElseGet(() -> locator.locate(name).forWrites());
            ofTopic.forEach(queue -> location.errorOf(queue.index())
                    .or(() -> foreignTopicError(location, queue.index()))
                    .or(() -> Optional.of(unknown).filter(any -> !location.hasPartition(queue.index())))
                    .ifPresent(error -> errors.put(queue, error)));
        });
        return errors;
    }

    private boolean allowsBranchIn(String participant) {
        return cluster.get()
                .filter(all -> all.isOnWith(Feature.TRANSACTION_BRANCHES, participant::equals))
                .isPresent();
    }

    Optional<BrokerError> foreignTopicError(TopicLocation location, int partition) {
        return location.partOf(partition)
                .filter(part -> part.peer().isPresent() && !allowsBranchIn(part.brokerGroup()))
                .map(part -> ProducerTransactionApi.foreignTopicError(location.name(), part.brokerGroup()));
    }

    TopicLocator locator(ClusterView view) {
        return new TopicLocator(
                brokerGroup,
                cluster.get().flatMap(BrokerGroupCluster::ownUuid),
                access.topics(),
                features.current(),
                view);
    }

    ClusterView clusterView() {
        return cluster.get().map(BrokerGroupCluster::view).orElse(ClusterView.ALONE);
    }
}
