package io.argosy.broker.protocol.admin;

import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.protocol.admin.AdminPermissionInterceptor.RequiredAccess;
import io.argosy.broker.protocol.admin.AuditEventFormatter.AuditRule;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ChangeMembershipRequest;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DropFilterRequest;
import io.argosy.proto.v1.ExplainMessageRequest;
import io.argosy.proto.v1.ForgetTopicRequest;
import io.argosy.proto.v1.ListClientsRequest;
import io.argosy.proto.v1.PurgeTopicRequest;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.ReportStopResponse;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The table of admin RPCs. Each row defines an RPC's required permissions, audit rule and handler. Building the service
 * fails if an RPC has no row.
 */
final class AdminRpcTable {

    /** The access requirement and audit rule of one RPC. */
    record RpcPolicy<Q>(RequiredAccess<Q> access, AuditRule<Q> audit) {}

    private final Map<String, RpcPolicy<?>> rows = new HashMap<>();
    private final ServerServiceDefinition.Builder service =
            ServerServiceDefinition.builder(AdminGrpc.getServiceDescriptor());
    private final AdminDependencies dependencies;
    private final PeerAdminClient peerClient;

    AdminRpcTable(
            AdminDependencies dependencies,
            PeerAdminClient peerClient,
            FeatureLevelHandler features,
            AuditRecorder changes,
            InstantSource clock) {
        this.dependencies = dependencies;
        this.peerClient = peerClient;

        TopicHandler topics = new TopicHandler(dependencies, clock);
        TopicReserveAdmission reserves = new TopicReserveAdmission(dependencies);
        row(
                AdminGrpc.getCreateTopicMethod(),
                RequiredAccess.permissions(
                        request -> reserves.permissions(request.getName(), request.getReserveBytes())),
                AuditRule.ofTopic("create topic"),
                withinQuota(Resource.TOPIC, request -> List.of(request.getName()), topics::createTopic));
        row(
                AdminGrpc.getAlterTopicMethod(),
                RequiredAccess.permissions(
                        request -> reserves.permissions(request.getName(), request.getReserveBytes())),
                AuditRule.ofTopic("alter topic", AlterTopicRequest::getCheckReserveOnly),
                topics::alterTopic);
        row(
                AdminGrpc.getSpreadTopicMethod(),
                RequiredAccess.permissions(request -> Stream.concat(
                                reserves
                                        .permissions(
                                                request.getName(),
                                                request.getLike().getReserveBytes())
                                        .stream(),
                                request.getReadersList().stream()
                                        .map(reader -> group(Action.DESCRIBE, reader.getGroup())))
                        .toList()),
                AuditRule.ofTopic("spread topic"),
                withinQuota(
                        Resource.TOPIC,
                        request -> List.of(request.getName()),
                        withinQuota(
                                Resource.GROUP,
                                request -> request.getReadersList().stream()
                                        .map(reader -> reader.getGroup())
                                        .toList(),
                                topics::spreadTopic)));
        row(
                AdminGrpc.getDeleteTopicMethod(),
                topic(Action.MANAGE, DeleteTopicRequest::getName),
                AuditRule.ofTopic("delete topic"),
                topics::deleteTopic);
        addUnaudited(
                AdminGrpc.getDescribeTopicMethod(),
                topic(Action.DESCRIBE, DescribeTopicRequest::getName),
                topics::describeTopic);
        addUnaudited(AdminGrpc.getListTopicsMethod(), RequiredAccess.none(), topics::listTopics);
        addUnaudited(
                AdminGrpc.getCheckChangesMethod(),
                RequiredAccess.permissions(ChangeSimulation::permissions),
                atLeader((request, call) -> ChangeSimulation.check(dependencies, clock, request, call)));

        UndeleteHandler deleted = new UndeleteHandler(dependencies, clock);
        // The leader serves this list, because a follower may not have applied the latest deletion yet.
        addUnaudited(AdminGrpc.getListDeletedMethod(), RequiredAccess.none(), atLeader(deleted::list));
        row(
                AdminGrpc.getUndeleteTopicMethod(),
                undeleteAccess(Resource.TOPIC, Action.PUBLISH),
                AuditRule.ofTopic("undelete topic", UndeleteRequest::getDryRun),
                atLeader(
                        Feature.UNDELETE,
                        withinQuota(Resource.TOPIC, AdminRpcTable::restoredName, deleted::undeleteTopic)));
        row(
                AdminGrpc.getUndeleteGroupMethod(),
                // Restoring a deleted consumer group requires the subscribe permission. The restore exposes the error
                // texts that the group's consumers reported for failed messages.
                undeleteAccess(Resource.GROUP, Action.SUBSCRIBE),
                AuditRule.ofGroup("undelete group", UndeleteRequest::getDryRun),
                atLeader(
                        Feature.UNDELETE,
                        withinQuota(Resource.GROUP, AdminRpcTable::restoredName, deleted::undeleteGroup)));
        row(
                AdminGrpc.getPurgeTopicMethod(),
                topic(Action.MANAGE, PurgeTopicRequest::getName),
                AuditRule.ofTopic("end deleted topic"),
                atLeader(Feature.UNDELETE, deleted::purgeTopic));

        ConsumerGroupHandler groups = new ConsumerGroupHandler(dependencies, clock);
        row(
                AdminGrpc.getConfigureGroupMethod(),
                group(Action.MANAGE, ConfigureGroupRequest::getName),
                AuditRule.ofGroup("configure group"),
                withinQuota(
                        Resource.GROUP,
                        request -> request.getCreate() ? List.of(request.getName()) : List.of(),
                        new GroupSettingHandler(dependencies, clock)::configure));
        row(
                AdminGrpc.getDeleteGroupMethod(),
                group(Action.MANAGE, DeleteGroupRequest::getName),
                AuditRule.ofGroup("delete group"),
                atLeader(Feature.SETTINGS, groups::deleteGroup));
        row(
                AdminGrpc.getForgetTopicMethod(),
                group(Action.MANAGE, ForgetTopicRequest::getGroup),
                AuditRule.ofGroup("forget topic"),
                atLeader(Feature.DELETE_TOPIC_PROGRESS, groups::deleteOffsets));
        row(
                AdminGrpc.getDropFilterMethod(),
                group(Action.MANAGE, DropFilterRequest::getGroup),
                AuditRule.ofGroup("drop filter"),
                atLeader(Feature.RETAINED_FILTERS, groups::dropFilter));
        addUnaudited(
                AdminGrpc.getDescribeGroupMethod(),
                group(Action.DESCRIBE, DescribeGroupRequest::getName),
                groups::describeGroup);
        addUnaudited(AdminGrpc.getListGroupsMethod(), RequiredAccess.none(), groups::listGroups);
        row(
                AdminGrpc.getSeekGroupMethod(),
                // The response reveals the topic's start and end offsets, so it needs the permission to describe it.
                RequiredAccess.permissions(request -> List.of(
                        group(request.getDryRun() ? Action.DESCRIBE : Action.MANAGE, request.getGroup()),
                        topic(Action.DESCRIBE, request.getTopic()))),
                AuditRule.ofGroup("seek", SeekGroupRequest::getDryRun),
                atLeader(Feature.DELIVERY_ATTEMPTS, new OffsetResetHandler(dependencies)::seek));
        addUnaudited(
                AdminGrpc.getListClientsMethod(),
                optionalGroupAccess(ListClientsRequest::getGroup),
                atLeader(new ListClientsHandler(dependencies.leader().clients())::list));

        MessageSearchCommands messages =
                new MessageSearchCommands(dependencies.topics(), dependencies.messages(), changes.auditor());
        addUnaudited(
                AdminGrpc.getFindMessagesMethod(),
                // A match by key, tag or SQL reveals message content, so it needs the subscribe permission.
                RequiredAccess.permissions(
                        request -> !request.getMessageId().isEmpty() || MessageSearchCommands.isInAllTopics(request)
                                ? List.of()
                                : conditionalPermissions(
                                        topic(Action.DESCRIBE, request.getTopic()),
                                        topic(Action.SUBSCRIBE, request.getTopic()),
                                        request.getKey(),
                                        request.getTags(),
                                        request.getSql())),
                (request, call) -> messages.find(request, call.responses()));
        addUnaudited(
                AdminGrpc.getExplainMessageMethod(),
                optionalGroupAccess(ExplainMessageRequest::getGroup),
                (request, call) -> messages.explain(request, call.responses()));

        DeadLetterHandler deadLetters = new DeadLetterHandler(dependencies);
        addUnaudited(
                AdminGrpc.getListDeadLettersMethod(),
                RequiredAccess.permissions(request -> conditionalPermissions(
                        group(Action.DESCRIBE, request.getGroup()),
                        group(Action.SUBSCRIBE, request.getGroup()),
                        request.getTags(),
                        request.getSql())),
                deadLetters::list);
        RequiredAccess<RedriveRequest> toRedrive = RequiredAccess.permissions(request -> conditionalPermissions(
                group(Action.MANAGE, request.getGroup()),
                group(Action.SUBSCRIBE, request.getGroup()),
                request.getTags(),
                request.getSql()));
        row(
                AdminGrpc.getRedriveMethod(),
                toRedrive,
                AuditRule.ofGroup(AuditEventFormatter.REDRIVE_ACTION),
                deadLetters::redrive);
        row(
                AdminGrpc.getRedriveToGroupMethod(),
                toRedrive,
                AuditRule.ofGroup(AuditEventFormatter.REDRIVE_TO_GROUP),
                deadLetters::redriveToGroup);
        row(
                AdminGrpc.getBuryMessageMethod(),
                // Moving a message to the dead-letter queue also requires the permission to read its topic. The move
                // makes the whole message visible to all readers of that queue.
                RequiredAccess.permissions(request ->
                        List.of(group(Action.MANAGE, request.getGroup()), topic(Action.SUBSCRIBE, request.getTopic()))),
                AuditRule.ofGroup("make a dead letter"),
                deadLetters::moveToDlq);

        DelayedMessageHandler timers = new DelayedMessageHandler(dependencies, clock);
        addUnaudited(
                AdminGrpc.getListTimersMethod(),
                RequiredAccess.permissions(request -> request.getTopic().isEmpty()
                        ? List.of()
                        : conditionalPermissions(
                                topic(Action.DESCRIBE, request.getTopic()),
                                topic(Action.SUBSCRIBE, request.getTopic()),
                                request.getKey())),
                timers::list);
        addUnaudited(AdminGrpc.getCountTimersMethod(), describeCluster(), timers::count);
        row(
                AdminGrpc.getRecallTimerMethod(),
                RequiredAccess.permissions(request -> permissionsOfHandle(request.getRecallHandle())),
                AuditRule.of("recall message"),
                timers::recall);

        TransactionHandler transactions = new TransactionHandler(dependencies, clock);
        addUnaudited(AdminGrpc.getListTransactionsMethod(), RequiredAccess.none(), transactions::list);
        row(
                AdminGrpc.getFinishTransactionMethod(),
                RequiredAccess.permissions(request -> permissionsOfHandle(request.getTransactionId())),
                AuditRule.of("end transaction"),
                transactions::endTransaction);

        ReplicaAdminHandler replica = new ReplicaAdminHandler(dependencies, features, clock);
        addUnaudited(AdminGrpc.getDescribeReplicaMethod(), describeCluster(), replica::describeReplica);
        addUnaudited(AdminGrpc.getScrubMethod(), RequiredAccess.clusterSecret(), replica::scrub);
        addMaintenance(AdminGrpc.getBootstrapMethod(), "found broker group", replica::bootstrap);

        ProcessControlHandler controls = new ProcessControlHandler(dependencies.controls());
        addMaintenance(AdminGrpc.getDrainMethod(), "drain replica", controls::drain);
        addMaintenance(AdminGrpc.getSetLogLevelMethod(), "set log level", controls::setLogLevel);
        addMaintenance(AdminGrpc.getReloadMethod(), "reload configuration", controls::reload);
        // Requires a superuser, because logs and metrics name the topics, consumer groups and users of all tenants.
        addUnaudited(AdminGrpc.getDiagnosticsMethod(), RequiredAccess.superuser(), controls::diagnostics);

        RaftMembershipHandler replicas = new RaftMembershipHandler(dependencies, features);
        row(
                AdminGrpc.getChangeMembershipMethod(),
                RequiredAccess.clusterSecret(),
                AuditRule.bestEffort("change replicas", ChangeMembershipRequest::hasJudgeRemovalId),
                replicas::changeMembership);
        addMaintenance(AdminGrpc.getTransferLeadershipMethod(), "transfer leadership", replicas::transferLeadership);
        addMaintenance(AdminGrpc.getHoldFeaturesMethod(), "hold feature level", features::capLevel);
        row(
                AdminGrpc.getRaiseFeaturesMethod(),
                RequiredAccess.clusterSecret(),
                AuditRule.of("raise feature level"),
                features::raiseLevel);

        BrokerGroupDrainHandler stages = new BrokerGroupDrainHandler(dependencies, clock);
        row(
                AdminGrpc.getChangeStageMethod(),
                RequiredAccess.superuser(),
                AuditRule.of("change stage of broker group"),
                atLeader(Feature.BROKER_GROUP_DRAIN, stages::changeStage));
        // Requires a superuser, because the response names all topics and consumer groups.
        addUnaudited(
                AdminGrpc.getDescribeLeftMethod(), RequiredAccess.superuser(), atLeader(stages::describeRemaining));

        BackupHandler backup = new BackupHandler(dependencies, peerClient);
        row(
                AdminGrpc.getChangeBackupMethod(),
                RequiredAccess.superuser(),
                AuditRule.of("change backup"),
                atLeader(Feature.BACKUP, backup::changeBackup));
        addUnaudited(AdminGrpc.getProbeBackupStoreMethod(), RequiredAccess.clusterSecret(), backup::probeStore);

        ClusterSettingsHandler settings = new ClusterSettingsHandler(dependencies, clock);
        UserSecretEncryptor secrets = new UserSecretEncryptor(dependencies.cluster());
        addUnaudited(AdminGrpc.getDescribeSettingsMethod(), RequiredAccess.superuser(), settings::describe);
        row(
                AdminGrpc.getReplaceSettingsMethod(),
                RequiredAccess.superuser(),
                AuditRule.of("change cluster settings"),
                settings::replace);
        row(
                AdminGrpc.getListMissingRightsMethod(),
                RequiredAccess.superuser(),
                AuditRule.bestEffort("forget missing rights", request -> !request.getForget()),
                settings::listMissingPermissions);
        // Not audited, because this RPC only encrypts a value and changes no state.
        addUnaudited(
                AdminGrpc.getSealSecretMethod(),
                RequiredAccess.superuser(),
                (request, call) -> call.respond(secrets.encrypt(request, AdminCaller.current())));
        // Needs no permission, because it describes only the caller.
        addUnaudited(AdminGrpc.getDescribeCallerMethod(), RequiredAccess.none(), settings::describeCaller);

        addUnaudited(AdminGrpc.getListChangesMethod(), RequiredAccess.superuser(), changes::list);
        // RPCs between servers.
        addUnaudited(
                AdminGrpc.getListChangedSettingsMethod(),
                RequiredAccess.clusterSecret(),
                new SettingsSyncHandler(dependencies)::list);
        addUnaudited(AdminGrpc.getNoteChangeMethod(), RequiredAccess.clusterSecret(), changes::recordForwarded);
        addUnaudited(AdminGrpc.getReportStopMethod(), RequiredAccess.clusterSecret(), (report, call) -> {
            dependencies.stops().receive(report);
            call.respond(ReportStopResponse.getDefaultInstance());
        });
    }

    private <Q, A> void row(
            MethodDescriptor<Q, A> method,
            RequiredAccess<Q> access,
            AuditRule<Q> audit,
            BiConsumer<Q, AdminCall<A>> responses) {
        rows.put(method.getFullMethodName(), new RpcPolicy<>(access, audit));
        service.addMethod(method, ServerCalls.asyncUnaryCall((request, caller) -> {
            AdminCall<A> call = new AdminCall<>(dependencies, peerClient, method, request, caller);
            call.runOnTarget(() -> responses.accept(request, call));
        }));
    }

    /** Adds an RPC that is not recorded in the audit log. */
    private <Q, A> void addUnaudited(
            MethodDescriptor<Q, A> method, RequiredAccess<Q> access, BiConsumer<Q, AdminCall<A>> responses) {
        row(method, access, AuditRule.none(), responses);
    }

    /** Adds an RPC that needs the cluster secret, and that runs even if the audit log cannot record it. */
    private <Q, A> void addMaintenance(
            MethodDescriptor<Q, A> method, String action, BiConsumer<Q, AdminCall<A>> responses) {
        row(method, RequiredAccess.clusterSecret(), AuditRule.bestEffort(action), responses);
    }

    ServerServiceDefinition service() {
        return service.build();
    }

    @SuppressWarnings("unchecked") // The cast is safe: each row is stored under its own RPC.
    <Q> RpcPolicy<Q> row(MethodDescriptor<Q, ?> method) {
        return (RpcPolicy<Q>)
                Optional.ofNullable(rows.get(method.getFullMethodName())).orElseThrow();
    }

    /**
     * Wraps a handler so that it runs only if the request stays within the user's quota.
     *
     * @param created returns the names of the topics or consumer groups that a request may create
     */
    private static <Q, A> BiConsumer<Q, AdminCall<A>> withinQuota(
            Resource resource, Function<Q, List<String>> created, BiConsumer<Q, AdminCall<A>> responses) {
        return (request, call) -> {
            if (created.apply(request).stream().noneMatch(name -> call.rejectIfOverQuota(resource, name))) {
                responses.accept(request, call);
            }
        };
    }

    private static List<String> restoredName(UndeleteRequest request) {
        return List.of(UndeleteHandler.newName(request));
    }

    /** Wraps a handler so that it runs on the leader. */
    private static <Q, A> BiConsumer<Q, AdminCall<A>> atLeader(BiConsumer<Q, AdminCall<A>> responses) {
        return (request, call) -> call.runOnLeader(() -> responses.accept(request, call));
    }

    /** Wraps a handler so that it runs on the leader, and rejects requests until the feature is enabled. */
    private static <Q, A> BiConsumer<Q, AdminCall<A>> atLeader(Feature since, BiConsumer<Q, AdminCall<A>> responses) {
        return (request, call) -> {
            if (!call.rejectIfDisabled(since)) {
                call.runOnLeader(() -> responses.accept(request, call));
            }
        };
    }

    private static <Q> RequiredAccess<Q> topic(Action action, Function<Q, String> name) {
        return RequiredAccess.permissions(request -> List.of(topic(action, name.apply(request))));
    }

    private static <Q> RequiredAccess<Q> group(Action action, Function<Q, String> name) {
        return RequiredAccess.permissions(request -> List.of(group(action, name.apply(request))));
    }

    private static <Q> RequiredAccess<Q> optionalGroupAccess(Function<Q, String> name) {
        return RequiredAccess.permissions(request ->
                name.apply(request).isEmpty() ? List.of() : List.of(group(Action.DESCRIBE, name.apply(request))));
    }

    /**
     * Returns the permissions needed to restore a deleted topic or consumer group. Permissions apply to names.
     * Restoring under another name therefore needs read access to the old name and write access to the new one.
     *
     * @param toWrite the action that writes to this kind of resource
     */
    private static RequiredAccess<UndeleteRequest> undeleteAccess(Resource resource, Action toWrite) {
        return RequiredAccess.permissions(request -> {
            String from = request.getName();
            String to = UndeleteHandler.newName(request);
            AccessPermission manage = new AccessPermission(Action.MANAGE, resource, from, false);
            return to.equals(from)
                    ? List.of(manage)
                    : List.of(
                            manage,
                            new AccessPermission(Action.MANAGE, resource, to, false),
                            new AccessPermission(Action.SUBSCRIBE, resource, from, false),
                            new AccessPermission(toWrite, resource, to, false));
        });
    }

    private static <Q> RequiredAccess<Q> describeCluster() {
        return RequiredAccess.permissions(request -> List.of(AccessPermission.DESCRIBE_CLUSTER));
    }

    private static AccessPermission topic(Action action, String name) {
        return new AccessPermission(action, Resource.TOPIC, name, false);
    }

    private static AccessPermission group(Action action, String name) {
        return new AccessPermission(action, Resource.GROUP, name, false);
    }

    private static List<AccessPermission> conditionalPermissions(
            AccessPermission always, AccessPermission ifAsked, String... conditions) {
        return Stream.of(conditions).allMatch(String::isEmpty) ? List.of(always) : List.of(always, ifAsked);
    }

    /**
     * Returns the permissions needed to act on a delayed message or a transaction. The handle is the delayed message's
     * recall handle, or the transaction ID. A handle that is invalid or belongs to another broker group needs no
     * permission, because the request is rejected anyway.
     *
     * <p>If this replica does not know the handle's topic, the permission to manage the cluster is required. Requiring
     * nothing would be unsafe: the leader may know the topic, and does not check the permissions of a forwarded request
     * again.
     */
    private List<AccessPermission> permissionsOfHandle(String handle) {
        return RecallHandle.decode(handle)
                .filter(known -> known.brokerGroup().equals(dependencies.groupName()))
                .map(known -> dependencies
                        .topics()
                        .topicOrDeleted(known.topicId())
                        .map(TopicView::name)
                        .map(AdminRpcTable::managePermissions)
                        .orElse(List.of(AccessPermission.MANAGE_CLUSTER)))
                .orElse(List.of());
    }

    /**
     * Returns the permissions needed to manage the topic. If the caller may not see the topic, the permission to manage
     * the cluster is listed first. The caller then gets the same error as for an unknown topic, which hides that the
     * topic exists.
     */
    private static List<AccessPermission> managePermissions(String topic) {
        AccessPermission permission = topic(Action.MANAGE, topic);
        return AdminCaller.current().canSeeTopic(topic)
                ? List.of(permission)
                : List.of(AccessPermission.MANAGE_CLUSTER, permission);
    }
}
