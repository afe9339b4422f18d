package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.GroupCoordinatorApi;
import io.argosy.broker.api.GroupCoordinatorApi.Offsets;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.state.group.CommittedOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Handles one OffsetFetch request. It looks up one consumer group after another, so that it can limit the memory of the results.
 * It ignores the member's epoch, because some clients reset their position when a lookup fails.
 */
final class OffsetFetchHandler {

    private static final CommittedOffset NO_OFFSET = new CommittedOffset(-1, "");
    private static final int PARTITION_BYTES = 128;

    private final GroupCoordinatorApi coordinator;
    private final ClusterMetadataApi metadata;
    private final OffsetFetch.Request request;
    private final KafkaCall<OffsetFetch.Response> call;
    private final boolean isFromConsumer;
    private final boolean namesOneGroup;
    private final List<OffsetFetch.RequestGroup> groups;
    private final List<OffsetFetch.ResponseGroup> results = new ArrayList<>();

    OffsetFetchHandler(
            GroupCoordinatorApi coordinator,
            ClusterMetadataApi metadata,
            OffsetFetch.Request request,
            KafkaCall<OffsetFetch.Response> call) {
        this.coordinator = coordinator;
        this.metadata = metadata;
        this.request = request;
        this.call = call;
        isFromConsumer = ConsumerLookups.isFromConsumer(request, call);
        namesOneGroup = call.version() < OffsetFetch.GROUPS_VERSION;
        groups = namesOneGroup
                ? List.of(new OffsetFetch.RequestGroup(request.groupId(), null, -1, request.topics()))
                : request.groups();
    }

    void lookUpNext() {
        if (results.size() == groups.size()) {
            call.respond(
                    namesOneGroup
                            ? new OffsetFetch.Response(
                                    0, results.get(0).topics(), results.get(0).errorCode(), List.of())
                            : new OffsetFetch.Response(0, List.of(), KafkaError.NONE, results));
            return;
        }
        OffsetFetch.RequestGroup group = groups.get(results.size());
        Optional<Set<PartitionName>> partitions = Optional.ofNullable(group.topics())
                .map(topics -> topics.stream()
                        .flatMap(topic ->
                                topic.partitionIndexes().stream().map(index -> new PartitionName(topic.name(), index)))
                        .collect(Collectors.toCollection(LinkedHashSet::new)));
        if (awaitsPin(group)) {
            KafkaError error = KafkaError.COORDINATOR_LOAD_IN_PROGRESS;
            add(partitions.orElseThrow(), Map.of(), Set.of(), topic -> error, error);
            return;
        }
        coordinator.fetchCommitted(
                call.context(),
                group.groupId(),
                partitions,
                CoordinatorCompletion.<Offsets, OffsetFetch.Response>of(
                        call,
                        found -> add(
                                partitions.orElse(found.offsets().keySet()),
                                found.offsets(),
                                request.requireStable() ? found.unstable() : Set.of(),
                                topic -> lookupError(found, topic),
                                groupError(found)),
                        (error, reason) ->
                                add(partitions.orElse(Set.of()), Map.of(), Set.of(), topic -> error, error)));
    }

    private boolean awaitsPin(OffsetFetch.RequestGroup group) {
        List<OffsetFetch.RequestTopic> topics = group.topics();
        return topics != null
                && isFromConsumer
                && topics.stream().anyMatch(topic -> metadata.awaitsPinForConsumer(call.context(), topic.name()));
    }

    /** The Java client retries these codes only as the error of the whole consumer group. */
    private static KafkaError groupError(Offsets found) {
        return found.errorsByTopic().values().stream()
                .map(OffsetCommitHandler::codeOf)
                .filter(code -> code == KafkaError.NOT_COORDINATOR || code == KafkaError.COORDINATOR_LOAD_IN_PROGRESS)
                .findFirst()
                .orElse(KafkaError.NONE);
    }

    /** An unknown topic is no error; it merely has no offsets. */
    private KafkaError lookupError(Offsets found, String topic) {
        BrokerError error = found.errorsByTopic().get(topic);
        return error == null || OffsetCommitHandler.codeOf(error) == KafkaError.UNKNOWN_TOPIC_OR_PARTITION
                ? KafkaError.NONE
                : OffsetCommitHandler.report(call, error);
    }

    /** The older versions repeat the consumer group's error for each partition, because some clients read it only there. */
    private void add(
            Set<PartitionName> partitions,
            Map<PartitionName, CommittedOffset> offsets,
            Set<PartitionName> unstable,
            Function<String, KafkaError> topicErrors,
            KafkaError error) {
        Map<String, OffsetFetch.ResponseTopic> topics = new LinkedHashMap<>();
        long bytes = 0;
        for (PartitionName partition :
                namesOneGroup || error == KafkaError.NONE ? partitions : Set.<PartitionName>of()) {
            CommittedOffset offset =
                    unstable.contains(partition) ? NO_OFFSET : offsets.getOrDefault(partition, NO_OFFSET);
            bytes += PARTITION_BYTES + offset.metadata().length();
            topics.computeIfAbsent(partition.topic(), name -> new OffsetFetch.ResponseTopic(name, new ArrayList<>()))
                    .partitions()
                    .add(new OffsetFetch.ResponsePartition(
                            partition.index(),
                            offset.offset(),
                            offset.epoch(),
                            offset.metadata(),
                            unstable.contains(partition)
                                    ? KafkaError.UNSTABLE_OFFSET_COMMIT
                                    : topicErrors.apply(partition.topic())));
        }
        results.add(new OffsetFetch.ResponseGroup(
                groups.get(results.size()).groupId(), List.copyOf(topics.values()), error));
        if (results.size() == groups.size()) {
            lookUpNext();
        } else if (call.tryReserveSessionMemory(PARTITION_BYTES + bytes)) {
            call.execute(this::lookUpNext);
        } else {
            call.closeConnection("there is no memory for the results; name fewer consumer groups per request");
        }
    }
}
