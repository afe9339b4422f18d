package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.leader.group.pull.QueueAssignmentCoordinator.Assignment;
import io.argosy.broker.leader.group.remoting.RemotingGroupRegistry;
import io.argosy.broker.leader.leases.OfflineFilterBacklog;
import io.argosy.broker.leader.session.GroupSubscriptions;
import io.argosy.broker.state.command.ConsumerGroupSettings;
import io.argosy.broker.state.command.DeleteTopic;
import io.argosy.broker.state.command.RetainedFilter;
import io.argosy.broker.state.command.StoreConsumerFilters;
import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.CommittedOffset;
import io.argosy.broker.state.group.ConsumerGroupTable;
import io.argosy.broker.state.group.ConsumerGroupViews.GroupView;
import io.argosy.broker.state.group.ConsumerGroupViews.QueueView;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.ConsumerMode;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DeleteGroupResponse;
import io.argosy.proto.v1.DeleteOffsetsRequest;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.DropFilterRequest;
import io.argosy.proto.v1.DropFilterResponse;
import io.argosy.proto.v1.FailingMessage;
import io.argosy.proto.v1.ForgetTopicRequest;
import io.argosy.proto.v1.ForgetTopicResponse;
import io.argosy.proto.v1.GroupFilter;
import io.argosy.proto.v1.GroupQueueInfo;
import io.argosy.proto.v1.ListGroupsRequest;
import io.argosy.proto.v1.ListGroupsResponse;
import io.argosy.proto.v1.MemberQueues;
import io.argosy.proto.v1.PausedGroup;
import io.argosy.proto.v1.RefusedFilter;
import io.argosy.server.session.ClientKey;
import io.argosy.wire.access.AccessPermission.Resource;
import io.grpc.Context;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the admin requests that list, describe and delete consumer groups, or remove their topics and filters. */
record ConsumerGroupHandler(AdminDependencies dependencies, InstantSource clock) {

    private static final Logger log = LoggerFactory.getLogger(ConsumerGroupHandler.class);

    private static final int FAILING_MESSAGES_PER_QUEUE_MAX = 10;

    private static final int LEASE_HOLDERS_MAX = 20;

    private ConsumerGroupTable groupTable() {
        return dependencies.state().consumerGroups();
    }

    private Optional<Integer> topicId(String name) {
        return dependencies.topics().topic(name).map(TopicView::topicId);
    }

    void listGroups(ListGroupsRequest request, AdminCall<ListGroupsResponse> call) {
        AdminCaller operator = AdminCaller.current();
        Map<String, GroupSubscriptions> subscriptionsByGroup =
                dependencies.leader().clients().subscriptionsByGroup();
        SortedSet<String> all = new TreeSet<>(groupTable().groups());
        // A consumer group with an invalid filter may have no stored state yet.
        subscriptionsByGroup.forEach((name, subscriptions) -> {
            if (subscriptions.hasInvalidFilter()) {
                all.add(name);
            }
        });
        // A remoting consumer group in broadcast mode has no stored state.
        all.addAll(dependencies.leader().remotingGroups().names());
        List<String> after = all.stream()
                .filter(name -> name.compareTo(request.getAfter()) > 0)
                .filter(operator::canSeeGroup)
                .limit(AdminResponses.pageSize(request.getLimit()) + 1L)
                .toList();
        List<String> page = after.subList(0, Math.min(after.size(), AdminResponses.pageSize(request.getLimit())));
        ListGroupsResponse.Builder response = ListGroupsResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .addAllGroups(page)
                .setMore(after.size() > page.size());
        for (String name : page) {
            groupTable()
                    .settings(name)
                    .pause()
                    .filter(pause -> pause.untilMillis() > clock.millis())
                    .ifPresent(pause -> response.addPaused(PausedGroup.newBuilder()
                            .setName(name)
                            .setUntilMillis(pause.untilMillis())
                            .setReason(pause.reason())));
        }
        ListGroupsResponse names = response.build();
        if (!request.getFigures()) {
            call.respond(names);
            return;
        }
        call.runOnLeaderWithFallback(
                names,
                () -> call.respond(response.addAllFigures(
                                new TopicAndGroupStatistics(dependencies).statsOfGroups(page, subscriptionsByGroup))
                        .setFiguresMillis(clock.millis())
                        .build()));
    }

    void describeGroup(DescribeGroupRequest request, AdminCall<DescribeGroupResponse> call) {
        if (groupTable().group(request.getName()).isPresent()) {
            describeGroupAfterProgressApplied(request, call);
        } else {
            // The consumer group may be in use but not stored yet, because a consumer gets its first messages shortly
            // before the log records the consumer group. Wait until the writes in flight are applied.
            dependencies
                    .consumeService()
                    .admin()
                    .runAfterProgressApplied(
                            Context.current().wrap(() -> describeGroupAfterProgressApplied(request, call)));
        }
    }

    private boolean hasOffloadedBacklog(String group, QueueView queue) {
        QueueIndex index = dependencies.state().queues();
        if (queue.lag() == 0 || !index.hasOffloaded(queue.topicId())) {
            return false;
        }
        long start = Math.max(queue.baseOffset(), index.minOffset(queue.topicId(), queue.queueId()));
        long end = index.history()
                .lastOffloadedExtent(queue.topicId(), queue.queueId())
                .map(HistoryExtent::endOffset)
                .orElse(0L);
        // A message that waits for its download can have a lease without having been delivered.
        return start < end
                && groupTable()
                        .copyProgress(new GroupQueueKey(group, queue.topicId(), queue.queueId()))
                        .filter(progress -> progress.countUnacked(start, end)
                                > progress.countLeases(start, end, Lease::wasDelivered))
                        .isPresent();
    }

    private void describeGroupAfterProgressApplied(
            DescribeGroupRequest request, AdminCall<DescribeGroupResponse> call) {
        List<RefusedFilter> rejected = new TopicAndGroupStatistics(dependencies).rejectedFilters(request.getName());
        RemotingGroupRegistry remoting = dependencies.leader().remotingGroups();
        Optional<ConsumerMode> mode = remoting.mode(request.getName());
        // A consumer group can exist without stored state: it may be in broadcast mode, where clients keep their own
        // offsets, or all its filters may have been rejected.
        Optional<GroupView> found = groupTable()
                .group(request.getName())
                .or(() -> rejected.isEmpty() && mode.isEmpty()
                        ? Optional.empty()
                        : Optional.of(new GroupView(request.getName(), 0, 0, List.of(), Map.of())));
        if (found.isEmpty()) {
            call.end(noSuchGroup(request.getName()));
            return;
        }
        DescribeGroupResponse.Builder response = DescribeGroupResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .setName(found.get().name())
                .addAllClientIds(clientIdsOf(found.get()))
                .putAllInFlightByClient(topLeaseHolders(found.get()))
                .setSettings(GroupSettingHandler.effectiveSettings(dependencies.state(), request.getName()))
                .addAllFilters(filters(found.get()))
                .addAllRefusedFilters(rejected)
                .setGroupId(found.get().groupId())
                .addAllConflicts(remoting.conflicts(request.getName()))
                .setUsesKafka(dependencies.leader().consumerGroups().usesKafkaConsumers(request.getName()))
                .setHasNonKafkaConsumers(dependencies.leader().consumerGroups().hasNonKafkaConsumers(request.getName()))
                .setCanComeBack(call.allReplicasSupportUndo());
        mode.ifPresent(response::setRemotingMode);
        response.addAllExpired(
                new ExpiredMessageCounter(groupTable(), dependencies.state().queues(), clock.millis())
                        .count(found.get(), this::topicName));
        new TopicAndGroupStatistics(dependencies)
                .pendingRetries(request.getName(), found.get().queues())
                .ifPresent(response::setPendingRetries);
        MessageRedactionPolicy redaction = new MessageRedactionPolicy(AdminCaller.current(), dependencies.topics());
        CompletableFuture<List<FailingMessage>> failing = new FailingMessageReporter(
                        dependencies.consumeService().inspector().queueMessages(), this::topicName, redaction)
                .describe(groupTable().failingMessages(request.getName(), FAILING_MESSAGES_PER_QUEUE_MAX));
        response.addAllFailures(new FailureReasonCounter(groupTable(), dependencies.topics())
                .countByReason(request.getName(), redaction));
        List<QueueView> queues = found.get().queues();
        response.addAllBlockingTransactions(
                new KafkaTransactionHandler(dependencies, clock, call.caller()).blocking(request.getName(), queues));
        response.addAllTopicsWithOffloadedBacklog(queues.stream()
                .filter(queue -> hasOffloadedBacklog(request.getName(), queue))
                .map(queue -> topicName(queue.topicId()))
                .distinct()
                .toList());
        for (QueueView queue : response.getUsesKafka() ? withEmptyQueues(request.getName(), queues) : queues) {
            GroupQueueInfo.Builder info = response.addQueuesBuilder()
                    .setTopic(topicName(queue.topicId()))
                    .setQueueId(queue.queueId())
                    .setMinOffset(dependencies.state().queues().minOffset(queue.topicId(), queue.queueId()))
                    .setMaxOffset(dependencies.state().queues().maxOffset(queue.topicId(), queue.queueId()))
                    .setBaseOffset(queue.baseOffset())
                    .setAcknowledgedAboveBase(queue.ackedCountAboveBaseOffset())
                    .setInFlight(queue.inFlight())
                    .setPulledOffset(remoting.pulledOffset(
                            new GroupQueueKey(request.getName(), queue.topicId(), queue.queueId())))
                    .setLastConsumedMillis(lastConsumedMillis(queue))
                    .setLag(queue.lag())
                    .setNoCommittedOffset(queue.lacksOffset())
                    .setDeletedUnread(queue.deletedUnreadCount());
            if (dependencies
                    .topics()
                    .topic(queue.topicId())
                    .filter(TopicView::isPriority)
                    .isPresent()) {
                long now = clock.millis();
                info.setLevelAgeMillis(Math.max(
                        0,
                        now
                                - new TopicAndGroupStatistics(dependencies)
                                        .oldestMillis(queue)
                                        .orElse(now)));
            }
        }
        var assignments = dependencies.leader().queueAssignments(request.getName());
        dependencies.consumeService().inspector().listOfflineFilters(request.getName(), absent -> {
            for (OfflineFilterBacklog filter : absent) {
                response.addAbsentFilters(io.argosy.proto.v1.AbsentFilter.newBuilder()
                        .setTopic(filter.topic())
                        .setExpression(filter.filter().expression())
                        .setSql(filter.filter().sql())
                        .setSinceMillis(filter.filter().lastUsedMillis())
                        .setMessages(filter.messages())
                        .setMore(filter.truncated()));
            }
            var _ = failing.thenAcceptBoth(assignments, (messages, members) -> {
                members.forEach(member -> response.addMemberQueues(MemberQueues.newBuilder()
                        .setClientId(member.member())
                        .setTopic(member.topic())
                        .addAllQueueIds(member.queues().stream().boxed().toList())));
                response.addAllWarnings(warningsForOffsetConsumers(found.get(), members));
                call.respond(response.addAllFailing(messages).build());
            });
        });
    }

    /** Adds the other queues of the same topics, which have neither an offset nor a message. */
    private List<QueueView> withEmptyQueues(String group, List<QueueView> queues) {
        var lacksOffset = groupTable().lacksKafkaOffset(group);
        SortedSet<QueueView> all =
                new TreeSet<>(Comparator.comparingInt(QueueView::topicId).thenComparingInt(QueueView::queueId));
        all.addAll(queues);
        for (int topicId : queues.stream().map(QueueView::topicId).distinct().toList()) {
            int queueCount = dependencies
                    .topics()
                    .topic(topicId)
                    .map(TopicView::queueCount)
                    .orElse(0);
            for (int queueId = 0; queueId < queueCount; queueId++) {
                all.add(new QueueView(
                        topicId,
                        queueId,
                        0,
                        0,
                        0,
                        0,
                        OptionalLong.empty(),
                        0,
                        0,
                        lacksOffset.test(new GroupQueueKey(group, topicId, queueId))));
            }
        }
        return List.copyOf(all);
    }

    /** Names the settings, priorities and times to live that have no effect, because the group reads by offset. */
    private List<String> warningsForOffsetConsumers(GroupView group, List<Assignment> assignments) {
        SortedSet<String> names =
                new TreeSet<>(dependencies.leader().remotingGroups().topics(group.name()));
        // A pull consumer that chooses its own queues announces no topic.
        if (dependencies
                .leader()
                .clients()
                .pullConsumers("", group.name()::equals)
                .containsKey(group.name())) {
            group.queues().forEach(queue -> names.add(topicName(queue.topicId())));
        }
        assignments.forEach(assignment -> names.add(assignment.topic()));
        List<String> warnings = new ArrayList<>();
        boolean kafka = dependencies.leader().consumerGroups().usesKafkaConsumers(group.name());
        ConsumerGroupSettings settings = groupTable().settings(group.name());
        if (kafka
                && settings.pause()
                        .filter(pause -> pause.untilMillis() > clock.millis())
                        .isPresent()) {
            warnings.add("Kafka consumers ignore the pause; stop them, or call pause() in the application");
        }
        if (kafka && settings.start().isPresent()) {
            warnings.add("Kafka consumers ignore --from; set auto.offset.reset in the application");
        }
        names.stream()
                .flatMap(name -> dependencies.topics().topic(name).stream())
                .forEach(topic -> {
                    String subject =
                            "topic " + topic.name() + (kafka ? ": Kafka consumers " : ": pull and remoting consumers ");
                    if (topic.isPriority()) {
                        warnings.add(subject
                                + "do not get urgent messages first; use a gRPC or Argosy push or simple consumer");
                    }
                    if (topic.defaultTtlMillis() != 0
                            || dependencies.state().queues().hasExpiringMessages(topic.topicId())) {
                        warnings.add(
                                subject + "also get expired messages; use a gRPC or Argosy push or simple consumer");
                    }
                });
        return warnings;
    }

    private long lastConsumedMillis(QueueView queue) {
        long offset = queue.baseOffset() - 1;
        QueueIndex queues = dependencies.state().queues();
        return offset < queues.minOffset(queue.topicId(), queue.queueId())
                ? 0
                : queues.storeTimeMillisAt(queue.topicId(), queue.queueId(), offset)
                        .orElse(0);
    }

    void dropFilter(DropFilterRequest request, AdminCall<DropFilterResponse> call) {
        String group = request.getGroup();
        String expression = request.getExpression().strip();
        int topicId = topicId(request.getTopic()).orElse(0);
        List<RetainedFilter> found = groupTable().retainedFilters(group, topicId).stream()
                .filter(kept -> kept.expression().strip().equals(expression))
                .toList();
        boolean inUse = filters(group, request.getTopic()).stream()
                .anyMatch(filter -> filter.expression().strip().equals(expression));
        if (inUse) {
            call.end(AdminResponses.failedPrecondition("a consumer in consumer group " + group + " uses the filter "
                    + expression + ", or used it less than 2 minutes ago: stop the consumer first"));
        } else if (found.isEmpty()) {
            call.end(AdminResponses.notFound(
                    "no messages in topic " + request.getTopic() + " are waiting for the filter " + expression
                            + " of consumer group " + group + "; run 'argosy group describe' to list the filters"));
        } else {
            log.info("filter dropped; the messages kept for it are skipped group={} filter={}", group, expression);
            List<RetainedFilter> dropped = found.stream()
                    .map(kept -> new RetainedFilter(kept.sql(), kept.expression(), 0))
                    .toList();
            call.propose(
                    new StoreConsumerFilters(clock.millis(), group, topicId, dropped),
                    Object.class,
                    applied -> DropFilterResponse.newBuilder()
                            .setStatus(AdminResponses.OK)
                            .build());
        }
    }

    private String topicName(int topicId) {
        return dependencies.topics().topic(topicId).map(TopicView::name).orElse("(deleted, id " + topicId + ")");
    }

    void deleteGroup(DeleteGroupRequest request, AdminCall<DeleteGroupResponse> call) {
        String name = request.getName();
        boolean stored = groupTable().group(name).isPresent()
                || dependencies.state().retryTopics().of(name).isPresent();
        if (!stored && !dependencies.leader().consumerGroups().isRecordedAsBroadcast(name)) {
            call.end(noSuchGroup(name));
            return;
        }
        log.info("consumer group deletion requested group={}", name);
        if (rejectIfConsumersConnected(dependencies, name, call)) {
            return;
        }
        dependencies.leader().remotingGroups().discardCommits(name, anyTopic -> true);
        dependencies.leader().consumerGroups().onGroupDeleted(name);
        if (!stored) {
            // A consumer group in broadcast mode has no stored offsets to keep for a later restore.
            call.end(AdminResponses.OK);
            return;
        }
        long untilMillis = call.restorableUntil(request.getForGood(), clock.millis());
        dependencies.consumeService().admin().deleteGroup(name, untilMillis, outcome -> {
            if (outcome.isDone()) {
                dependencies.quotas().release(Resource.GROUP, name);
            }
            call.respond(DeleteGroupResponse.newBuilder()
                    .setStatus(AdminResponses.statusOfGroupChange(outcome, "argosy group list"))
                    .setUntilMillis(outcome.isDone() ? untilMillis : 0)
                    .build());
        });
    }

    /** Rejects the request and returns true if the consumer group has, or may have, connected members. */
    static boolean rejectIfConsumersConnected(AdminDependencies dependencies, String name, AdminCall<?> call) {
        List<String> clients = dependencies.leader().clients().clientsOf(name);
        if (!clients.isEmpty()) {
            call.end(AdminResponses.failedPrecondition(
                    "consumer group " + name + " has connected consumers: " + String.join(", ", clients)
                            + "; stop them first. A killed consumer is considered connected for 2 minutes"));
        }
        return !clients.isEmpty() || rejectIfMembersNotYetKnown(dependencies, name, call);
    }

    /** Rejects the request and returns true if a new leader may not know all of the consumer group's members yet. */
    private static boolean rejectIfMembersNotYetKnown(AdminDependencies dependencies, String name, AdminCall<?> call) {
        Optional<String> problem = dependencies.leader().noEffectExplainer().explainConsumersStillReconnecting(name);
        problem.map(AdminResponses::temporaryFailure).ifPresent(call::end);
        return problem.isPresent();
    }

    void deleteOffsets(ForgetTopicRequest request, AdminCall<ForgetTopicResponse> call) {
        deleteOffsets(request.getGroup(), request.getTopic(), anyQueue -> true, call);
    }

    void deleteQueueOffsets(DeleteOffsetsRequest request, AdminCall<ForgetTopicResponse> call) {
        deleteOffsets(request.getGroup(), request.getTopic(), new HashSet<>(request.getQueueIdsList())::contains, call);
    }

    private void deleteOffsets(String group, String topic, IntPredicate queueIds, AdminCall<ForgetTopicResponse> call) {
        // The consumer group may have just started consuming, so wait until its offset writes in flight are applied.
        dependencies
                .consumeService()
                .admin()
                .runAfterProgressApplied(() -> deleteOffsetsAfterProgressApplied(group, topic, queueIds, call));
    }

    private void deleteOffsetsAfterProgressApplied(
            String group, String topic, IntPredicate queueIds, AdminCall<ForgetTopicResponse> call) {
        Optional<TopicView> retries = dependencies
                .state()
                .retryTopics()
                .of(group)
                .filter(own -> own.name().equals(topic));
        if (retries.isPresent()
                && IntStream.range(0, retries.get().queueCount()).allMatch(queueIds)) {
            deleteRetryTopic(group, retries.get(), call);
            return;
        }
        Optional<GroupView> found = groupTable().group(group);
        if (found.isEmpty()) {
            call.end(noSuchGroup(group));
            return;
        }
        Optional<Integer> topicId = topicId(topic);
        Set<GroupQueueKey> staged = Set.copyOf(groupTable().stagedQueues(group));
        List<GroupQueueKey> queues = Stream.concat(
                        found.get().queues().stream()
                                .map(queue -> new GroupQueueKey(group, queue.topicId(), queue.queueId())),
                        staged.stream())
                .filter(queue -> topicId.equals(Optional.of(queue.topicId())))
                .distinct()
                .toList();
        if (queues.isEmpty()) {
            call.end(AdminResponses.notFound("consumer group " + group + " has not consumed from topic " + topic
                    + "; run 'argosy group describe' to list its topics"));
            return;
        }
        if (rejectIfStillReading(group, topic, call)) {
            return;
        }
        Consumer<Outcome<?>> respond =
                outcome -> call.end(AdminResponses.statusOfGroupChange(outcome, "argosy group describe"));

        if (queues.stream()
                .anyMatch(queue -> !queueIds.test(queue.queueId()) && (staged.contains(queue) || hasOffset(queue)))) {
            List<GroupQueueKey> selected = queues.stream()
                    .filter(queue -> queueIds.test(queue.queueId()))
                    .toList();
            dependencies.consumeService().admin().deleteKafkaOffsets(group, topicId.get(), selected, respond);
            return;
        }
        log.info("removing a topic from a consumer group group={} topic={}", group, topic);
        dependencies.leader().remotingGroups().discardCommits(group, id -> id == topicId.get());
        dependencies.consumeService().admin().deleteOffsets(group, topicId.get(), respond);
    }

    private boolean rejectIfStillReading(String group, String topic, AdminCall<?> call) {
        GroupSubscriptions subscriptions =
                dependencies.leader().clients().subscriptionsByGroup().get(group);
        if ((subscriptions != null && subscriptions.subscribesTo(topic))
                || new TopicAndGroupStatistics(dependencies).isActiveRetryTopic(group, topic)) {
            call.end(AdminResponses.failedPrecondition("consumer group " + group + " is still reading topic " + topic
                    + ": stop its consumers first. A killed consumer is considered connected for up to 2 minutes"));
            return true;
        }
        return rejectIfMembersNotYetKnown(dependencies, group, call);
    }

    /** Without its consumer group's offsets, the processed retries of a retry topic would be unread, so the topic goes with them. */
    private void deleteRetryTopic(String group, TopicView topic, AdminCall<ForgetTopicResponse> call) {
        if (rejectIfStillReading(group, topic.name(), call)) {
            return;
        }
        log.info("deleting the retry topic of a consumer group group={}", group);
        long now = clock.millis();
        call.propose(
                new DeleteTopic(now, topic.name(), call.restorableUntil(false, now)),
                Object.class,
                applied -> ForgetTopicResponse.newBuilder()
                        .setStatus(AdminResponses.OK)
                        .setRetryTopicDeleted(true)
                        .build());
    }

    private boolean hasOffset(GroupQueueKey queue) {
        return groupTable()
                .committedOffset(queue)
                .filter(offset -> !offset.equals(CommittedOffset.DELETED))
                .isPresent();
    }

    private static AdminStatus noSuchGroup(String name) {
        return AdminResponses.notFound(
                "there is no consumer group " + name + "; run 'argosy group list' to list the consumer groups");
    }

    /** Returns the filters that the consumer group's live members use for the topic. */
    private Set<MessageFilter> filters(String group, String topic) {
        return dependencies.leader().clients().filters(group, topic).orElse(Set.of());
    }

    /**
     * Returns the consumer group's filters for the topic, for display. They normally come from the registry of
     * connected clients. After a leader change, that registry may have none yet. The fallback is the filters that
     * remoting (TCP protocol) clients sent when they joined the group, which a new leader learns sooner.
     */
    private Stream<GroupFilter> filtersToDisplay(String group, String topic) {
        Set<MessageFilter> all = dependencies.leader().clients().knownFilters(group, topic);
        return all.isEmpty()
                ? dependencies.leader().remotingGroups().filters(group, topic).stream()
                        .map(filter -> groupFilter(topic, filter.getText(), filter.getSql()))
                : all.stream()
                        .map(filter -> groupFilter(
                                topic, filter.matchesAll() ? "*" : filter.expression(), filter.isSqlFilter()));
    }

    private static GroupFilter groupFilter(String topic, String expression, boolean sql) {
        return GroupFilter.newBuilder()
                .setTopic(topic)
                .setExpression(expression)
                .setSql(sql)
                .build();
    }

    private List<GroupFilter> filters(GroupView group) {
        // Include the subscribed topics, because broadcasting consumers store no offsets.
        Stream<Integer> subscribed = dependencies.leader().remotingGroups().topics(group.name()).stream()
                .flatMap(name -> dependencies.topics().topic(name).stream())
                .map(TopicView::topicId);
        return Stream.concat(group.queues().stream().map(QueueView::topicId), subscribed)
                .distinct()
                .flatMap(id -> dependencies.topics().topic(id).stream())
                .flatMap(topic -> filtersToDisplay(group.name(), topic.name()))
                .sorted(Comparator.comparing(GroupFilter::getTopic).thenComparing(GroupFilter::getExpression))
                .toList();
    }

    /** Returns the clients that hold the most unacknowledged messages, each with its number of such messages. */
    private static Map<String, Long> topLeaseHolders(GroupView group) {
        return group.inFlightByClient().entrySet().stream()
                .filter(holder -> !holder.getKey().isEmpty())
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(LEASE_HOLDERS_MAX)
                .collect(Collectors.toMap(
                        holder -> ClientKey.clientId(holder.getKey()), Map.Entry::getValue, Long::sum));
    }

    private List<String> clientIdsOf(GroupView group) {
        return Stream.concat(
                        group.clientIds().stream().map(ClientKey::clientId),
                        dependencies.leader().clients().clientsOf(group.name()).stream())
                .filter(id -> !id.isEmpty()) // A message that is waiting for redelivery has an empty client ID.
                .distinct()
                .sorted()
                .toList();
    }
}
