package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.command.ExtendTopicToBrokerGroup.Subscriber;
import io.argosy.broker.state.command.RestoreOrPurgeDeleted;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.command.UndoWindow;
import io.argosy.broker.state.command.UndoWindow.Result;
import io.argosy.broker.state.group.ConsumerGroupViews.GroupView;
import io.argosy.broker.state.topic.TopicSettingsCheck;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.DeleteTopicResponse;
import io.argosy.proto.v1.DeletedInfo;
import io.argosy.proto.v1.ListDeletedRequest;
import io.argosy.proto.v1.ListDeletedResponse;
import io.argosy.proto.v1.PurgeTopicRequest;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.proto.v1.UndeleteResponse;
import io.argosy.wire.name.ResourceNames;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.stream.Stream;

/**
 * Handles the admin requests that list, restore and purge soft-deleted topics and consumer groups. Permissions apply to
 * names but log entries use IDs, so a request is rejected unless its ID and name match. All requests run on the leader,
 * which has the latest state.
 */
record UndeleteHandler(AdminDependencies dependencies, InstantSource clock) {

    private static final String TOPIC_KIND = "topic";
    private static final String GROUP_KIND = "group";
    private static final int LISTED_CONSUMERS_MAX = 10;

    /** Returns the name that the topic or consumer group will have once it is restored. */
    static String nameAfterUndelete(UndeleteRequest request) {
        return request.getNewName().isEmpty() ? request.getName() : request.getNewName();
    }

    void listDeleted(ListDeletedRequest request, AdminCall<ListDeletedResponse> call) {
        AdminCaller operator = AdminCaller.current();
        int size = AdminResponses.pageSize(request.getLimit());
        List<DeletedInfo> found = (request.getGroups()
                        ? deletedGroups(request, operator)
                        : deletedTopics(request, operator))
                .limit(size + 1L)
                .toList();
        call.respond(ListDeletedResponse.newBuilder()
                .setStatus(AdminResponses.OK)
                .addAllDeleted(found.subList(0, Math.min(size, found.size())))
                .setMore(found.size() > size)
                .build());
    }

    private static boolean matchesListRequest(ListDeletedRequest request, int id, String name) {
        return id > request.getAfterId()
                && (request.getName().isEmpty() || request.getName().equals(name));
    }

    private Stream<DeletedInfo> deletedTopics(ListDeletedRequest request, AdminCaller operator) {
        return dependencies
                .topics()
                .softDeletedTopics()
                .filter(topic -> matchesListRequest(request, topic.topicId(), topic.name())
                        && operator.canSeeTopic(topic.name()))
                .sorted(Comparator.comparingInt(TopicView::topicId))
                .map(topic -> topic.partitionMap()
                        .map(map -> DeletedInfo.newBuilder().setPartitionMap(map.toProto()))
                        .orElseGet(DeletedInfo::newBuilder)
                        .setName(topic.name())
                        .setId(topic.topicId())
                        .setUntilMillis(topic.restorableUntilMillis())
                        .setMessages(new TopicAndGroupStatistics(dependencies)
                                .topicStats(topic)
                                .getMessages())
                        .addAllProgress(dependencies.state().consumerGroups().subscribers(topic.topicId()).stream()
                                .map(Subscriber::group)
                                .filter(operator::canSeeGroup)
                                .toList())
                        .build());
    }

    private Stream<DeletedInfo> deletedGroups(ListDeletedRequest request, AdminCaller operator) {
        return dependencies.state().consumerGroups().deletedGroups().stream()
                .filter(group -> matchesListRequest(request, group.groupId(), group.name())
                        && operator.canSeeGroup(group.name()))
                .map(group -> DeletedInfo.newBuilder()
                        .setName(group.name())
                        .setId(group.groupId())
                        .setUntilMillis(group.restorableUntilMillis())
                        .addAllProgress(group.topicIds().stream()
                                .flatMap(id -> dependencies.topics().topic(id).stream())
                                .map(TopicView::name)
                                .filter(operator::canSeeTopic)
                                .toList())
                        .build());
    }

    private Optional<TopicView> deletedTopic(int id, String name) {
        return dependencies
                .topics()
                .topicIncludingDeleted(id)
                .filter(topic -> topic.isDeleted() && topic.name().equals(name));
    }

    void undeleteTopic(UndeleteRequest request, AdminCall<UndeleteResponse> call) {
        String name = nameAfterUndelete(request);
        if (call.rejectIfInvalid(ResourceNames.topicNameError(name)) || call.rejectIfUnsupportedName(name)) {
            return;
        }
        Optional<TopicView> deleted = deletedTopic(request.getId(), request.getName());
        if (deleted.isEmpty()) {
            AdminStatus status = okIfRestored(
                    TOPIC_KIND, request, dependencies.topics().topic(name).map(TopicView::topicId));
            boolean isRestored = status.equals(AdminResponses.OK);
            var response = isRestored ? responseWithTransactionCount(request.getId()) : UndeleteResponse.newBuilder();
            call.respond(response.setStatus(status).build());
            return;
        }
        // The name decides which settings a topic can have.
        if (!name.equals(request.getName())
                && call.rejectIfInvalid(new TopicSettingsCheck(name, deleted, TopicSettings.NONE).invalidReason())) {
            return;
        }
        if (call.rejectIfPreconditionFails(new TopicReserveAdmission(dependencies)
                .checkUndelete(deleted.get(), name)
                .or(() -> new RefuseBacklogAdmission(dependencies, call.caller()).checkUndelete(deleted.get())))) {
            return;
        }
        SortedMap<String, SortedSet<String>> pulling = consumersThatCouldSkipMessages(deleted.get(), request);
        var maps = new PartitionMapHandler(dependencies, clock);
        if (!pulling.isEmpty()) {
            call.end(AdminResponses.failedPrecondition("pull consumers or remoting consumers of topic " + name
                    + " are connected: " + formatConsumersVisibleToCaller(pulling)
                    + ". They would apply their current offsets to the restored topic and skip messages. Stop"
                    + " these consumers first, and restart them after the restore. A killed consumer is"
                    + " considered connected for 2 minutes. Alternatively, restore the deleted topic under"
                    + " another name with --as"));
        } else if (maps.owns(deleted.get())) {
            maps.undelete(
                    request,
                    deleted.get(),
                    call,
                    () -> call.respond(responseWithTransactionCount(request.getId())
                            .setStatus(AdminResponses.OK)
                            .build()));
        } else if (request.getDryRun()) {
            call.end(AdminResponses.OK);
        } else {
            maps.beforeLocalUndelete(request, deleted.get(), call, () -> proposeUndelete(request, name, call));
        }
    }

    private void proposeUndelete(UndeleteRequest request, String name, AdminCall<UndeleteResponse> call) {
        UndeleteResponse.Builder response = responseWithTransactionCount(request.getId());
        long now = clock.millis();
        call.propose(
                RestoreOrPurgeDeleted.ofTopic(
                        now,
                        request.getId(),
                        undoAction(request),
                        call.restorableUntil(false, now),
                        call.settingsChangeMillis(request.getChangedMillis(), now),
                        name),
                Result.class,
                result -> response.setStatus(toAdminStatus(result, TOPIC_KIND, request))
                        .build());
    }

    private UndeleteResponse.Builder responseWithTransactionCount(int topicId) {
        PendingMessageCounter.TopicCounts waiting = new PendingMessageCounter(
                        dependencies.state().pending(), DelayedMessageHandler.LOOKUPS_MAX)
                .countInTopic(topicId);
        return UndeleteResponse.newBuilder()
                .setOpenTransactions(waiting.transactions())
                .setMoreWaiting(waiting.truncated());
    }

    /**
     * Returns the consumers that could skip messages if a deleted topic were restored, keyed by consumer group.
     * Consumers read and commit by topic name. If the name was reused after the deletion, they may hold offsets of the
     * newer topic. For example, a consumer may have reached offset 50 in the deleted topic and 212 in the newer one.
     * After the restore, it would skip offsets 50 to 211.
     */
    private SortedMap<String, SortedSet<String>> consumersThatCouldSkipMessages(
            TopicView old, UndeleteRequest request) {
        String name = nameAfterUndelete(request);
        Optional<TopicView> now = dependencies.topics().topic(name);
        List<TopicView> others = Stream.concat(
                        now.stream(),
                        dependencies
                                .topics()
                                .softDeletedTopics()
                                .filter(other -> other.name().equals(name)
                                        && (!name.equals(old.name())
                                                || other.restorableUntilMillis() > old.restorableUntilMillis())))
                .toList();
        if (others.isEmpty() || (now.isPresent() && !request.getReplace())) {
            return Collections.emptySortedMap();
        }
        return dependencies
                .leader()
                .clients()
                .pullConsumers(
                        name,
                        group -> Stream.concat(others.stream(), Stream.of(old))
                                .anyMatch(topic ->
                                        dependencies.state().consumerGroups().hasProgress(group, topic.topicId())));
    }

    private static String formatConsumersVisibleToCaller(SortedMap<String, SortedSet<String>> consumers) {
        AdminCaller operator = AdminCaller.current();
        List<String> named = consumers.entrySet().stream()
                .filter(group -> operator.canSeeGroup(group.getKey()))
                .flatMap(group -> group.getValue().stream().map(id -> id + " of consumer group " + group.getKey()))
                .limit(LISTED_CONSUMERS_MAX)
                .toList();
        int others = consumers.values().stream().mapToInt(Collection::size).sum() - named.size();
        return named.isEmpty()
                ? others + " in consumer groups that this user may not describe"
                : String.join(", ", named) + (others > 0 ? " and " + others + " more" : "");
    }

    void undeleteGroup(UndeleteRequest request, AdminCall<UndeleteResponse> call) {
        String name = nameAfterUndelete(request);
        if (call.rejectIfInvalid(ResourceNames.kafkaGroupNameError(name)) || call.rejectIfUnsupportedGroupName(name)) {
            return;
        }
        if (dependencies.state().consumerGroups().deletedGroups().stream()
                .noneMatch(group ->
                        group.groupId() == request.getId() && group.name().equals(request.getName()))) {
            call.end(okIfRestored(
                    GROUP_KIND,
                    request,
                    dependencies.state().consumerGroups().group(name).map(GroupView::groupId)));
        } else if (!ConsumerGroupHandler.rejectIfConsumersConnected(dependencies, name, call)) {
            if (request.getDryRun()) {
                call.end(AdminResponses.OK);
                return;
            }
            dependencies
                    .consumeService()
                    .admin()
                    .undeleteGroup(
                            request.getId(),
                            name,
                            undoAction(request),
                            outcome -> call.end(
                                    outcome instanceof Outcome.Done<?> done
                                            ? toAdminStatus((Result) done.result(), GROUP_KIND, request)
                                            : AdminResponses.statusOfGroupChange(outcome, "argosy group list")));
        }
    }

    void purgeTopic(PurgeTopicRequest request, AdminCall<DeleteTopicResponse> call) {
        Optional<TopicView> topic = deletedTopic(request.getId(), request.getName());
        if (topic.isEmpty()) {
            call.end(notFound(TOPIC_KIND, request.getName()));
            return;
        }
        var maps = new PartitionMapHandler(dependencies, clock);
        if (maps.owns(topic.get())) {
            maps.delete(topic.get(), 0, false, call);
            return;
        }
        call.propose(
                RestoreOrPurgeDeleted.purgeTopic(
                        clock.millis(), request.getId(), topic.get().restorableUntilMillis()),
                Result.class,
                result -> DeleteTopicResponse.newBuilder()
                        .setStatus(result == Result.DONE ? AdminResponses.OK : notFound(TOPIC_KIND, request.getName()))
                        .build());
    }

    private static UndoWindow.Action undoAction(UndeleteRequest request) {
        return request.getReplace() ? UndoWindow.Action.REPLACE : UndoWindow.Action.BACK;
    }

    /**
     * Returns OK if the topic or consumer group is already restored, and a not-found error otherwise. The first case
     * occurs when a client retries after a lost response.
     *
     * @param idOfName the ID of the resource that now has the target name
     */
    private static AdminStatus okIfRestored(String kind, UndeleteRequest request, Optional<Integer> idOfName) {
        return idOfName.equals(Optional.of(request.getId())) ? AdminResponses.OK : notFound(kind, request.getName());
    }

    private static AdminStatus toAdminStatus(Result result, String kind, UndeleteRequest request) {
        return switch (result) {
            case DONE -> AdminResponses.OK;
            case MISSING -> notFound(kind, request.getName());
            case NAME_TAKEN ->
                AdminResponses.status(
                        AdminCode.ADMIN_CODE_ALREADY_EXISTS,
                        "the name is taken by another " + kind + " " + nameAfterUndelete(request)
                                + ". Use --replace to delete the one that has the name now (restorable for 24 hours), or use"
                                + " --as NAME to restore under another name");
        };
    }

    private static AdminStatus notFound(String kind, String name) {
        return AdminResponses.notFound("there is no such deleted " + kind + " " + name + "; run 'argosy " + kind
                + " list --deleted' to see what can be restored");
    }
}
