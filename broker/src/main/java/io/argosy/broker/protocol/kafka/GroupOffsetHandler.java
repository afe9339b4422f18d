package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.CallContext;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCoordinatorApi;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.api.GroupCoordinatorApi.Offsets;
import io.argosy.broker.api.QueueName;
import io.argosy.broker.state.group.CommittedOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Handles OffsetCommit and OffsetFetch. */
record GroupOffsetHandler(GroupCoordinatorApi coordinator, ClusterMetadataApi metadata) {
    private static final CommittedOffset NO_OFFSET = new CommittedOffset(-1, "");

    void commit(OffsetCommit.Request request, KafkaCall<OffsetCommit.Response> call) {
        CallContext context = call.context();
        Map<QueueName, CommittedOffset> offsets = new LinkedHashMap<>();
        for (OffsetCommit.RequestTopic topic : request.topics()) {
            // The coordinator finds the topics that this broker group does not serve.
            metadata.ensurePinned(context, topic.name())
                    .filter(error -> error.code() == ErrorCode.ILLEGAL_TOPIC)
                    .ifPresentOrElse(
                            error -> call.rejected(KafkaError.INVALID_TOPIC_EXCEPTION, error.text()),
                            () -> topic.partitions()
                                    .forEach(partition -> offsets.put(
                                            new QueueName(topic.name(), partition.partitionIndex()),
                                            new CommittedOffset(
                                                    partition.committedOffset(),
                                                    Objects.requireNonNullElse(partition.committedMetadata(), ""),
                                                    partition.committedLeaderEpoch()))));
        }
        var membership = new Membership(
                request.groupId(),
                GroupMembershipHandler.memberName(request.memberId(), request.groupInstanceId()),
                request.generationIdOrMemberEpoch());
        coordinator.commit(
                context,
                membership,
                offsets,
                new CoordinatorCompletion<>(
                        call,
                        errors -> committed(
                                request,
                                queue -> offsets.containsKey(queue)
                                        ? report(call, errors.get(queue))
                                        : KafkaError.INVALID_TOPIC_EXCEPTION),
                        error -> committed(request, queue -> error)));
        call.startNext();
    }

    private static OffsetCommit.Response committed(
            OffsetCommit.Request request, Function<QueueName, KafkaError> errors) {
        List<OffsetCommit.ResponseTopic> topics = new ArrayList<>();
        for (OffsetCommit.RequestTopic topic : request.topics()) {
            topics.add(new OffsetCommit.ResponseTopic(
                    topic.name(),
                    topic.partitions().stream()
                            .map(OffsetCommit.RequestPartition::partitionIndex)
                            .map(index -> new OffsetCommit.ResponsePartition(
                                    index, errors.apply(new QueueName(topic.name(), index))))
                            .toList()));
        }
        return new OffsetCommit.Response(0, topics);
    }

    private static KafkaError report(KafkaCall<?> call, @Nullable BrokerError error) {
        return error == null ? KafkaError.NONE : call.rejected(codeOf(error), error.text());
    }

    static KafkaError codeOf(BrokerError error) {
        return switch (error.retriableIfTemporary().code()) {
            case UNAUTHORIZED, FORBIDDEN -> KafkaError.TOPIC_AUTHORIZATION_FAILED;
            case PAYLOAD_TOO_LARGE -> KafkaError.OFFSET_METADATA_TOO_LARGE;
            case TOPIC_NOT_FOUND, ILLEGAL_TOPIC -> KafkaError.UNKNOWN_TOPIC_OR_PARTITION;
            // The topic's broker group is unavailable. The client retries without reconnecting.
            case HA_NOT_AVAILABLE -> KafkaError.COORDINATOR_LOAD_IN_PROGRESS;
            default -> KafkaError.NOT_COORDINATOR;
        };
    }

    void fetch(OffsetFetch.Request request, KafkaCall<OffsetFetch.Response> call) {
        Optional<Set<QueueName>> queues = Optional.ofNullable(request.topics())
                .map(topics -> topics.stream()
                        .flatMap(topic ->
                                topic.partitionIndexes().stream().map(index -> new QueueName(topic.name(), index)))
                        .collect(Collectors.toCollection(LinkedHashSet::new)));
        coordinator.fetchCommitted(
                call.context(),
                request.groupId(),
                queues,
                new CoordinatorCompletion<>(
                        call,
                        found -> fetched(
                                queues.orElse(found.offsets().keySet()),
                                found.offsets(),
                                request.requireStable() ? found.unstable() : Set.of(),
                                topic -> lookupError(call, found, topic),
                                requestError(found)),
                        error -> fetched(queues.orElse(Set.of()), Map.of(), Set.of(), topic -> error, error)));
    }

    /** The Java client retries these codes only as the error of the whole request. */
    private static KafkaError requestError(Offsets found) {
        return found.errorsByTopic().values().stream()
                .map(GroupOffsetHandler::codeOf)
                .filter(code -> code == KafkaError.NOT_COORDINATOR || code == KafkaError.COORDINATOR_LOAD_IN_PROGRESS)
                .findFirst()
                .orElse(KafkaError.NONE);
    }

    /** An unknown topic is no error; it merely has no offsets. */
    private static KafkaError lookupError(KafkaCall<?> call, Offsets found, String topic) {
        BrokerError error = found.errorsByTopic().get(topic);
        return error == null || codeOf(error) == KafkaError.UNKNOWN_TOPIC_OR_PARTITION
                ? KafkaError.NONE
                : report(call, error);
    }

    /** An error of the whole request is repeated for each partition, because some clients read it only there. */
    private static OffsetFetch.Response fetched(
            Set<QueueName> queues,
            Map<QueueName, CommittedOffset> offsets,
            Set<QueueName> unstable,
            Function<String, KafkaError> topicErrors,
            KafkaError error) {
        Map<String, OffsetFetch.ResponseTopic> topics = new LinkedHashMap<>();
        for (QueueName queue : queues) {
            CommittedOffset offset = unstable.contains(queue) ? NO_OFFSET : offsets.getOrDefault(queue, NO_OFFSET);
            topics.computeIfAbsent(queue.topic(), name -> new OffsetFetch.ResponseTopic(name, new ArrayList<>()))
                    .partitions()
                    .add(new OffsetFetch.ResponsePartition(
                            queue.queueId(),
                            offset.offset(),
                            offset.epoch(),
                            offset.metadata(),
                            unstable.contains(queue)
                                    ? KafkaError.UNSTABLE_OFFSET_COMMIT
                                    : topicErrors.apply(queue.topic())));
        }
        return new OffsetFetch.Response(0, List.copyOf(topics.values()), error);
    }
}
