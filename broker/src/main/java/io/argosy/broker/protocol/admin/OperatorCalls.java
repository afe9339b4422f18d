package io.argosy.broker.protocol.admin;

import io.argosy.broker.api.RecallHandle;
import io.argosy.broker.protocol.admin.ChangeWords.Note;
import io.argosy.broker.protocol.admin.OperatorGate.Needs;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ChangeMembershipRequest;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.CreateTopicRequest;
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
import io.argosy.wire.access.Right;
import io.argosy.wire.access.Right.Action;
import io.argosy.wire.access.Right.Resource;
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
final class OperatorCalls {

    /** The access requirement and audit rule of one RPC. */
    record Row<Q>(Needs<Q> needs, Note<Q> note) {}

    private final Map<String, Row<?>> rows = new HashMap<>();
    private final ServerServiceDefinition.Builder service =
            ServerServiceDefinition.builder(AdminGrpc.getServiceDescriptor());
    private final AdminParts parts;
    private final LeaderAdmin others;

    OperatorCalls(AdminParts parts, LeaderAdmin others, FeatureCalls features, Changes changes, InstantSource clock) {
        this.parts = parts;
        this.others = others;

        TopicCommands topics = new TopicCommands(parts, clock);
        row(
                AdminGrpc.getCreateTopicMethod(),
                topic(Action.MANAGE, CreateTopicRequest::getName),
                Note.ofTopic("create topic"),
                withinQuota(Resource.TOPIC, request -> List.of(request.getName()), topics::createTopic));
        row(
                AdminGrpc.getAlterTopicMethod(),
                topic(Action.MANAGE, AlterTopicRequest::getName),
                Note.ofTopic("alter topic"),
                topics::alterTopic);
        row(
                AdminGrpc.getSpreadTopicMethod(),
                Needs.rights(request -> Stream.concat(
                                Stream.of(topic(Action.MANAGE, request.getName())),
                                request.getReadersList().stream()
                                        .map(reader -> group(Action.DESCRIBE, reader.getGroup())))
                        .toList()),
                Note.ofTopic("spread topic"),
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
                Note.ofTopic("delete topic"),
                topics::deleteTopic);
        unaudited(
                AdminGrpc.getDescribeTopicMethod(),
                topic(Action.DESCRIBE, DescribeTopicRequest::getName),
                topics::describeTopic);
        unaudited(AdminGrpc.getListTopicsMethod(), Needs.nothing(), topics::listTopics);

        DeletedCommands deleted = new DeletedCommands(parts, clock);
        // Runs on the leader, because a follower may not have applied a deletion that was just acknowledged.
        unaudited(AdminGrpc.getListDeletedMethod(), Needs.nothing(), atLeader(deleted::list));
        row(
                AdminGrpc.getUndeleteTopicMethod(),
                toUndelete(Resource.TOPIC, Action.PUBLISH),
                Note.ofTopic("undelete topic", UndeleteRequest::getDryRun),
                atLeader(
                        Feature.UNDO,
                        withinQuota(Resource.TOPIC, OperatorCalls::restoredName, deleted::undeleteTopic)));
        row(
                AdminGrpc.getUndeleteGroupMethod(),
                // The restored group includes its consumers' failure reasons.
                toUndelete(Resource.GROUP, Action.SUBSCRIBE),
                Note.ofGroup("undelete group", UndeleteRequest::getDryRun),
                atLeader(
                        Feature.UNDO,
                        withinQuota(Resource.GROUP, OperatorCalls::restoredName, deleted::undeleteGroup)));
        row(
                AdminGrpc.getPurgeTopicMethod(),
                topic(Action.MANAGE, PurgeTopicRequest::getName),
                Note.ofTopic("end deleted topic"),
                atLeader(Feature.UNDO, deleted::purgeTopic));

        ConsumerGroupCommands groups = new ConsumerGroupCommands(parts, clock);
        row(
                AdminGrpc.getConfigureGroupMethod(),
                group(Action.MANAGE, ConfigureGroupRequest::getName),
                Note.ofGroup("configure group"),
                withinQuota(
                        Resource.GROUP,
                        request -> request.getCreate() ? List.of(request.getName()) : List.of(),
                        new GroupSettingCommands(parts, clock)::configure));
        row(
                AdminGrpc.getDeleteGroupMethod(),
                group(Action.MANAGE, DeleteGroupRequest::getName),
                Note.ofGroup("delete group"),
                atLeader(Feature.SETTINGS, groups::deleteGroup));
        row(
                AdminGrpc.getForgetTopicMethod(),
                group(Action.MANAGE, ForgetTopicRequest::getGroup),
                Note.ofGroup("forget topic"),
                atLeader(Feature.FORGET_TOPIC, groups::forgetTopic));
        row(
                AdminGrpc.getDropFilterMethod(),
                group(Action.MANAGE, DropFilterRequest::getGroup),
                Note.ofGroup("drop filter"),
                atLeader(Feature.KEPT_FILTERS, groups::dropFilter));
        unaudited(
                AdminGrpc.getDescribeGroupMethod(),
                group(Action.DESCRIBE, DescribeGroupRequest::getName),
                groups::describeGroup);
        unaudited(AdminGrpc.getListGroupsMethod(), Needs.nothing(), groups::listGroups);
        row(
                AdminGrpc.getSeekGroupMethod(),
                // The response reveals the topic's start and end offsets.
                Needs.rights(request -> List.of(
                        group(request.getDryRun() ? Action.DESCRIBE : Action.MANAGE, request.getGroup()),
                        topic(Action.DESCRIBE, request.getTopic()))),
                Note.ofGroup("seek", SeekGroupRequest::getDryRun),
                atLeader(Feature.ATTEMPTS, new SeekCommands(parts)::seek));
        unaudited(
                AdminGrpc.getListClientsMethod(),
                groupIfNamed(ListClientsRequest::getGroup),
                atLeader(new ClientCommands(parts.leading().clients())::list));

        MessageCommands messages = new MessageCommands(parts.topics(), parts.messages(), changes.noticed());
        unaudited(
                AdminGrpc.getFindMessagesMethod(),
                // A search condition also reveals message content, so it needs the subscribe permission.
                Needs.rights(request -> !request.getMessageId().isEmpty() || MessageCommands.isInAllTopics(request)
                        ? List.of()
                        : conditional(
                                topic(Action.DESCRIBE, request.getTopic()),
                                topic(Action.SUBSCRIBE, request.getTopic()),
                                request.getKey(),
                                request.getTags(),
                                request.getSql())),
                (request, call) -> messages.find(request, call.answers()));
        unaudited(
                AdminGrpc.getExplainMessageMethod(),
                groupIfNamed(ExplainMessageRequest::getGroup),
                (request, call) -> messages.explain(request, call.answers()));

        RedriveCommands letters = new RedriveCommands(parts);
        unaudited(
                AdminGrpc.getListDeadLettersMethod(),
                Needs.rights(request -> conditional(
                        group(Action.DESCRIBE, request.getGroup()),
                        group(Action.SUBSCRIBE, request.getGroup()),
                        request.getTags(),
                        request.getSql())),
                letters::list);
        Needs<RedriveRequest> toRedrive = Needs.rights(request -> conditional(
                group(Action.MANAGE, request.getGroup()),
                group(Action.SUBSCRIBE, request.getGroup()),
                request.getTags(),
                request.getSql()));
        row(AdminGrpc.getRedriveMethod(), toRedrive, Note.ofGroup(ChangeWords.REDRIVE), letters::redrive);
        row(
                AdminGrpc.getRedriveToGroupMethod(),
                toRedrive,
                Note.ofGroup(ChangeWords.REDRIVE_TO_GROUP),
                letters::redriveToGroup);
        row(
                AdminGrpc.getBuryMessageMethod(),
                // The dead-letter message contains the whole message, which all readers of the group's dead-letter
                // queue can see.
                Needs.rights(request ->
                        List.of(group(Action.MANAGE, request.getGroup()), topic(Action.SUBSCRIBE, request.getTopic()))),
                Note.ofGroup("make a dead letter"),
                letters::bury);

        TimerCommands timers = new TimerCommands(parts, clock);
        unaudited(
                AdminGrpc.getListTimersMethod(),
                Needs.rights(request -> request.getTopic().isEmpty()
                        ? List.of()
                        : conditional(
                                topic(Action.DESCRIBE, request.getTopic()),
                                topic(Action.SUBSCRIBE, request.getTopic()),
                                request.getKey())),
                timers::list);
        unaudited(AdminGrpc.getCountTimersMethod(), describeCluster(), timers::count);
        row(
                AdminGrpc.getRecallTimerMethod(),
                Needs.rights(request -> ofHandle(request.getRecallHandle())),
                Note.of("recall message"),
                timers::recall);

        TransactionCommands transactions = new TransactionCommands(parts, clock);
        unaudited(AdminGrpc.getListTransactionsMethod(), Needs.nothing(), transactions::list);
        row(
                AdminGrpc.getFinishTransactionMethod(),
                Needs.rights(request -> ofHandle(request.getTransactionId())),
                Note.of("end transaction"),
                transactions::finish);

        ReplicaCommands replica = new ReplicaCommands(parts, features, clock);
        unaudited(AdminGrpc.getDescribeReplicaMethod(), describeCluster(), replica::describeReplica);
        unaudited(AdminGrpc.getScrubMethod(), Needs.clusterSecret(), replica::scrub);
        maintenance(AdminGrpc.getBootstrapMethod(), "found broker group", replica::bootstrap);

        ControlCommands controls = new ControlCommands(parts.controls());
        maintenance(AdminGrpc.getDrainMethod(), "drain replica", controls::drain);
        maintenance(AdminGrpc.getSetLogLevelMethod(), "set log level", controls::setLogLevel);
        maintenance(AdminGrpc.getReloadMethod(), "reload configuration", controls::reload);

        GroupChanges replicas = new GroupChanges(parts, features);
        row(
                AdminGrpc.getChangeMembershipMethod(),
                Needs.clusterSecret(),
                Note.ifItCan("change replicas", ChangeMembershipRequest::hasJudgeRemovalId),
                replicas::changeMembership);
        maintenance(AdminGrpc.getTransferLeadershipMethod(), "transfer leadership", replicas::transferLeadership);
        maintenance(AdminGrpc.getHoldFeaturesMethod(), "hold feature level", features::hold);
        row(AdminGrpc.getRaiseFeaturesMethod(), Needs.clusterSecret(), Note.of("raise feature level"), features::raise);

        StageCommands stages = new StageCommands(parts, clock);
        row(
                AdminGrpc.getChangeStageMethod(),
                Needs.superuser(),
                Note.of("change stage of broker group"),
                atLeader(Feature.LEAVING, stages::change));
        // Requires a superuser, because the response names all topics and consumer groups.
        unaudited(AdminGrpc.getDescribeLeftMethod(), Needs.superuser(), atLeader(stages::describeLeft));

        SettingsCommands settings = new SettingsCommands(parts, clock);
        UserSecrets secrets = new UserSecrets(parts.cluster());
        unaudited(AdminGrpc.getDescribeSettingsMethod(), Needs.superuser(), settings::describe);
        row(
                AdminGrpc.getReplaceSettingsMethod(),
                Needs.superuser(),
                Note.of("change cluster settings"),
                settings::replace);
        row(
                AdminGrpc.getListMissingRightsMethod(),
                Needs.superuser(),
                Note.ifItCan("forget missing rights", request -> !request.getForget()),
                settings::missing);
        // Not audited, because it only encrypts and stores nothing.
        unaudited(
                AdminGrpc.getSealSecretMethod(),
                Needs.superuser(),
                (request, call) -> call.answer(secrets.seal(request, Operator.current())));
        // Needs no permission, because it describes only the caller.
        unaudited(AdminGrpc.getDescribeCallerMethod(), Needs.nothing(), settings::describeCaller);

        unaudited(AdminGrpc.getListChangesMethod(), Needs.superuser(), changes::list);
        // RPCs between servers.
        unaudited(AdminGrpc.getListChangedSettingsMethod(), Needs.clusterSecret(), new SettingsForOthers(parts)::list);
        unaudited(AdminGrpc.getNoteChangeMethod(), Needs.clusterSecret(), changes::note);
        unaudited(AdminGrpc.getReportStopMethod(), Needs.clusterSecret(), (report, call) -> {
            parts.stops().hear(report);
            call.answer(ReportStopResponse.getDefaultInstance());
        });
    }

    private <Q, A> void row(
            MethodDescriptor<Q, A> method, Needs<Q> needs, Note<Q> note, BiConsumer<Q, OperatorCall<A>> answers) {
        rows.put(method.getFullMethodName(), new Row<>(needs, note));
        service.addMethod(
                method,
                ServerCalls.asyncUnaryCall((request, caller) ->
                        answers.accept(request, new OperatorCall<>(parts, others, method, request, caller))));
    }

    /** Adds an RPC that is not recorded in the audit log. */
    private <Q, A> void unaudited(
            MethodDescriptor<Q, A> method, Needs<Q> needs, BiConsumer<Q, OperatorCall<A>> answers) {
        row(method, needs, Note.none(), answers);
    }

    /** Adds an RPC that needs the cluster secret, and that runs even if the audit log cannot record it. */
    private <Q, A> void maintenance(
            MethodDescriptor<Q, A> method, String action, BiConsumer<Q, OperatorCall<A>> answers) {
        row(method, Needs.clusterSecret(), Note.ifItCan(action), answers);
    }

    ServerServiceDefinition service() {
        return service.build();
    }

    @SuppressWarnings("unchecked") // Each row is stored under the RPC that has its request type.
    <Q> Row<Q> row(MethodDescriptor<Q, ?> method) {
        return (Row<Q>)
                Optional.ofNullable(rows.get(method.getFullMethodName())).orElseThrow();
    }

    /**
     * Wraps a handler so that it runs only if the request stays within the user's quota.
     *
     * @param created returns the names of the topics or consumer groups that a request may create
     */
    private static <Q, A> BiConsumer<Q, OperatorCall<A>> withinQuota(
            Resource resource, Function<Q, List<String>> created, BiConsumer<Q, OperatorCall<A>> answers) {
        return (request, call) -> {
            if (created.apply(request).stream().noneMatch(name -> call.exceedsQuota(resource, name))) {
                answers.accept(request, call);
            }
        };
    }

    private static List<String> restoredName(UndeleteRequest request) {
        return List.of(DeletedCommands.newName(request));
    }

    /** Wraps a handler so that it runs on the leader. */
    private static <Q, A> BiConsumer<Q, OperatorCall<A>> atLeader(BiConsumer<Q, OperatorCall<A>> answers) {
        return (request, call) -> call.lead(() -> answers.accept(request, call));
    }

    /** Wraps a handler so that it runs on the leader, and rejects requests until the feature is enabled. */
    private static <Q, A> BiConsumer<Q, OperatorCall<A>> atLeader(
            Feature since, BiConsumer<Q, OperatorCall<A>> answers) {
        return (request, call) -> {
            if (!call.lacks(since)) {
                call.lead(() -> answers.accept(request, call));
            }
        };
    }

    private static <Q> Needs<Q> topic(Action action, Function<Q, String> name) {
        return Needs.rights(request -> List.of(topic(action, name.apply(request))));
    }

    private static <Q> Needs<Q> group(Action action, Function<Q, String> name) {
        return Needs.rights(request -> List.of(group(action, name.apply(request))));
    }

    private static <Q> Needs<Q> groupIfNamed(Function<Q, String> name) {
        return Needs.rights(request ->
                name.apply(request).isEmpty() ? List.of() : List.of(group(Action.DESCRIBE, name.apply(request))));
    }

    /**
     * Returns the permissions needed to restore a resource. Permissions apply to names, so restoring under another name
     * counts as reading the old resource and writing the new one.
     *
     * @param toWrite the action that writes to this kind of resource
     */
    private static Needs<UndeleteRequest> toUndelete(Resource resource, Action toWrite) {
        return Needs.rights(request -> {
            String from = request.getName();
            String to = DeletedCommands.newName(request);
            Right manage = new Right(Action.MANAGE, resource, from, false);
            return to.equals(from)
                    ? List.of(manage)
                    : List.of(
                            manage,
                            new Right(Action.MANAGE, resource, to, false),
                            new Right(Action.SUBSCRIBE, resource, from, false),
                            new Right(toWrite, resource, to, false));
        });
    }

    private static <Q> Needs<Q> describeCluster() {
        return Needs.rights(request -> List.of(Right.DESCRIBE_CLUSTER));
    }

    private static Right topic(Action action, String name) {
        return new Right(action, Resource.TOPIC, name, false);
    }

    private static Right group(Action action, String name) {
        return new Right(action, Resource.GROUP, name, false);
    }

    private static List<Right> conditional(Right always, Right ifAsked, String... conditions) {
        return Stream.of(conditions).allMatch(String::isEmpty) ? List.of(always) : List.of(always, ifAsked);
    }

    /**
     * Returns the permissions needed for a recall handle or transaction ID. An invalid or foreign handle needs none,
     * because the handler rejects it. An unknown topic needs the permission to manage the cluster, because the leader
     * may know the topic and does not check permissions again.
     */
    private List<Right> ofHandle(String handle) {
        return RecallHandle.decode(handle)
                .filter(known -> known.brokerGroup().equals(parts.groupName()))
                .map(known -> parts.topics()
                        .stored(known.topicId())
                        .map(TopicView::name)
                        .map(OperatorCalls::toManage)
                        .orElse(List.of(Right.MANAGE_CLUSTER)))
                .orElse(List.of());
    }

    /**
     * Returns the permissions needed to manage the topic. A caller who may not see the topic gets the same error as for
     * an unknown topic, so that permission is listed first.
     */
    private static List<Right> toManage(String topic) {
        Right right = topic(Action.MANAGE, topic);
        return Operator.current().seesTopic(topic) ? List.of(right) : List.of(Right.MANAGE_CLUSTER, right);
    }
}
