package io.argosy.broker.protocol.admin;

import com.google.protobuf.Message;
import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.protocol.admin.AdminPermissionInterceptor.RequiredAccess;
import io.argosy.broker.protocol.admin.AuditEventFormatter.AuditRule;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ChangeMembershipRequest;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DeleteOffsetsRequest;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DropFilterRequest;
import io.argosy.proto.v1.ExplainMessageRequest;
import io.argosy.proto.v1.ForgetTopicRequest;
import io.argosy.proto.v1.ListClientsRequest;
import io.argosy.proto.v1.PlanTruncationRequest;
import io.argosy.proto.v1.PurgeTopicRequest;
import io.argosy.proto.v1.RedriveRequest;
import io.argosy.proto.v1.ReportStopResponse;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.TruncateTopicRequest;
import io.argosy.proto.v1.UndeleteRequest;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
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

    private final Map<String, RpcPolicy<?>> policiesByMethod = new HashMap<>();
    private final ServerServiceDefinition.Builder service =
            ServerServiceDefinition.builder(AdminGrpc.getServiceDescriptor());
    private final AdminDependencies dependencies;
    private final PeerAdminClient peerClient;
    private final Executor executor;

    AdminRpcTable(
            AdminDependencies dependencies,
            PeerAdminClient peerClient,
            Executor executor,
            FeatureLevelHandler features,
            AuditRecorder changes,
            TopicBatchRpc topicBatches,
            InstantSource clock) {
        this.dependencies = dependencies;
        this.peerClient = peerClient;
        this.executor = executor;

        TopicHandler topics = new TopicHandler(dependencies, clock);
        TopicChangeHandler topicChanges = new TopicChangeHandler(dependencies, clock);
        TopicReserveAdmission reserves = new TopicReserveAdmission(dependencies);
        addRpc(
                AdminGrpc.getCreateTopicMethod(),
                RequiredAccess.permissions(
                        request -> reserves.requiredPermissions(request.getName(), request.getReserveBytes())),
                AuditRule.ofTopic("create topic"),
                leaderOnlyHandler(topicChanges::create));
        addUnauditedRpc(
                AdminGrpc.getChangePartMethod(), RequiredAccess.clusterSecret(), new PartRpc(dependencies)::serve);
        addRpc(
                AdminGrpc.getAlterTopicMethod(),
                RequiredAccess.permissions(request -> reserves.requiredPermissions(request)),
                AuditRule.ofTopic("alter topic", request -> request.getCheckReserveOnly() && !request.getAudited()),
                leaderOnlyHandler(topicChanges::alter));
        addRpc(
                AdminGrpc.getSpreadTopicMethod(),
                RequiredAccess.permissions(request -> Stream.concat(
                                reserves
                                        .requiredPermissions(
                                                request.getName(),
                                                request.getLike().getReserveBytes())
                                        .stream(),
                                request.getReadersList().stream()
                                        .map(reader -> groupAccess(Action.DESCRIBE, reader.getGroup())))
                        .toList()),
                AuditRule.ofTopic("spread topic"),
                withQuotaCheck(
                        Resource.TOPIC,
                        request -> List.of(request.getName()),
                        withQuotaCheck(
                                Resource.GROUP,
                                request -> request.getReadersList().stream()
                                        .map(reader -> reader.getGroup())
                                        .toList(),
                                leaderOnlyHandler(topicChanges::spread))));
        addRpc(
                AdminGrpc.getDeleteTopicMethod(),
                topicAccess(Action.MANAGE, DeleteTopicRequest::getName),
                AuditRule.ofTopic("delete topic"),
                leaderOnlyHandler(topicChanges::delete));
        addUnauditedRpc(
                AdminGrpc.getDescribeTopicMethod(),
                topicAccess(Action.DESCRIBE, DescribeTopicRequest::getName),
                topics::describeTopic);
        addUnauditedRpc(AdminGrpc.getListTopicsMethod(), RequiredAccess.none(), topics::listTopics);
        addUnauditedRpc(
                AdminGrpc.getCheckChangesMethod(),
                RequiredAccess.permissions(ChangeSimulation::requiredPermissions),
                leaderOnlyHandler((request, call) -> ChangeSimulation.check(dependencies, clock, request, call)));

        TruncationHandler truncations = new TruncationHandler(dependencies, clock);
        addUnauditedRpc(
                AdminGrpc.getPlanTruncationMethod(),
                topicAccess(Action.MANAGE, PlanTruncationRequest::getName),
                leaderOnlyHandler(Feature.HISTORY_FILES, truncations::plan));
        addRpc(
                AdminGrpc.getTruncateTopicMethod(),
                topicAccess(Action.MANAGE, TruncateTopicRequest::getName),
                AuditRule.ofTopic(AuditEventFormatter.TRUNCATE_ACTION),
                leaderOnlyHandler(Feature.HISTORY_FILES, truncations::truncate));

        addImportRpcs(clock);
        var notices = new OffsetChangeNotices(dependencies);
        UndeleteHandler deleted = new UndeleteHandler(dependencies, clock);
        // The leader serves this list, because a follower may not have applied the latest deletion yet.
        addUnauditedRpc(
                AdminGrpc.getListDeletedMethod(), RequiredAccess.none(), leaderOnlyHandler(deleted::listDeleted));
        addRpc(
                AdminGrpc.getUndeleteTopicMethod(),
                undeleteAccess(Resource.TOPIC, Action.PUBLISH),
                AuditRule.ofTopic("undelete topic", UndeleteRequest::getDryRun),
                leaderOnlyHandler(
                        Feature.UNDELETE,
                        withQuotaCheck(
                                Resource.TOPIC,
                                AdminRpcTable::undeleteTargetName,
                                (request, call) -> topicChanges.admitRestore(
                                        request, call, () -> deleted.undeleteTopic(request, call)))));
        addRpc(
                AdminGrpc.getUndeleteGroupMethod(),
                // Restoring a deleted consumer group requires the subscribe permission. The restore exposes the error
                // texts that the group's consumers reported for failed messages.
                undeleteAccess(Resource.GROUP, Action.SUBSCRIBE),
                AuditRule.ofGroup("undelete group", UndeleteRequest::getDryRun),
                leaderOnlyHandler(
                        Feature.UNDELETE,
                        withQuotaCheck(
                                Resource.GROUP,
                                AdminRpcTable::undeleteTargetName,
                                notices.before(OffsetChangeNotices.Change::of, deleted::undeleteGroup))));
        addRpc(
                AdminGrpc.getPurgeTopicMethod(),
                topicAccess(Action.MANAGE, PurgeTopicRequest::getName),
                AuditRule.ofTopic("end deleted topic"),
                leaderOnlyHandler(Feature.UNDELETE, deleted::purgeTopic));

        ConsumerGroupHandler groups = new ConsumerGroupHandler(dependencies, clock);
        addRpc(
                AdminGrpc.getConfigureGroupMethod(),
                groupAccess(Action.MANAGE, ConfigureGroupRequest::getName),
                AuditRule.ofGroup("configure group"),
                withQuotaCheck(
                        Resource.GROUP,
                        request -> request.getCreate() ? List.of(request.getName()) : List.of(),
                        new GroupSettingHandler(dependencies, clock)::configure));
        addRpc(
                AdminGrpc.getDeleteGroupMethod(),
                groupAccess(Action.MANAGE, DeleteGroupRequest::getName),
                AuditRule.ofGroup("delete group"),
                leaderOnlyHandler(
                        Feature.SETTINGS, notices.before(OffsetChangeNotices.Change::of, groups::deleteGroup)));
        addRpc(
                AdminGrpc.getForgetTopicMethod(),
                groupAccess(Action.MANAGE, ForgetTopicRequest::getGroup),
                AuditRule.ofGroup("forget topic"),
                leaderOnlyHandler(
                        Feature.DELETE_TOPIC_PROGRESS,
                        notices.before(OffsetChangeNotices.Change::of, groups::deleteOffsets)));
        addRpc(
                AdminGrpc.getDeleteOffsetsMethod(),
                groupAccess(Action.MANAGE, DeleteOffsetsRequest::getGroup),
                AuditRule.ofGroup("delete offsets"),
                leaderOnlyHandler(
                        Feature.KAFKA_PROTOCOL,
                        notices.before(OffsetChangeNotices.Change::of, groups::deleteQueueOffsets)));
        addRpc(
                AdminGrpc.getDropFilterMethod(),
                groupAccess(Action.MANAGE, DropFilterRequest::getGroup),
                AuditRule.ofGroup("drop filter"),
                leaderOnlyHandler(Feature.RETAINED_FILTERS, groups::dropFilter));
        addUnauditedRpc(
                AdminGrpc.getDescribeGroupMethod(),
                groupAccess(Action.DESCRIBE, DescribeGroupRequest::getName),
                groups::describeGroup);
        addUnauditedRpc(AdminGrpc.getListGroupsMethod(), RequiredAccess.none(), groups::listGroups);
        addRpc(
                AdminGrpc.getSeekGroupMethod(),
                // The response reveals the topic's start and end offsets, so it needs the permission to describe it.
                RequiredAccess.permissions(request -> List.of(
                        groupAccess(request.getDryRun() ? Action.DESCRIBE : Action.MANAGE, request.getGroup()),
                        topicAccess(Action.DESCRIBE, request.getTopic()))),
                AuditRule.ofGroup("seek", SeekGroupRequest::getDryRun),
                leaderOnlyHandler(
                        Feature.DELIVERY_ATTEMPTS,
                        notices.before(
                                OffsetChangeNotices.Change::of, new OffsetResetHandler(dependencies, clock)::seek)));
        addUnauditedRpc(
                AdminGrpc.getListClientsMethod(),
                optionalGroupAccess(ListClientsRequest::getGroup),
                leaderOnlyHandler(new ListClientsHandler(dependencies.leader().clients())::list));

        MessageSearchCommands messages =
                new MessageSearchCommands(dependencies.state(), clock, dependencies.messages(), changes.auditor());
        addUnauditedRpc(
                AdminGrpc.getFindMessagesMethod(),
                // A match by key, tag or SQL reveals message content, so it needs the subscribe permission.
                RequiredAccess.permissions(
                        request -> !request.getMessageId().isEmpty() || MessageSearchCommands.searchesAllTopics(request)
                                ? List.of()
                                : conditionalPermissions(
                                        topicAccess(Action.DESCRIBE, request.getTopic()),
                                        topicAccess(Action.SUBSCRIBE, request.getTopic()),
                                        request.getKey(),
                                        request.getTags(),
                                        request.getSql())),
                (request, call) -> messages.find(request, call.responses()));
        addUnauditedRpc(
                AdminGrpc.getExplainMessageMethod(),
                optionalGroupAccess(ExplainMessageRequest::getGroup),
                (request, call) -> messages.describeMessageHistory(request, call.responses()));

        DeadLetterHandler deadLetters = new DeadLetterHandler(dependencies);
        addUnauditedRpc(
                AdminGrpc.getListDeadLettersMethod(),
                RequiredAccess.permissions(request -> conditionalPermissions(
                        groupAccess(Action.DESCRIBE, request.getGroup()),
                        groupAccess(Action.SUBSCRIBE, request.getGroup()),
                        request.getTags(),
                        request.getSql())),
                deadLetters::list);
        RequiredAccess<RedriveRequest> toRedrive = RequiredAccess.permissions(request -> conditionalPermissions(
                groupAccess(Action.MANAGE, request.getGroup()),
                groupAccess(Action.SUBSCRIBE, request.getGroup()),
                request.getTags(),
                request.getSql()));
        addRpc(
                AdminGrpc.getRedriveMethod(),
                toRedrive,
                AuditRule.ofGroup(AuditEventFormatter.REDRIVE_ACTION),
                deadLetters::redrive);
        addRpc(
                AdminGrpc.getRedriveToGroupMethod(),
                toRedrive,
                AuditRule.ofGroup(AuditEventFormatter.REDRIVE_TO_GROUP),
                deadLetters::redriveToGroup);
        addRpc(
                AdminGrpc.getBuryMessageMethod(),
                // Moving a message to the dead-letter queue also requires the permission to read its topic. The move
                // makes the whole message visible to all readers of that queue.
                RequiredAccess.permissions(request -> List.of(
                        groupAccess(Action.MANAGE, request.getGroup()),
                        topicAccess(Action.SUBSCRIBE, request.getTopic()))),
                AuditRule.ofGroup("make a dead letter"),
                deadLetters::moveToDlq);

        DelayedMessageHandler timers = new DelayedMessageHandler(dependencies, clock);
        addUnauditedRpc(
                AdminGrpc.getListTimersMethod(),
                RequiredAccess.permissions(request -> request.getTopic().isEmpty()
                        ? List.of()
                        : conditionalPermissions(
                                topicAccess(Action.DESCRIBE, request.getTopic()),
                                topicAccess(Action.SUBSCRIBE, request.getTopic()),
                                request.getKey())),
                timers::list);
        addUnauditedRpc(AdminGrpc.getCountTimersMethod(), describeClusterAccess(), timers::count);
        addRpc(
                AdminGrpc.getRecallTimerMethod(),
                RequiredAccess.permissions(request -> permissionsForPendingMessageHandle(request.getRecallHandle())),
                AuditRule.of("recall message"),
                timers::recall);
        addUnauditedRpc(AdminGrpc.getRecallCopiesMethod(), RequiredAccess.clusterSecret(), timers::recallCopies);

        TransactionHandler transactions = new TransactionHandler(dependencies, clock);
        addUnauditedRpc(AdminGrpc.getListTransactionsMethod(), RequiredAccess.none(), transactions::listTransactions);
        addRpc(
                AdminGrpc.getFinishTransactionMethod(),
                RequiredAccess.permissions(
                        request -> request.getTransactionalId().isEmpty()
                                ? permissionsForPendingMessageHandle(request.getTransactionId())
                                : List.of(AccessPermission.forAction(
                                        Action.MANAGE, Resource.TRANSACTION, request.getTransactionalId()))),
                new AuditRule<>("end transaction", Map.of("transactional_id", "transaction:"), false, request -> false),
                transactions::endTransaction);

        ReplicaAdminHandler replica = new ReplicaAdminHandler(dependencies, features, clock);
        addUnauditedRpc(AdminGrpc.getDescribeReplicaMethod(), describeClusterAccess(), replica::describeReplica);
        addUnauditedRpc(AdminGrpc.getScrubMethod(), RequiredAccess.clusterSecret(), replica::scrub);
        addMaintenanceRpc(AdminGrpc.getBootstrapMethod(), "found broker group", replica::bootstrap);

        ProcessControlHandler controls = new ProcessControlHandler(dependencies.controls());
        addMaintenanceRpc(AdminGrpc.getDrainMethod(), "drain replica", controls::drain);
        addMaintenanceRpc(AdminGrpc.getSetLogLevelMethod(), "set log level", controls::setLogLevel);
        addMaintenanceRpc(AdminGrpc.getReloadMethod(), "reload configuration", controls::reloadConfig);
        // Requires a superuser, because logs and metrics name the topics, consumer groups and users of all tenants.
        addUnauditedRpc(AdminGrpc.getDiagnosticsMethod(), RequiredAccess.superuser(), controls::collectDiagnostics);

        RaftMembershipHandler replicas = new RaftMembershipHandler(dependencies, features);
        addRpc(
                AdminGrpc.getChangeMembershipMethod(),
                RequiredAccess.clusterSecret(),
                AuditRule.bestEffort("change replicas", ChangeMembershipRequest::hasJudgeRemovalId),
                replicas::changeMembership);
        addMaintenanceRpc(AdminGrpc.getTransferLeadershipMethod(), "transfer leadership", replicas::transferLeadership);
        addMaintenanceRpc(AdminGrpc.getHoldFeaturesMethod(), "hold feature level", features::capLevel);
        addRpc(
                AdminGrpc.getRaiseFeaturesMethod(),
                RequiredAccess.clusterSecret(),
                AuditRule.of("raise feature level"),
                features::raiseLevel);

        BrokerGroupDrainHandler stages = new BrokerGroupDrainHandler(dependencies, clock);
        addRpc(
                AdminGrpc.getChangeStageMethod(),
                RequiredAccess.superuser(),
                AuditRule.of("change stage of broker group"),
                leaderOnlyHandler(Feature.BROKER_GROUP_DRAIN, stages::changeLifecycleStage));
        // Requires a superuser, because the response names all topics and consumer groups.
        addUnauditedRpc(
                AdminGrpc.getDescribeLeftMethod(),
                RequiredAccess.superuser(),
                leaderOnlyHandler(stages::describeRemainingData));

        BackupHandler backup = new BackupHandler(dependencies, peerClient);
        addRpc(
                AdminGrpc.getChangeBackupMethod(),
                RequiredAccess.superuser(),
                AuditRule.of("change backup"),
                leaderOnlyHandler(Feature.BACKUP, backup::changeBackup));
        addUnauditedRpc(AdminGrpc.getProbeBackupStoreMethod(), RequiredAccess.clusterSecret(), backup::probeStore);

        ClusterSettingsHandler settings = new ClusterSettingsHandler(dependencies, clock);
        UserSecretEncryptor secrets = new UserSecretEncryptor(dependencies.cluster());
        addUnauditedRpc(AdminGrpc.getDescribeSettingsMethod(), RequiredAccess.superuser(), settings::describe);
        addRpc(
                AdminGrpc.getReplaceSettingsMethod(),
                RequiredAccess.superuser(),
                AuditRule.of("change cluster settings"),
                settings::replace);
        addRpc(
                AdminGrpc.getListMissingRightsMethod(),
                RequiredAccess.superuser(),
                AuditRule.bestEffort("forget missing rights", request -> !request.getForget()),
                settings::listMissingPermissions);
        // Not audited, because this RPC only encrypts a value and changes no state.
        addUnauditedRpc(
                AdminGrpc.getSealSecretMethod(),
                RequiredAccess.superuser(),
                (request, call) -> call.respond(secrets.encrypt(request, AdminCaller.current())));
        addUnauditedRpc(
                AdminGrpc.getCheckTokenMethod(),
                RequiredAccess.superuser(),
                new TokenCheckHandler(dependencies.authorizer().tokens())::check);
        // Needs no permission, because it describes only the caller.
        addUnauditedRpc(AdminGrpc.getDescribeCallerMethod(), RequiredAccess.none(), settings::describeCaller);

        addUnauditedRpc(AdminGrpc.getListChangesMethod(), RequiredAccess.superuser(), changes::list);
        // RPCs between servers.
        addUnauditedRpc(
                AdminGrpc.getListChangedSettingsMethod(),
                RequiredAccess.clusterSecret(),
                new SettingsSyncHandler(dependencies)::listSettings);
        var topicUses = new TopicUsesHandler(dependencies);
        addUnauditedRpc(AdminGrpc.getListTopicUsesMethod(), RequiredAccess.clusterSecret(), topicUses::listUses);
        addUnauditedRpc(
                AdminGrpc.getDescribeTopicStartMethod(),
                RequiredAccess.clusterSecret(),
                (request, call) -> call.respond(TopicStartRpc.respond(dependencies, request)));
        addUnauditedRpc(AdminGrpc.getNoteChangeMethod(), RequiredAccess.clusterSecret(), changes::recordForwarded);

        var metadata = new RemoteMetadataLeader.Handler(dependencies.leader().metadata());
        addUnauditedRpc(AdminGrpc.getConfirmLeaderMethod(), RequiredAccess.clusterSecret(), metadata::confirm);
        addUnauditedRpc(AdminGrpc.getAutoCreateTopicsMethod(), RequiredAccess.clusterSecret(), metadata::autoCreate);
        var others = new BrokerGroupRpcHandler(dependencies.leader());
        addUnauditedRpc(AdminGrpc.getSurveyBrokerGroupMethod(), RequiredAccess.clusterSecret(), others::survey);
        addUnauditedRpc(AdminGrpc.getCreateTopicBatchMethod(), RequiredAccess.clusterSecret(), topicBatches::serve);
        var preparations = new TopicPreparationRpc(others);
        addUnauditedRpc(AdminGrpc.getPrepareTopicsMethod(), RequiredAccess.clusterSecret(), preparations::serve);
        addUnauditedRpc(AdminGrpc.getForwardOffsetsMethod(), RequiredAccess.clusterSecret(), others::execute);
        addUnauditedRpc(
                AdminGrpc.getExecuteBranchStepMethod(), RequiredAccess.clusterSecret(), others::executeBranchStep);
        addRpc(
                AdminGrpc.getForgetBrokerGroupMethod(),
                RequiredAccess.superuser(),
                AuditRule.of("forget broker group"),
                leaderOnlyHandler(Feature.KAFKA_BROKER_GROUPS, others::forget));
        addUnauditedRpc(AdminGrpc.getReportStopMethod(), RequiredAccess.clusterSecret(), (report, call) -> {
            dependencies.stopReasonExchange().receive(report);
            call.respond(ReportStopResponse.getDefaultInstance());
        });
    }

    /** The audit log records when an import begins and ends, but not its many steps in between. */
    private void addImportRpcs(InstantSource clock) {
        var imports = new ImportHandler(dependencies, clock);
        var messages = new ImportedMessageHandler(dependencies);
        addRpc(
                AdminGrpc.getChangeImportMethod(),
                RequiredAccess.superuser(),
                AuditRule.ofTopic("import topic", request -> !request.hasBeginWithQueues() && !request.hasOpen()),
                leaderOnlyHandler(Feature.IMPORT, imports::change));
        addUnauditedRpc(
                AdminGrpc.getDescribeImportsMethod(),
                RequiredAccess.superuser(),
                leaderOnlyHandler(Feature.IMPORT, imports::describe));
        addUnauditedRpc(
                AdminGrpc.getImportMessagesMethod(),
                RequiredAccess.superuser(),
                leaderOnlyHandler(Feature.IMPORT, messages::store));
        addUnauditedRpc(
                AdminGrpc.getReadImportedMethod(),
                RequiredAccess.superuser(),
                leaderOnlyHandler(Feature.IMPORT, messages::read));
    }

    private <Q, A> void addRpc(
            MethodDescriptor<Q, A> method,
            RequiredAccess<Q> access,
            AuditRule<Q> audit,
            BiConsumer<Q, AdminCall<A>> responses) {
        policiesByMethod.put(method.getFullMethodName(), new RpcPolicy<>(access, audit));
        service.addMethod(method, ServerCalls.asyncUnaryCall((request, caller) -> {
            Optional<String> tooLarge = AdminListener.sizeProblem((Message) request);
            if (tooLarge.isPresent()) {
                caller.onError(Status.RESOURCE_EXHAUSTED
                        .withDescription(tooLarge.get())
                        .asRuntimeException());
                return;
            }
            AdminCall<A> call = new AdminCall<>(dependencies, peerClient, executor, method, request, caller);
            var field = ((Message) request).getDescriptorForType().findFieldByName("target_broker_group");
            String target = field == null ? "" : (String) ((Message) request).getField(field);
            if (target.isEmpty() || target.equals(dependencies.groupName())) {
                call.runOnTargetReplica(() -> call.runWithDownloads(() -> responses.accept(request, call)));
            } else {
                call.after(call.sendTo(target, method, request), call::respond);
            }
        }));
    }

    private <Q, A> void addUnauditedRpc(
            MethodDescriptor<Q, A> method, RequiredAccess<Q> access, BiConsumer<Q, AdminCall<A>> responses) {
        addRpc(method, access, AuditRule.none(), responses);
    }

    /** Adds an RPC that needs the cluster secret, and that runs even if the audit log cannot record it. */
    private <Q, A> void addMaintenanceRpc(
            MethodDescriptor<Q, A> method, String action, BiConsumer<Q, AdminCall<A>> responses) {
        addRpc(method, RequiredAccess.clusterSecret(), AuditRule.bestEffort(action), responses);
    }

    ServerServiceDefinition service() {
        return service.build();
    }

    @SuppressWarnings("unchecked") // The cast is safe: each row is stored under its own RPC.
    <Q> RpcPolicy<Q> policyOf(MethodDescriptor<Q, ?> method) {
        return (RpcPolicy<Q>) Optional.ofNullable(policiesByMethod.get(method.getFullMethodName()))
                .orElseThrow();
    }

    /**
     * Wraps a handler so that it runs only if the request stays within the user's quota.
     *
     * @param created returns the names of the topics or consumer groups that a request may create
     */
    private static <Q, A> BiConsumer<Q, AdminCall<A>> withQuotaCheck(
            Resource resource, Function<Q, List<String>> created, BiConsumer<Q, AdminCall<A>> responses) {
        return (request, call) -> {
            if (created.apply(request).stream().noneMatch(name -> call.rejectIfOverQuota(resource, name))) {
                responses.accept(request, call);
            }
        };
    }

    private static List<String> undeleteTargetName(UndeleteRequest request) {
        return List.of(UndeleteHandler.nameAfterUndelete(request));
    }

    private static <Q, A> BiConsumer<Q, AdminCall<A>> leaderOnlyHandler(BiConsumer<Q, AdminCall<A>> responses) {
        return (request, call) -> call.runOnLeader(() -> responses.accept(request, call));
    }

    /** Wraps a handler so that it runs on the leader, and rejects requests until the feature is enabled. */
    private static <Q, A> BiConsumer<Q, AdminCall<A>> leaderOnlyHandler(
            Feature since, BiConsumer<Q, AdminCall<A>> responses) {
        return (request, call) -> {
            if (!call.rejectIfDisabled(since)) {
                call.runOnLeader(() -> responses.accept(request, call));
            }
        };
    }

    private static <Q> RequiredAccess<Q> topicAccess(Action action, Function<Q, String> name) {
        return RequiredAccess.permissions(request -> List.of(topicAccess(action, name.apply(request))));
    }

    private static <Q> RequiredAccess<Q> groupAccess(Action action, Function<Q, String> name) {
        return RequiredAccess.permissions(request -> List.of(groupAccess(action, name.apply(request))));
    }

    private static <Q> RequiredAccess<Q> optionalGroupAccess(Function<Q, String> name) {
        return RequiredAccess.permissions(request ->
                name.apply(request).isEmpty() ? List.of() : List.of(groupAccess(Action.DESCRIBE, name.apply(request))));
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
            String to = UndeleteHandler.nameAfterUndelete(request);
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

    private static <Q> RequiredAccess<Q> describeClusterAccess() {
        return RequiredAccess.permissions(request -> List.of(AccessPermission.DESCRIBE_CLUSTER));
    }

    private static AccessPermission topicAccess(Action action, String name) {
        return new AccessPermission(action, Resource.TOPIC, name, false);
    }

    private static AccessPermission groupAccess(Action action, String name) {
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
    private List<AccessPermission> permissionsForPendingMessageHandle(String handle) {
        return RecallHandle.decode(handle)
                .filter(known -> known.brokerGroup().equals(dependencies.groupName()))
                .map(known -> dependencies
                        .topics()
                        .topicIncludingDeleted(known.topicId())
                        .map(TopicView::name)
                        .map(AdminRpcTable::permissionsToManageTopic)
                        .orElse(List.of(AccessPermission.MANAGE_CLUSTER)))
                .orElse(List.of());
    }

    /**
     * Returns the permissions needed to manage the topic. If the caller may not see the topic, the permission to manage
     * the cluster is listed first. The caller then gets the same error as for an unknown topic, which hides that the
     * topic exists.
     */
    private static List<AccessPermission> permissionsToManageTopic(String topic) {
        AccessPermission permission = topicAccess(Action.MANAGE, topic);
        return AdminCaller.current().canSeeTopic(topic)
                ? List.of(permission)
                : List.of(AccessPermission.MANAGE_CLUSTER, permission);
    }
}
