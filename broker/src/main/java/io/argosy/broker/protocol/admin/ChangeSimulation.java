package io.argosy.broker.protocol.admin;

import io.argosy.broker.leader.access.NamespaceReserves;
import io.argosy.broker.leader.quota.CreationQuotaForecast;
import io.argosy.broker.leader.retention.TopicBacklog;
import io.argosy.broker.leader.topic.TopicRules;
import io.argosy.broker.protocol.admin.TopicChangeRun.Mode;
import io.argosy.broker.state.command.TopicSettings;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.broker.state.topic.TopicTable;
import io.argosy.broker.state.topic.TopicView;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CheckChangesRequest;
import io.argosy.proto.v1.CheckChangesResponse;
import io.argosy.proto.v1.ClusterSettings;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.PlannedChange;
import io.argosy.proto.v1.SpreadTopicRequest;
import io.argosy.proto.v1.TopicReader;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.access.AccessPermission.Action;
import io.argosy.wire.access.AccessPermission.Resource;
import io.argosy.wire.name.Namespaces;
import io.argosy.wire.route.TopicPlacementPolicy;
import io.argosy.wire.topic.TopicValues;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code CheckChanges}: makes a dry run of each change of a sequence, on a copy of the leader's state that has the
 * earlier changes. An instance serves one request. A topic that the sequence creates must not occur in it again.
 */
final class ChangeSimulation {

    /** Each change can measure the topic's backlog. A plan needs one for the settings, and one for the queues. */
    private static final int CHANGES_PER_TOPIC_MAX = 2;

    private final AdminDependencies dependencies;
    private final InstantSource clock;
    private final AdminCall<CheckChangesResponse> call;
    private final CheckChangesResponse.Builder response =
            CheckChangesResponse.newBuilder().setStatus(AdminResponses.OK);
    private final GroupSettingHandler groups;
    private final PartitionMapHandler maps;
    private final CreationQuotaForecast quotas;
    private final TopicReserveAdmission reserves;

    /** The topics that exist now and are not deleted yet, with their planned settings. */
    private final Map<String, TopicView> topics = new HashMap<>();

    private final Map<String, Long> reservedBytesByNamespacePrefix = new HashMap<>();
    private final Set<String> deletedGroups = new HashSet<>();
    private final Map<String, Integer> changeCountsByTopic = new HashMap<>();
    private long totalQueueCount;
    private @Nullable List<TopicBacklog> cachedBacklogs;

    private ChangeSimulation(
            AdminDependencies dependencies,
            InstantSource clock,
            AdminCall<CheckChangesResponse> call,
            Optional<ClusterSettings> planned) {
        this.dependencies = dependencies;
        this.clock = clock;
        this.call = call;
        this.groups = new GroupSettingHandler(dependencies, clock);
        this.maps = new PartitionMapHandler(dependencies, clock);
        this.quotas =
                new CreationQuotaForecast(dependencies.quotas(), call.caller().user(), planned);
        NamespaceReserves namespaces = planned.map(NamespaceReserves::of)
                .orElseGet(dependencies.leader().spaceMonitor()::namespaces);
        this.reserves = new TopicReserveAdmission(dependencies, () -> namespaces, () -> reservedBytesByNamespacePrefix);
        for (TopicView topic : dependencies.topics().all()) {
            topics.put(topic.name(), topic);
            addToTotals(topic.name(), topic.queueCount(), topic.reserveBytes());
        }
    }

    static List<AccessPermission> requiredPermissions(CheckChangesRequest request) {
        return request.getChangesList().stream()
                .flatMap(ChangeSimulation::requiredPermissions)
                .toList();
    }

    private static Stream<AccessPermission> requiredPermissions(PlannedChange change) {
        return switch (change.getChangeCase()) {
            case TOPIC -> managePermission(Resource.TOPIC, change.getTopic().getName());
            case SPREAD ->
                Stream.concat(
                        managePermission(Resource.TOPIC, change.getSpread().getName()),
                        change.getSpread().getReadersList().stream()
                                .map(reader -> AccessPermission.forAction(
                                        Action.DESCRIBE, Resource.GROUP, reader.getGroup())));
            case GROUP -> managePermission(Resource.GROUP, change.getGroup().getName());
            case DELETE_TOPIC -> managePermission(Resource.TOPIC, change.getDeleteTopic());
            case DELETE_GROUP -> managePermission(Resource.GROUP, change.getDeleteGroup());
            case CHANGE_NOT_SET -> Stream.empty();
        };
    }

    private static Stream<AccessPermission> managePermission(Resource resource, String name) {
        return Stream.of(AccessPermission.forAction(Action.MANAGE, resource, name));
    }

    static void check(
            AdminDependencies dependencies,
            InstantSource clock,
            CheckChangesRequest request,
            AdminCall<CheckChangesResponse> call) {
        if (request.getChangesCount() > TopicLimits.DRY_RUN_CHANGES_MAX) {
            call.end(AdminResponses.invalid(
                    "at most " + TopicLimits.DRY_RUN_CHANGES_MAX + " changes can be checked at once"));
            return;
        }
        Optional<ClusterSettings> planned =
                request.hasSettings() ? Optional.of(request.getSettings()) : Optional.empty();
        if (call.rejectIfInvalid(planned.flatMap(settings -> settingsProblem(settings, call.caller())))
                || call.rejectIfPreconditionFails(
                        dependencies.leader().proposer().fence().closedReason())) {
            return;
        }
        new ChangeSimulation(dependencies, clock, call, planned).checkFrom(request.getChangesList(), 0);
    }

    private static Optional<String> settingsProblem(ClusterSettings settings, AdminCaller caller) {
        return caller.isSuperuser()
                ? settings.getNamespaceReservesMap().values().stream()
                        .flatMap(bytes -> TopicRules.reserveRangeProblem(bytes).stream())
                        .findFirst()
                : Optional.of("only a superuser can check changes against other cluster settings");
    }

    private void checkFrom(List<PlannedChange> changes, int index) {
        if (index == changes.size()) {
            call.respond(response.build());
            return;
        }
        var result = new CompletableFuture<Optional<String>>();
        apply(changes.get(index), result::complete);
        call.after(result, problem -> {
            problem.ifPresent(text -> response.putRejections(index, text));
            checkFrom(changes, index + 1);
        });
    }

    /** Makes the change in the copy, or reports why it would be rejected. */
    private void apply(PlannedChange change, Consumer<Optional<String>> done) {
        switch (change.getChangeCase()) {
            case TOPIC -> putTopic(change.getTopic(), change.getPartQueueCount(), done);
            case SPREAD -> spreadTopic(change.getSpread(), done);
            case GROUP ->
                done.accept(groups.settingsProblem(change.getGroup())
                        .or(() -> quotas.addGroups(List.of(change.getGroup().getName()))));
            case DELETE_TOPIC -> deleteTopic(change.getDeleteTopic(), done);
            case DELETE_GROUP -> done.accept(deleteGroup(change.getDeleteGroup()));
            case CHANGE_NOT_SET -> done.accept(Optional.of("unknown kind of change; upgrade the brokers"));
        }
    }

    private void putTopic(AlterTopicRequest request, int partQueues, Consumer<Optional<String>> done) {
        String name = request.getName();
        // The owner of the map checks the permission for a new part.
        boolean isNewPart = partQueues != 0 && !topics.containsKey(name);
        Optional<String> problem = accessProblem(name, isNewPart ? List.of() : reserves.requiredPermissions(request));
        if (problem.isPresent()) {
            done.accept(problem);
        } else if (topics.containsKey(name)) {
            dryRun(done)
                    .alter(
                            request,
                            plan -> count(name, plan.settings(), partQueues, List.of()),
                            plan -> done.accept(Optional.empty()));
        } else if (request.getPartitionGroupsList().contains(dependencies.groupName())) {
            // Any broker group can have the name of a new partition map.
            maps.afterAvailabilityCheck(
                    group -> true, call, () -> createTopic(request, queuesOfOwnPart(request), done));
        } else {
            createTopic(request, request.getQueueCount(), done);
        }
    }

    /** The default queue count applies to the whole topic. */
    private int queuesOfOwnPart(AlterTopicRequest request) {
        if (request.getQueueCount() != 0) {
            return request.getQueueCount();
        }
        List<String> groups = request.getPartitionGroupsList();
        int total = dependencies.leader().topicDefaults().autoCreate().queueCount();
        List<Integer> shares = TopicPlacementPolicy.divideQueues(total, groups.size());
        return Math.max(1, shares.get(groups.indexOf(dependencies.groupName())));
    }

    private void createTopic(AlterTopicRequest request, int queueCount, Consumer<Optional<String>> done) {
        var creation = TopicValues.of(request)
                .writeTo(CreateTopicRequest.newBuilder())
                .setName(request.getName())
                .setQueueCount(queueCount)
                .putAllKafkaSettings(request.getKafkaSettingsMap());
        var change = new TopicRequestDecoder(dependencies).decode(creation.build());
        // The caller has looked for the name in all running broker groups, so a new topic needs no survey.
        dryRun(done).decideAlone(request.getPin() ? change.pinned() : change, plan -> {
            plan.warning().ifPresent(response::addWarnings);
            done.accept(count(request.getName(), plan.settings(), 0, List.of()));
        });
    }

    private void spreadTopic(SpreadTopicRequest request, Consumer<Optional<String>> done) {
        String name = request.getName();
        Optional<String> problem = TopicRequestDecoder.formatProblem(request)
                .or(() -> accessProblem(
                        name,
                        reserves.requiredPermissions(name, request.getLike().getReserveBytes())));
        if (problem.isPresent()) {
            done.accept(problem);
            return;
        }
        List<String> readers = request.getReadersList().stream()
                .map(TopicReader::getGroup)
                .filter(group -> !deletedGroups.contains(group))
                .toList();
        dryRun(done)
                .decide(
                        new TopicRequestDecoder(dependencies).decode(request),
                        plan -> done.accept(count(name, plan.settings(), 0, readers)));
    }

    /** A temporary failure ends the whole check, because it would end the real run too, and says nothing about the change. */
    private TopicChangeRun dryRun(Consumer<Optional<String>> done) {
        Consumer<AdminStatus> rejected = status -> {
            if (status.getTemporary() || status.getCode() == AdminCode.ADMIN_CODE_UNKNOWN_OUTCOME) {
                call.end(AdminResponses.temporaryFailure(status.getMessage()));
            } else {
                done.accept(Optional.of(status.getMessage()));
            }
        };
        return new TopicChangeRun(
                dependencies,
                clock,
                call,
                Mode.SEQUENCE,
                new PlannedLimits(),
                name -> Optional.ofNullable(topics.get(name)),
                rejected);
    }

    private Optional<String> accessProblem(String name, List<AccessPermission> permissions) {
        if (changeCountsByTopic.merge(name, 1, Integer::sum) > CHANGES_PER_TOPIC_MAX) {
            return Optional.of("at most " + CHANGES_PER_TOPIC_MAX + " changes of one topic can be checked at once");
        }
        return TopicReserveAdmission.denialText(permissions, call.caller());
    }

    /** Makes an accepted change in the copy, unless it exceeds a quota. */
    private Optional<String> count(String name, TopicSettings settings, int partQueues, List<String> readers) {
        Optional<TopicView> current = Optional.ofNullable(topics.get(name));
        int currentQueues = current.map(TopicView::queueCount).orElse(0);
        long currentBytes = current.map(TopicView::reserveBytes).orElse(0L);
        int queueCount = Math.max(currentQueues, settings.queueCount().orElse(partQueues));
        Optional<String> problem = quotas.addTopic(name, queueCount, readers);
        if (problem.isEmpty()) {
            current.ifPresent(topic -> topics.put(name, topic.withSettings(settings, queueCount, 0, clock.millis())));
            addToTotals(name, queueCount - currentQueues, settings.reserveBytesOr(currentBytes) - currentBytes);
        }
        return problem;
    }

    private void deleteTopic(String name, Consumer<Optional<String>> done) {
        TopicView topic = topics.remove(name);
        if (topic == null) {
            done.accept(Optional.of(TopicHandler.noSuchTopic(name).getMessage()));
            return;
        }
        addToTotals(name, -topic.queueCount(), -topic.reserveBytes());
        quotas.deleteTopic(name);
        if (maps.owns(topic)) {
            List<String> hosts = topic.partitionMap().orElseThrow().groups();
            maps.afterAvailabilityCheck(hosts::contains, call, () -> done.accept(Optional.empty()));
        } else {
            done.accept(Optional.empty());
        }
    }

    private Optional<String> deleteGroup(String name) {
        Optional<String> problem = dependencies.leader().noEffectExplainer().explainConsumersStillReconnecting(name);
        if (problem.isEmpty()) {
            deletedGroups.add(name);
            quotas.deleteGroup(name, dependencies.state().retryTopics().of(name).isPresent());
        }
        return problem;
    }

    private void addToTotals(String topic, int addedQueues, long addedReserveBytes) {
        totalQueueCount += addedQueues;
        if (addedReserveBytes != 0) {
            reservedBytesByNamespacePrefix.merge(Namespaces.prefixOf(topic), addedReserveBytes, Long::sum);
        }
    }

    private List<TopicBacklog> backlogs() {
        if (cachedBacklogs == null) {
            cachedBacklogs = dependencies.leader().backlogs().measureAll();
        }
        return cachedBacklogs.stream()
                .filter(backlog -> !backlog.topic().isDeleted())
                .flatMap(backlog ->
                        Stream.ofNullable(topics.get(backlog.topic().name())).map(backlog::withTopic))
                .toList();
    }

    private final class PlannedLimits extends BrokerGroupLimits {
        PlannedLimits() {
            super(
                    dependencies,
                    call.caller(),
                    reserves,
                    new RefuseBacklogAdmission(dependencies, call.caller(), ChangeSimulation.this::backlogs));
        }

        @Override
        public boolean hasRoomForQueues(int more) {
            return totalQueueCount + more <= TopicTable.BROKER_GROUP_QUEUES_MAX;
        }

        /** The response has no warnings about space. */
        @Override
        public Optional<String> spaceWarning(TopicView after) {
            return Optional.empty();
        }
    }
}
