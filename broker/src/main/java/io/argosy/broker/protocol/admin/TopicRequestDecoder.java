package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.topic.TopicChange.Alter;
import io.argosy.broker.leader.topic.TopicChange.Create;
import io.argosy.broker.leader.topic.TopicChange.Source;
import io.argosy.broker.state.command.StoredQueueList;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.topic.TopicDefaults;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.SpreadTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicPermission;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.WhenFull;
import io.argosy.wire.name.ResourceNames;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Converts admin requests to the changes that the leader layer decides. */
record TopicRequestDecoder(AdminDependencies broker) {

    Create decode(CreateTopicRequest request) {
        TopicDefaults defaults = broker.leader().topicDefaults();
        TopicSettings settings = TopicProtoConverter.toSettings(request);
        if (settings.queueCount().isEmpty()) {
            settings = settings.withQueueCount(defaults.autoCreate().queueCount());
        }
        settings = settings.withRetention(settings.retention().orElse(defaults.retention()))
                .withWhenFull(settings.whenFull().orElse(defaults.whenFullOf(request.getName())));
        Source source = request.getKeepLostHost() ? Source.BROADCAST : Source.OPERATOR;
        var creation = new Create(request.getName(), settings, source, request.getPartitionGroupsList());
        return request.getPin() ? creation.pinned() : creation;
    }

    /** A spread copies the settings of another host, and so takes none of this broker group's defaults. */
    Create decode(SpreadTopicRequest request) {
        TopicInfo.Builder like = request.getLike().toBuilder();
        if (like.getType() == TopicType.TOPIC_TYPE_NORMAL) {
            like.clearType();
        }
        TopicSettings settings = TopicProtoConverter.toSettings(TopicInfo.newBuilder()
                .setWhenFull(WhenFull.WHEN_FULL_DELETE_OLDEST)
                .setPermission(TopicPermission.TOPIC_PERMISSION_READ_WRITE)
                .mergeFrom(like.build())
                .build());
        if (like.getPinned()) {
            settings = settings.withPinned(Optional.of(true));
        }
        return new Create(request.getName(), settings, Source.SPREAD, List.of());
    }

    Alter decode(AlterTopicRequest request, boolean isDryRun) {
        TopicSettings settings = TopicProtoConverter.toSettings(request);
        if (request.getPin() || request.getUnpin()) {
            settings = settings.withPinned(Optional.of(request.getPin()));
        }
        StoredQueueList queueList = broker.topics().newQueueList();
        if (request.getResetQueueList() && queueList.brokerNames() > 0) {
            settings = settings.withQueueList(Optional.of(queueList));
        }
        return new Alter(
                request.getName(),
                settings,
                request.getForceUnpin(),
                request.getPartitionCount(),
                request.getPartitionGroupsList(),
                isDryRun && request.getFollowsPin());
    }

    /** Returns why a new copy with this many consumer groups does not fit into one log entry. */
    static Optional<String> sizeProblem(String topic, int queueCount, int readerCount, int bytes) {
        if ((long) readerCount * queueCount <= TopicLimits.EXTEND_GROUP_QUEUE_PAIRS_MAX
                && bytes <= TopicLimits.EXTEND_REQUEST_BYTES_MAX) {
            return Optional.empty();
        }
        return Optional.of("topic " + topic + " has too many consumer groups to be spread with " + queueCount
                + " queues. Request fewer queues with --queues, or remove the topic from unused consumer"
                + " groups with 'argosy group forget'");
    }

    /** Returns why the request is incomplete, or does not fit into one log entry. */
    static Optional<String> formatProblem(SpreadTopicRequest request) {
        TopicInfo like = request.getLike();
        Optional<String> tooLarge = sizeProblem(
                request.getName(), like.getQueueCount(), request.getReadersCount(), request.getSerializedSize());
        if (tooLarge.isPresent()) {
            return tooLarge;
        }
        if (request.getReadersList().stream().anyMatch(reader -> reader.getSerializedSize() > 0xffff)) {
            return Optional.of("the filters of one of the topic's consumer groups are too long in total: remove some"
                    + " filters with 'argosy group drop-filter'");
        }
        return request.getReadersList().stream()
                .flatMap(reader -> ResourceNames.kafkaGroupNameError(reader.getGroup()).stream())
                .findFirst()
                .or(() -> TopicLimits.validate(like.getQueueCount(), Duration.ofMillis(like.getRetentionMillis())));
    }
}
