package io.argosy.broker.protocol.kafka;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ClusterMetadataApi;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.GroupCoordinatorApi;
import io.argosy.broker.api.GroupCoordinatorApi.Membership;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.state.group.CommittedOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Handles OffsetCommit. */
record OffsetCommitHandler(GroupCoordinatorApi coordinator, ClusterMetadataApi metadata, TopicIdResolver topicIds) {

    void commit(OffsetCommit.Request request, KafkaCall<OffsetCommit.Response> call) {
        boolean hasIds = call.version() >= OffsetCommit.TOPIC_ID_VERSION;
        Map<PartitionName, CommittedOffset> offsets = new LinkedHashMap<>();
        Map<String, UUID> topicUuids = new HashMap<>();
        Map<String, KafkaError> topicErrors = new HashMap<>();
        for (OffsetCommit.RequestTopic topic : request.topics()) {
            KafkaError error = checkTopic(topic, hasIds, call);
            if (error != KafkaError.NONE) {
                topicErrors.put(topic.name(), error);
                continue;
            }
            if (hasIds
                    && !topicUuids
                            .computeIfAbsent(topic.name(), absent -> topic.topicId())
                            .equals(topic.topicId())) {
                // The request has the IDs of a topic and of its predecessor. The client's retry looks both up again.
                topicErrors.put(
                        topic.name(), call.rejected(KafkaError.UNKNOWN_TOPIC_ID, "two topic IDs have the same name"));
            }
            topic.partitions()
                    .forEach(partition -> offsets.put(
                            new PartitionName(topic.name(), partition.partitionIndex()),
                            new CommittedOffset(
                                    partition.committedOffset(),
                                    Objects.requireNonNullElse(partition.committedMetadata(), ""),
                                    partition.committedLeaderEpoch())));
        }
        offsets.keySet().removeIf(partition -> topicErrors.containsKey(partition.topic()));
        var membership = new Membership(
                request.groupId(),
                GroupMembershipHandler.memberName(request.memberId(), request.groupInstanceId()),
                request.generationIdOrMemberEpoch());
        coordinator.commit(
                call.context(),
                membership,
                offsets,
                topicUuids,
                new CoordinatorCompletion<>(
                        call,
                        errors -> committed(request, (topic, index) -> {
                            KafkaError error = topicErrors.getOrDefault(
                                    topic.name(), report(call, errors.get(new PartitionName(topic.name(), index))));
                            if (error == KafkaError.UNKNOWN_TOPIC_ID) {
                                topicIds.forget(topic.topicId(), call);
                            }
                            return error;
                        }),
                        error -> committed(request, (topic, index) -> error)));
        call.startNext();
    }

    /** The coordinator finds the topics that this broker group does not serve. */
    private KafkaError checkTopic(OffsetCommit.RequestTopic topic, boolean hasIds, KafkaCall<?> call) {
        if (hasIds && topic.name().equals(TopicIdResolver.UNKNOWN)) {
            return call.rejected(
                    KafkaError.UNKNOWN_TOPIC_ID, "there is no topic with this ID; it may have been deleted");
        }
        return metadata.ensurePinned(call.context(), topic.name())
                .filter(error -> error.code() == ErrorCode.ILLEGAL_TOPIC)
                .map(error -> call.rejected(KafkaError.INVALID_TOPIC_EXCEPTION, error.text()))
                .orElse(KafkaError.NONE);
    }

    private static OffsetCommit.Response committed(
            OffsetCommit.Request request, BiFunction<OffsetCommit.RequestTopic, Integer, KafkaError> errors) {
        List<OffsetCommit.ResponseTopic> topics = new ArrayList<>();
        for (OffsetCommit.RequestTopic topic : request.topics()) {
            topics.add(new OffsetCommit.ResponseTopic(
                    topic.name(),
                    topic.topicId(),
                    topic.partitions().stream()
                            .map(OffsetCommit.RequestPartition::partitionIndex)
                            .map(index -> new OffsetCommit.ResponsePartition(index, errors.apply(topic, index)))
                            .toList()));
        }
        return new OffsetCommit.Response(0, topics);
    }

    static KafkaError report(KafkaCall<?> call, @Nullable BrokerError error) {
        return error == null ? KafkaError.NONE : call.rejected(codeOf(error), error.text());
    }

    static KafkaError codeOf(BrokerError error) {
        return switch (error.retriableIfTemporary().code()) {
            case UNAUTHORIZED, FORBIDDEN -> KafkaError.TOPIC_AUTHORIZATION_FAILED;
            case PAYLOAD_TOO_LARGE -> KafkaError.OFFSET_METADATA_TOO_LARGE;
            case TOPIC_NOT_FOUND, ILLEGAL_TOPIC -> KafkaError.UNKNOWN_TOPIC_OR_PARTITION;
            case PRECONDITION_FAILED -> KafkaError.UNKNOWN_TOPIC_ID;
            // The topic's broker group is unavailable. The client retries without reconnecting.
            case HA_NOT_AVAILABLE -> KafkaError.COORDINATOR_LOAD_IN_PROGRESS;
            default -> KafkaError.NOT_COORDINATOR;
        };
    }
}
