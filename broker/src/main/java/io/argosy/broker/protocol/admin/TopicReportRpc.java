package io.argosy.broker.protocol.admin;

import com.google.protobuf.ByteString;
import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.TopicCopy;
import io.argosy.broker.leader.cluster.TopicSurveyor.TopicReport;
import io.argosy.broker.state.command.RetentionGracePeriod;
import io.argosy.broker.state.command.RetentionSizeLimit;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.route.PartitionMap;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Both ends of the call with which leaders ask each other about a topic: {@code DescribeTopic} with its plans. */
final class TopicReportRpc {

    private TopicReportRpc() {}

    /** Asks a leader for its report. Only the rules of an ordered topic need its use, which a second request returns. */
    static CompletableFuture<TopicReport> ask(
            String topic, Function<DescribeTopicRequest, CompletableFuture<DescribeTopicResponse>> send) {
        // With with_clients, an older broker also lets its leader respond.
        var request = DescribeTopicRequest.newBuilder()
                .setName(topic)
                .setWithClients(true)
                .build();
        return send.apply(request.toBuilder().setWithPlans(true).build()).thenCompose(report -> {
            if (!report.getTopic().getOrdered()) {
                return CompletableFuture.completedFuture(decode(report, false));
            }
            return send.apply(request.toBuilder().setWithUse(true).build())
                    .thenApply(description -> decode(report, isUsed(description)));
        });
    }

    private static boolean isUsed(DescribeTopicResponse description) {
        requireOk(description);
        return description.getWaitingMessages() > 0
                || description.getOpenTransactions() > 0
                || description.getMoreWaiting()
                || description.getQueuesList().stream().anyMatch(queue -> queue.getMaxOffset() > 0);
    }

    static void serve(AdminDependencies broker, String name, long nowMillis, AdminCall<DescribeTopicResponse> call) {
        BrokerGroupCluster cluster = broker.leader().brokerGroups().orElse(null);
        if (cluster == null) {
            call.rejectNoLeader();
            return;
        }
        call.after(cluster.topicSurveyor().report(name), report -> {
            var response = DescribeTopicResponse.newBuilder();
            report.claims().forEach(claim -> response.addPlans(encode(name, claim)));
            broker.topics().topic(name).ifPresent(topic -> {
                response.setTopic(AdminResponses.toProto(topic, nowMillis));
                if (!topic.partialChanges().equals(TopicSettings.NONE)) {
                    response.setPartialChanges(
                            ByteString.copyFrom(topic.partialChanges().encode()));
                }
                response.addAllReaders(TopicProtoConverter.visibleReaders(
                        broker.state().consumerGroups().subscribers(topic.topicId()), call.caller()));
                new UnreadKafkaRecords(broker, topic, call.caller())
                        .reasonNotToSpread()
                        .ifPresent(response::setReasonNotToSpread);
            });
            call.respond(response.build());
        });
    }

    private static void requireOk(DescribeTopicResponse response) {
        if (AdminResponses.isFailure(response.getStatus())) {
            throw new BrokerError(
                    ErrorCode.HA_NOT_AVAILABLE, response.getStatus().getMessage());
        }
    }

    private static TopicReport decode(DescribeTopicResponse response, boolean isUsed) {
        requireOk(response);
        String unread = response.getReasonNotToSpread();
        Optional<TopicInfo> topic = response.hasTopic() ? Optional.of(response.getTopic()) : Optional.empty();
        return new TopicReport(
                topic.map(TopicReportRpc::decode),
                response.getPlansList().stream().map(TopicReportRpc::decode).toList(),
                unread.isEmpty() ? Optional.empty() : Optional.of(unread),
                response.getTopic().getOtherHostQueuesMap(),
                isUsed,
                topic.map(info -> viewOf(info, response.getPartialChanges())),
                TopicProtoConverter.toSubscribers(response.getReadersList()));
    }

    private static TopicView viewOf(TopicInfo topic, ByteString partialChanges) {
        TopicSettings current = TopicProtoConverter.toSettings(topic);
        long limitBytes =
                RetentionSizeLimit.ofRequested(topic.getRetentionBytes()).bytes();
        long limitUntilMillis = topic.getOldRetentionBytesUntilMillis();
        long oldLimitBytes = limitUntilMillis == 0
                ? 0
                : RetentionSizeLimit.ofRequested(topic.getOldRetentionBytes()).bytes();
        TopicSettings settings = current.withChangeTime(topic.getChangedMillis())
                .withRetentionGracePeriod(new RetentionGracePeriod(
                        topic.getOldRetentionUntilMillis(), Duration.ofMillis(topic.getOldRetentionMillis())))
                .withSizeLimit(Optional.of(new RetentionSizeLimit(limitBytes, limitUntilMillis, oldLimitBytes)))
                .withCompaction(
                        current.compaction().startingAt(topic.getCompactsFromMillis(), topic.getDeletesFromMillis()))
                .withImportEndIndex(topic.getImporting() ? TopicView.IMPORTING : 0);
        if (!partialChanges.isEmpty()) {
            settings = settings.withPartialChanges(TopicSettings.decode(partialChanges.asReadOnlyByteBuffer()));
        }
        return TopicView.of(topic.getName(), topic.getTopicId(), settings);
    }

    private static TopicCopy decode(TopicInfo topic) {
        TopicSettings settings = TopicProtoConverter.toSettings(topic).withPinned(Optional.of(topic.getPinned()));
        return TopicCopy.of(
                topic.hasPartitionMap()
                        ? settings.withPartitionMap(new PartitionMap(topic.getPartitionMap()))
                        : settings);
    }

    private static TopicInfo encode(String name, TopicCopy claim) {
        var topic = TopicInfo.newBuilder()
                .setName(name)
                .setType(TopicType.valueOf("TOPIC_TYPE_" + claim.type()))
                .setQueueCount(claim.queueCount())
                .setOrdered(claim.ordered())
                .setPinned(claim.pinned());
        if (claim.compacted()) {
            topic.getCompactionBuilder().setCleanupPolicy(CleanupPolicy.CLEANUP_POLICY_COMPACT);
        }
        claim.partitionMap().ifPresent(map -> topic.setPartitionMap(map.toProto()));
        return topic.build();
    }
}
