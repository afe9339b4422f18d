package io.argosy.broker.protocol.kafka;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.argosy.broker.api.ClusterMetadataApi.Replicas;
import io.argosy.broker.api.ClusterMetadataApi.Topic;
import io.argosy.broker.api.EmptyResult;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ForgetTopicRequest;
import io.argosy.proto.v1.GroupQueueInfo;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.route.RouteSource.BrokerGroup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeShareGroupOffsets, AlterShareGroupOffsets and DeleteShareGroupOffsets, on the coordinator. Each host runs the same
 * operation as for {@code argosy group describe}, {@code seek} and {@code forget}.
 */
record ShareOffsetHandler(AdminExchange exchange) {

    private static final int UNKNOWN = -1;

    CompletableFuture<DescribeShareGroupOffsets.Response> describe(DescribeShareGroupOffsets.Request request) {
        return exchange.forEach(
                        request.groups(),
                        group -> {
                            exchange.access.requireDescribe(exchange.call, Resource.GROUP, group.groupId());
                            return withCopies(group.groupId(), copies -> describe(group, copies));
                        },
                        (group, rejection) -> new DescribeShareGroupOffsets.ResponseGroup(
                                group.groupId(), List.of(), rejection.error, rejection.reason))
                .thenApply(groups -> new DescribeShareGroupOffsets.Response(0, groups));
    }

    private <V> CompletableFuture<V> withCopies(String group, Function<GroupCopies, CompletableFuture<V>> next) {
        return exchange.after(
                exchange.services.metadata().describeCluster(),
                cluster -> GroupCopies.describe(exchange, cluster, group).thenCompose(next));
    }

    private CompletableFuture<DescribeShareGroupOffsets.ResponseGroup> describe(
            DescribeShareGroupOffsets.RequestGroup group, GroupCopies copies) {
        List<DescribeShareGroupOffsets.RequestTopic> named = group.topics();
        List<DescribeShareGroupOffsets.RequestTopic> wanted = named != null ? named : readTopics(copies);
        return exchange.withTopics(
                        wanted.stream().map(DescribeShareGroupOffsets.RequestTopic::topicName),
                        List.of(),
                        topics -> exchange.forEach(
                                wanted,
                                each -> completedFuture(
                                        describe(each, /* allPartitions= */ named == null, topics, copies)),
                                (each, rejection) -> new DescribeShareGroupOffsets.ResponseTopic(
                                        each.topicName(),
                                        MetadataHandler.NO_TOPIC_ID,
                                        each.partitions().stream()
                                                .map(index -> withoutOffset(index, rejection.error, rejection.reason))
                                                .toList())))
                .thenApply(topics -> new DescribeShareGroupOffsets.ResponseGroup(
                        group.groupId(),
                        topics.stream()
                                .filter(topic -> !topic.partitions().isEmpty())
                                .toList(),
                        KafkaError.NONE,
                        null));
    }

    private List<DescribeShareGroupOffsets.RequestTopic> readTopics(GroupCopies copies) {
        return copies.byBrokerGroup().values().stream()
                .flatMap(copy -> copy.getQueuesList().stream())
                .map(GroupQueueInfo::getTopic)
                .distinct()
                .sorted()
                .filter(topic -> exchange.access.mayDescribe(exchange.call, Resource.TOPIC, topic))
                .map(topic -> new DescribeShareGroupOffsets.RequestTopic(topic, List.of()))
                .toList();
    }

    /** As in Kafka, a topic or partition that does not exist has no offset, and is no error. */
    private DescribeShareGroupOffsets.ResponseTopic describe(
            DescribeShareGroupOffsets.RequestTopic named,
            boolean allPartitions,
            TopicLookup topics,
            GroupCopies copies) {
        String name = named.topicName();
        if (topics.find(name).isEmpty()) {
            return new DescribeShareGroupOffsets.ResponseTopic(
                    name,
                    MetadataHandler.NO_TOPIC_ID,
                    named.partitions().stream()
                            .map(index -> withoutOffset(index, KafkaError.NONE, null))
                            .toList());
        }
        Topic topic = topics.requireExisting(name);
        List<Integer> indexes =
                allPartitions ? IntStream.range(0, topic.queueCount()).boxed().toList() : named.partitions();
        if (!exchange.reserveResults(indexes.size(), AdminExchange.RESULT_BYTES)) {
            throw exchange.retriable("there is no memory for the offsets");
        }
        Map<String, Map<Integer, GroupQueueInfo>> queuesByHost = new HashMap<>();
        copies.byBrokerGroup()
                .forEach((host, copy) -> queuesByHost.put(
                        host,
                        copy.getQueuesList().stream()
                                .filter(queue -> queue.getTopic().equals(name))
                                .collect(Collectors.toMap(GroupQueueInfo::getQueueId, queue -> queue))));
        List<DescribeShareGroupOffsets.ResponsePartition> partitions = new ArrayList<>();
        for (int index : indexes) {
            GroupQueueInfo queue = topic.hasPartition(index)
                    ? queuesByHost
                            .getOrDefault(topic.hosts().get(index).brokerGroup(), Map.of())
                            .get(topic.queueIdOf(index))
                    : null;
            if (queue != null) {
                partitions.add(new DescribeShareGroupOffsets.ResponsePartition(
                        index, queue.getBaseOffset(), 0, queue.getLag(), KafkaError.NONE, null));
            } else if (topic.hasPartition(index)
                    && !copies.isAvailable(topic.hosts().get(index).brokerGroup())) {
                AdminRejection unavailable = topics.unavailable(topic.hosts().get(index));
                partitions.add(withoutOffset(index, unavailable.error, unavailable.reason));
            } else {
                partitions.add(withoutOffset(index, KafkaError.NONE, null));
            }
        }
        return new DescribeShareGroupOffsets.ResponseTopic(name, idOf(topic), partitions);
    }

    private static DescribeShareGroupOffsets.ResponsePartition withoutOffset(
            int index, KafkaError error, @Nullable String reason) {
        return new DescribeShareGroupOffsets.ResponsePartition(index, UNKNOWN, 0, UNKNOWN, error, reason);
    }

    private static UUID idOf(Topic topic) {
        return topic.uuid().orElse(MetadataHandler.NO_TOPIC_ID);
    }

    CompletableFuture<AlterShareGroupOffsets.Response> alter(AlterShareGroupOffsets.Request request) {
        return exchange.forEach(
                        List.of(request.groupId()),
                        group -> {
                            exchange.access.requireSubscribe(exchange.call, Resource.GROUP, group);
                            return lookUp(group).thenCompose(found -> {
                                if (found.isPresent() && found.get().hasShareMembers()) {
                                    throw GroupAdminHandler.hasMembers(group);
                                }
                                return exchange.after(
                                        create(group), created -> withCopies(group, copies -> alter(request, copies)));
                            });
                        },
                        (group, rejection) ->
                                new AlterShareGroupOffsets.Response(0, rejection.error, rejection.reason, List.of()))
                .thenApply(responses -> responses.get(0));
    }

    private CompletableFuture<Optional<FoundGroup>> lookUp(String group) {
        return new GroupAdminHandler(exchange).lookUp(List.of(group)).apply(group);
    }

    private CompletableFuture<EmptyResult> create(String group) {
        var created = new CompletableFuture<EmptyResult>();
        exchange.services
                .api()
                .shareGroups()
                .create(
                        exchange.call.context(),
                        group,
                        CoordinatorCompletion.of(
                                exchange.call,
                                created::complete,
                                (error, reason) -> created.completeExceptionally(new AdminRejection(error, reason))));
        return created;
    }

    /** Pins the topics first, so that the partition numbers keep their queues. */
    private CompletableFuture<AlterShareGroupOffsets.Response> alter(
            AlterShareGroupOffsets.Request request, GroupCopies copies) {
        List<BrokerGroup> lacking = copies.available().stream()
                .filter(host -> !copies.byBrokerGroup().containsKey(host.name()))
                .toList();
        List<String> names = request.topics().stream()
                .map(AlterShareGroupOffsets.RequestTopic::topicName)
                .toList();
        return copies.configure(lacking, ConfigureGroupRequest.newBuilder())
                .thenCompose(configured -> exchange.services
                        .metadata()
                        .pinForConsumer(exchange.call.context(), names::stream, exchange.call::execute))
                .thenCompose(pinned -> exchange.withTopics(
                        names.stream(),
                        List.of(),
                        topics -> exchange.forEach(
                                request.topics(),
                                named -> seek(copies.name(), named, topics),
                                (named, rejection) ->
                                        altered(named, MetadataHandler.NO_TOPIC_ID, index -> Optional.of(rejection)))))
                .thenApply(topics -> new AlterShareGroupOffsets.Response(0, KafkaError.NONE, null, topics));
    }

    /** Moves the queues of one host in turn, because a consumer group has one reset of a topic in progress at a time. */
    private CompletableFuture<AlterShareGroupOffsets.ResponseTopic> seek(
            String group, AlterShareGroupOffsets.RequestTopic named, TopicLookup topics) {
        Topic topic = topics.requirePartitions(named.topicName());
        exchange.access.requireSubscribe(exchange.call, Resource.TOPIC, named.topicName());
        Map<BrokerGroup, List<SeekGroupRequest>> seeksByHost = new LinkedHashMap<>();
        for (AlterShareGroupOffsets.RequestPartition partition : named.partitions()) {
            if (partition.startOffset() < 0) {
                throw new AdminRejection(KafkaError.INVALID_REQUEST, "a start offset must not be negative");
            }
            if (topic.hasPartition(partition.partitionIndex())) {
                seeksByHost
                        .computeIfAbsent(
                                requireAvailable(topics, topic.hosts().get(partition.partitionIndex())),
                                host -> new ArrayList<>())
                        .add(SeekGroupRequest.newBuilder()
                                .setGroup(group)
                                .setTopic(named.topicName())
                                .setQueueId(topic.queueIdOf(partition.partitionIndex()))
                                .setOffset(partition.startOffset())
                                .build());
            }
        }
        List<CompletableFuture<?>> hosts = new ArrayList<>();
        seeksByHost.forEach((host, seeks) -> {
            CompletableFuture<?> done = completedFuture(null);
            for (SeekGroupRequest seek : seeks) {
                done = done.thenCompose(previous ->
                        exchange.send(host, AdminGrpc.getSeekGroupMethod(), seek, AdminExchange::topicError));
            }
            hosts.add(done);
        });
        AdminRejection unknown =
                new AdminRejection(KafkaError.UNKNOWN_TOPIC_OR_PARTITION, "the topic has no such partition");
        return CompletableFuture.allOf(hosts.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> altered(
                        named,
                        idOf(topic),
                        index -> topic.hasPartition(index) ? Optional.empty() : Optional.of(unknown)));
    }

    private static BrokerGroup requireAvailable(TopicLookup topics, Replicas host) {
        if (host.leader().isEmpty()) {
            throw topics.unavailable(host);
        }
        return topics.routeOf(host);
    }

    private static AlterShareGroupOffsets.ResponseTopic altered(
            AlterShareGroupOffsets.RequestTopic named, UUID topicId, IntFunction<Optional<AdminRejection>> errors) {
        List<AlterShareGroupOffsets.ResponsePartition> partitions = new ArrayList<>();
        for (AlterShareGroupOffsets.RequestPartition partition : named.partitions()) {
            int index = partition.partitionIndex();
            partitions.add(errors.apply(index)
                    .map(rejection ->
                            new AlterShareGroupOffsets.ResponsePartition(index, rejection.error, rejection.reason))
                    .orElseGet(() -> new AlterShareGroupOffsets.ResponsePartition(index, KafkaError.NONE, null)));
        }
        return new AlterShareGroupOffsets.ResponseTopic(named.topicName(), topicId, partitions);
    }

    CompletableFuture<DeleteShareGroupOffsets.Response> delete(DeleteShareGroupOffsets.Request request) {
        return exchange.forEach(
                        List.of(request.groupId()),
                        group -> {
                            exchange.access.requireManage(
                                    exchange.call, Action.KAFKA_DELETE, Resource.GROUP, group, "deleting offsets");
                            if (group.isEmpty()) {
                                throw new AdminRejection(
                                        KafkaError.INVALID_GROUP_ID, "the share group must not be blank");
                            }
                            return lookUp(group)
                                    .thenCompose(found -> delete(request, GroupAdminHandler.require(group, found)));
                        },
                        (group, rejection) ->
                                new DeleteShareGroupOffsets.Response(0, rejection.error, rejection.reason, List.of()))
                .thenApply(responses -> responses.get(0));
    }

    private CompletableFuture<DeleteShareGroupOffsets.Response> delete(
            DeleteShareGroupOffsets.Request request, FoundGroup group) {
        if (group.shareGroup().isEmpty()) {
            throw new AdminRejection(
                    KafkaError.GROUP_ID_NOT_FOUND, "consumer group " + request.groupId() + " is not a share group");
        }
        if (group.hasMembers()) {
            throw GroupAdminHandler.hasMembers(request.groupId());
        }
        return exchange.withTopics(
                        request.topics().stream().map(DeleteShareGroupOffsets.RequestTopic::topicName),
                        List.of(),
                        topics -> exchange.forEach(
                                request.topics(),
                                named -> forget(request.groupId(), named.topicName(), topics),
                                (named, rejection) -> new DeleteShareGroupOffsets.ResponseTopic(
                                        named.topicName(),
                                        MetadataHandler.NO_TOPIC_ID,
                                        rejection.error,
                                        rejection.reason)))
                .thenApply(topics -> new DeleteShareGroupOffsets.Response(0, KafkaError.NONE, null, topics));
    }

    private CompletableFuture<DeleteShareGroupOffsets.ResponseTopic> forget(
            String group, String name, TopicLookup topics) {
        exchange.access.requireOffsetDeletion(exchange.call, group, name);
        Topic topic = topics.requirePartitions(name);
        List<BrokerGroup> hosts = topic.hosts().stream()
                .distinct()
                .map(host -> requireAvailable(topics, host))
                .toList();
        var request =
                ForgetTopicRequest.newBuilder().setGroup(group).setTopic(name).build();
        var deletions = hosts.stream()
                .map(host -> exchange.send(
                        host,
                        AdminGrpc.getForgetTopicMethod(),
                        request,
                        GroupAdminHandler.unlessMissing(KafkaError.NON_EMPTY_GROUP)));
        return CompletableFuture.allOf(deletions.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> new DeleteShareGroupOffsets.ResponseTopic(name, idOf(topic), KafkaError.NONE, null));
    }
}
