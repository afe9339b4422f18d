package io.argosy.broker.protocol.admin;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.leader.cluster.BrokerGroupCluster;
import io.argosy.broker.leader.cluster.TopicCopy;
import io.argosy.broker.leader.cluster.TopicSurveyor.TopicReport;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.route.PartitionMap;
import java.util.Optional;
import java.util.stream.IntStream;

/** Both ends of the call with which leaders ask each other about a topic: {@code DescribeTopic} with its plans. */
final class TopicReportRpc {

    private TopicReportRpc() {}

    /** With {@code with_clients}, an older broker also lets its leader respond. */
    static DescribeTopicRequest request(String topic) {
        return DescribeTopicRequest.newBuilder()
                .setName(topic)
                .setWithClients(true)
                .setWithPlans(true)
                .build();
    }

    static void serve(AdminDependencies broker, String name, AdminCall<DescribeTopicResponse> call) {
        BrokerGroupCluster cluster = broker.leader().brokerGroups().orElse(null);
        if (cluster == null) {
            call.rejectNoLeader();
            return;
        }
        call.after(cluster.topicSurveyor().report(name), report -> {
            var response = DescribeTopicResponse.newBuilder();
            report.claims().forEach(claim -> response.addPlans(encode(name, claim)));
            broker.topics().topic(name).ifPresent(topic -> {
                response.setTopic(AdminResponses.toProto(topic, 0));
                response.setHasHadMessages(IntStream.range(0, topic.queueCount())
                        .anyMatch(queue -> broker.state().queues().maxOffset(topic.topicId(), queue) > 0));
                new UnreadKafkaRecords(broker, topic, call.caller())
                        .reasonNotToSpread()
                        .ifPresent(response::setReasonNotToSpread);
            });
            call.respond(response.build());
        });
    }

    static TopicReport decode(DescribeTopicResponse response) {
        if (AdminResponses.isFailure(response.getStatus())) {
            throw new BrokerError(
                    ErrorCode.HA_NOT_AVAILABLE, response.getStatus().getMessage());
        }
        String unread = response.getReasonNotToSpread();
        return new TopicReport(
                response.hasTopic() ? Optional.of(decode(response.getTopic())) : Optional.empty(),
                response.getPlansList().stream().map(TopicReportRpc::decode).toList(),
                unread.isEmpty() ? Optional.empty() : Optional.of(unread),
                response.getHasHadMessages());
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
