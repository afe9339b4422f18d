package io.argosy.cli.topics;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.query.TopicSettingsByBrokerGroup;
import io.argosy.broker.state.feature.Feature;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.FeatureLevelCheck;
import io.argosy.client.internal.admin.TopicChangePlanner;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CheckChangesRequest;
import io.argosy.proto.v1.DescribeCallerRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.PlannedChange;
import io.argosy.proto.v1.SpreadTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicReader;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.route.OrderedTopics;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * Adds queues for a topic to more broker groups. Each broker group creates them with one log entry, so the
 * operation can be retried after any failure.
 */
public final class TopicBrokerGroupSpreader {
    private TopicBrokerGroupSpreader() {}

    /** Returns the reason for a rejection that the targets might not give themselves, because they are older. */
    public static Optional<String> rejectionForOlderBrokers(AdminClient admin, TopicInfo topic, List<Group> targets) {
        if (!ResourceNames.creatableBySend(topic.getName())) {
            return Optional.of(
                    "topic " + topic.getName() + " is created automatically by each broker group that needs it");
        }
        Optional<String> singleHost = TopicPlacementPolicy.singleHostReason(topic);
        if (singleHost.isEmpty()
                && topic.getOrdered()
                && !targets.stream().allMatch(to -> checksQueueLists(admin, to))) {
            return Optional.of(OrderedTopics.fixedHostsText(topic.getName()));
        }
        return singleHost;
    }

    private static boolean checksQueueLists(AdminClient admin, Group target) {
        var caller = admin.request(target, stub -> stub.describeCaller(DescribeCallerRequest.getDefaultInstance()));
        return caller.getFeatureLevel() >= Feature.ORDERED_HOST_UUIDS.level();
    }

    /**
     * Creates the topic, with its settings and consumer groups, in the target broker groups.
     *
     * @param hosts the broker groups that host the topic
     * @param targets the broker groups to add
     * @param queues the number of queues in each target; empty for the topic's largest count in any broker group
     * @param dryRun whether to only check the change
     * @return the topic as created in each target
     */
    public static List<GroupResult<TopicInfo>> spread(
            AdminClient admin,
            BrokerGroupFanOut fanOut,
            String topic,
            List<Group> hosts,
            List<Group> targets,
            OptionalInt queues,
            boolean dryRun) {
        SpreadTopicRequest request = buildRequest(admin, fanOut, topic, hosts, queues);
        TopicInfo like = request.getLike();
        CommandFailure.rejectIfPresent(rejectionForOlderBrokers(admin, like, targets));
        admin.requireSupported(FeatureLevelCheck.of(like), targets);
        if (!dryRun) {
            return send(admin, fanOut, request, targets);
        }
        var query = DescribeTopicRequest.newBuilder()
                .setName(topic)
                .setWithPlans(true)
                .build();
        var copies = fanOut.query(admin, hosts, host -> admin.request(host, stub -> stub.describeTopic(query))).stream()
                .map(GroupResult::response)
                .filter(DescribeTopicResponse::hasTopic)
                .toList();
        String unread = copies.size() == 1 ? copies.get(0).getReasonNotToSpread() : "";
        CommandFailure.rejectIfPresent(!unread.isEmpty(), unread);
        var change = PlannedChange.newBuilder().setSpread(request);
        var check = CheckChangesRequest.newBuilder().addChanges(change).build();
        return fanOut.applyChange(admin, targets, target -> {
            var errors = admin.request(target, stub -> stub.checkChanges(check)).getRejectionsMap();
            CommandFailure.rejectIfPresent(errors.values().stream().findFirst());
            return like.toBuilder().clearTopicId().build();
        });
    }

    /** Returns the request that {@link #spread} would send to each target. */
    public static SpreadTopicRequest buildRequest(
            AdminClient admin, BrokerGroupFanOut fanOut, String topic, List<Group> hosts, OptionalInt queues) {
        DescribeTopicRequest describeRequest = DescribeTopicRequest.newBuilder()
                .setName(topic)
                .setWithReaders(true)
                .build();
        List<GroupResult<DescribeTopicResponse>> described = fanOut.query(
                admin, hosts, brokerGroup -> admin.request(brokerGroup, stub -> stub.describeTopic(describeRequest)));
        fanOut.requireAllAvailable(
                "consumer groups that read topic " + topic
                        + " only in that broker group would miss messages in the new queues",
                "or run 'argosy broker-group forget' if it is permanently lost");
        Map<String, TopicReader> readers = new TreeMap<>();
        for (GroupResult<DescribeTopicResponse> part : described) {
            CommandFailure.rejectIfPresent(
                    !part.response().getAllReaders(),
                    "broker group " + part.group().name() + " did not list all consumer groups of topic " + topic
                            + ". The unlisted consumer groups would miss messages in the new queues. Run the command as"
                            + " a user that may manage the topic and describe all its consumer groups, or upgrade the brokers");
            part.response().getReadersList().forEach(reader -> readers.putIfAbsent(reader.getGroup(), reader));
        }
        TopicSettingsByBrokerGroup known = TopicSettingsByBrokerGroup.of(described, DescribeTopicResponse::getTopic);
        TopicInfo.Builder template =
                known.newestSettings().toBuilder().setQueueCount(queues.orElse(Collections.max(known.queueCounts())));
        template.setPinned(known.isPinned());
        if (known.results().stream().anyMatch(part -> part.response().getType() == TopicType.TOPIC_TYPE_FIFO)) {
            template.setType(TopicType.TOPIC_TYPE_FIFO); // The type is not synchronized between broker groups.
        } else if (known.isPriority()) {
            CommandFailure.rejectIfPresent(
                    template.getQueueCount() != known.totalQueueCount(),
                    TopicPlacementPolicy.SAME_LEVELS_REASON + ", which is " + known.totalQueueCount() + " for topic "
                            + topic);
            template.setType(TopicType.TOPIC_TYPE_PRIORITY);
        }
        return SpreadTopicRequest.newBuilder()
                .setName(topic)
                .setLike(template)
                .addAllReaders(readers.values())
                .build();
    }

    private static List<GroupResult<TopicInfo>> send(
            AdminClient admin, BrokerGroupFanOut fanOut, SpreadTopicRequest request, List<Group> targets) {
        List<GroupResult<TopicInfo>> created = fanOut.applyChange(admin, targets, to -> create(admin, to, request));
        for (GroupResult<TopicInfo> part : created) {
            TopicChangePlanner.errorIfReservedSpaceIgnored(
                            request.getLike().getReserveBytes(), part.group().name(), part.response())
                    .ifPresent(problem -> fanOut.printNote("warning: the new queues have no reserve: " + problem));
        }
        return created;
    }

    /** Repeats a pending reduction on the target, so that it waits there too. Settings synchronization does so after a failure. */
    private static TopicInfo create(AdminClient admin, Group target, SpreadTopicRequest request) {
        TopicInfo like = request.getLike();
        var initial = like.toBuilder();
        var reduction =
                AlterTopicRequest.newBuilder().setName(like.getName()).setChangedMillis(like.getChangedMillis());
        long earlierMillis = Math.max(0, like.getChangedMillis() - 1);
        if (like.getOldRetentionUntilMillis() != 0) {
            initial.setRetentionMillis(like.getOldRetentionMillis()).setChangedMillis(earlierMillis);
            reduction.setRetentionMillis(like.getRetentionMillis());
        }
        if (like.getOldRetentionBytesUntilMillis() != 0) {
            initial.setRetentionBytes(like.getOldRetentionBytes()).setChangedMillis(earlierMillis);
            reduction.setRetentionBytes(like.getRetentionBytes());
        }
        var created = admin.request(
                target,
                stub -> stub.spreadTopic(request.toBuilder().setLike(initial).build()),
                response -> response.getStatus().getCode() == AdminCode.ADMIN_CODE_ALREADY_EXISTS
                        ? AdminStatus.getDefaultInstance()
                        : response.getStatus());
        return !initial.build().equals(like) && created.getTopic().getChangedMillis() == earlierMillis
                ? admin.request(target, stub -> stub.alterTopic(reduction.build()))
                        .getTopic()
                : created.getTopic();
    }
}
