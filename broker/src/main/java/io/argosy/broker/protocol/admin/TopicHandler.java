package io.argosy.broker.protocol.admin;

import static io.argosy.broker.protocol.admin.DelayedMessageHandler.LOOKUPS_MAX;

import io.argosy.broker.leader.history.Compactor;
import io.argosy.broker.leader.retention.SpaceReporter;
import io.argosy.broker.leader.session.ClientRegistry;
import io.argosy.broker.leader.topic.TopicRules;
import io.argosy.broker.protocol.admin.PendingMessageCounter.TopicCounts;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup.Subscriber;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.ListTopicsRequest;
import io.argosy.proto.v1.ListTopicsResponse;
import io.argosy.proto.v1.QueueInfo;
import io.argosy.proto.v1.TopicFigures;
import io.argosy.proto.v1.TopicSpace;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.route.PartitionMap;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;

/** Handles the admin requests that list and describe topics. */
record TopicHandler(AdminDependencies dependencies, InstantSource clock) {

    /** Finding the newest message costs a lookup per queue. A sample suffices, because producers use all queues. */
    private static final int INSPECTED_QUEUES_MAX = 256;

    /** Keeps a page of topics below the size limit of a gRPC message. */
    private static final int PAGE_KAFKA_BYTES_MAX = 256 << 10;

    private static final Duration RECENT_LOSS_PERIOD = Duration.ofDays(1);

    void listTopics(ListTopicsRequest request, AdminCall<ListTopicsResponse> call) {
        AdminCaller operator = AdminCaller.current();
        int pageSize = AdminResponses.pageSize(request.getLimit());
        List<TopicView> after = dependencies.topics().all().stream()
                .filter(topic -> topic.name().compareTo(request.getAfter()) > 0)
                .filter(topic -> operator.canSeeTopic(topic.name()))
                .limit(pageSize + 1L)
                .toList();
        int count = 0;
        for (int bytes = 0; count < Math.min(after.size(), pageSize) && bytes < PAGE_KAFKA_BYTES_MAX; count++) {
            bytes += after.get(count).publishSettings().kafka().sizeBytes()
                    + after.get(count).queueList().otherHosts().size()
                    + after.get(count).partitionMap().map(PartitionMap::size).orElse(0);
        }
        ListTopicsResponse.Builder response =
                ListTopicsResponse.newBuilder().setStatus(AdminResponses.OK).setMore(after.size() > count);
        List<TopicView> page = after.subList(0, count);
        page.forEach(topic -> response.addTopics(AdminResponses.toProto(topic, clock.millis())));
        ListTopicsResponse settings = response.build();
        if (!request.getFigures()) {
            call.respond(settings);
            return;
        }
        call.runOnLeaderWithFallback(settings, () -> {
            // Measure all topics for the first page only.
            SpaceReporter reporter = dependencies.leader().space();
            SpaceReporter.Report space =
                    request.getAfter().isEmpty() ? reporter.recentReport() : reporter.cachedReport();
            TopicAndGroupStatistics statistics = new TopicAndGroupStatistics(dependencies);
            for (TopicView topic : page) {
                TopicFigures.Builder figures = statistics.topicStats(topic).toBuilder();
                spaceOf(topic, space).ifPresent(figures::setSpace);
                response.addFigures(figures);
            }
            if (operator.canSeeCluster()) {
                response.setLogSpace(space.logSpace());
            }
            call.respond(response.build());
        });
    }

    void describeTopic(DescribeTopicRequest request, AdminCall<DescribeTopicResponse> call) {
        if (request.getWithPlans()) {
            call.runOnLeader(() -> TopicReportRpc.serve(dependencies, request.getName(), clock.millis(), call));
        } else if (request.getWithClients()) {
            call.runOnLeader(() -> respondWithTopicDescription(request, call));
        } else {
            respondWithTopicDescription(request, call);
        }
    }

    private void respondWithTopicDescription(DescribeTopicRequest request, AdminCall<DescribeTopicResponse> call) {
        Optional<TopicView> found = dependencies.topics().topic(request.getName());
        if (found.isEmpty()) {
            call.end(noSuchTopic(request.getName()));
            return;
        }
        TopicView topic = found.get();
        DescribeTopicResponse.Builder response = DescribeTopicResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setTopic(AdminResponses.toProto(topic, clock.millis()))
                .setHasGaps(dependencies.state().queues().retainsGaps(topic))
                .setCanComeBack(call.allReplicasSupportUndo());
        var transactions = new OpenTransactionView(dependencies.state(), clock, call.caller());
        response.addAllBlockingTransactions(transactions.blocking(Set.of(topic.topicId())));
        QueueIndex queues = dependencies.state().queues();
        for (int queueId = 0; queueId < topic.queueCount(); queueId++) {
            QueueInfo.Builder queue = QueueInfo.newBuilder()
                    .setQueueId(queueId)
                    .setMinOffset(queues.minOffset(topic.topicId(), queueId))
                    .setMaxOffset(queues.maxOffset(topic.topicId(), queueId));
            if (queues.transactions().oldestOpen(topic.topicId(), queueId).isPresent()) {
                queue.setStableOffset(Math.min(queue.getMaxOffset(), queues.stableOffset(topic.topicId(), queueId)));
            }
            response.addQueues(queue);
        }
        if (request.getWithUse()) {
            addUsage(topic, request.getWithClients() ? topic.queueCount() : INSPECTED_QUEUES_MAX, response);
        }
        if (request.getWithClients()) {
            ClientRegistry clients = dependencies.leader().clients();
            response.setHasClients(clients.isTopicUsedByLiveClient(topic.name())
                    || !clients.pullConsumers(
                                    topic.name(),
                                    group -> dependencies
                                            .state()
                                            .consumerGroups()
                                            .hasProgress(group, topic.topicId()))
                            .isEmpty());
        }
        if (request.getWithReaders()) {
            AdminCaller operator = AdminCaller.current();
            List<Subscriber> readers = dependencies.state().consumerGroups().subscribers(topic.topicId());
            response.addAllReaders(TopicProtoConverter.visibleReaders(readers, operator));
            response.setAllReaders(response.getReadersCount() == readers.size()
                    && operator.isAllowed(Action.MANAGE, Resource.TOPIC, topic.name()));
        }
        if (topic.isCompacted()) {
            response.setDirtyBytes(Compactor.dirtyBytes(queues, topic))
                    .setLastCompactionMillis(queues.history()
                            .manifest()
                            .compactionOf(topic.topicId())
                            .finishedMillis());
        }
        if (!request.getWithSpace()) {
            call.respond(response.build());
            return;
        }
        boolean seesCluster = AdminCaller.current().canSeeCluster();
        call.runOnLeaderWithFallback(response.build(), () -> {
            SpaceReporter.Report space = dependencies.leader().space().recentReport();
            spaceOf(topic, space).ifPresent(response::setSpace);
            if (seesCluster) {
                response.setLogSpace(space.logSpace());
            }
            call.respond(response.build());
        });
    }

    private Optional<TopicSpace> spaceOf(TopicView topic, SpaceReporter.Report report) {
        long lossMillis = dependencies.leader().topicDefaults().traces().holdsTraces(topic)
                ? 0
                : dependencies.state().consumerGroups().lastLossMillis(topic.topicId());
        long recentMillis = clock.millis() - lossMillis < RECENT_LOSS_PERIOD.toMillis() ? lossMillis : 0;
        return report.topicSpace(topic)
                .map(space ->
                        space.toBuilder().setRecentLossMillis(recentMillis).build());
    }

    private void addUsage(TopicView topic, int queuesMax, DescribeTopicResponse.Builder response) {
        AdminCaller operator = AdminCaller.current();
        dependencies.state().consumerGroups().subscribers(topic.topicId()).stream()
                .map(Subscriber::group)
                .filter(operator::canSeeGroup)
                .forEach(response::addConsumerGroups);
        IntStream.range(0, Math.min(topic.queueCount(), queuesMax))
                .mapToObj(queueId -> dependencies.state().queues().newestMessageMillis(topic.topicId(), queueId))
                .flatMapToLong(OptionalLong::stream)
                .max()
                .ifPresent(newest -> response.setNewestMessageAgeMillis(Math.max(0, clock.millis() - newest)));
        TopicCounts waiting =
                new PendingMessageCounter(dependencies.state().pending(), LOOKUPS_MAX).countInTopic(topic.topicId());
        response.setWaitingMessages(waiting.messages())
                .setOpenTransactions(waiting.transactions())
                .setMoreWaiting(waiting.truncated());
    }

    static AdminStatus noSuchTopic(String name) {
        return AdminResponses.notFound(TopicRules.noSuchTopicText(name));
    }
}
