package io.argosy.admin.change;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CliExitCodes;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.query.DeletedResource;
import io.argosy.admin.query.TopicSettingsByBrokerGroup;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.client.internal.admin.FeatureLevelCheck;
import io.argosy.client.internal.admin.SelectedHostRules;
import io.argosy.client.internal.admin.TopicChangePlanner;
import io.argosy.proto.v1.AdminCode;
import io.argosy.proto.v1.AdminStatus;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.CheckChangesRequest;
import io.argosy.proto.v1.CreateTopicRequest;
import io.argosy.proto.v1.CreateTopicResponse;
import io.argosy.proto.v1.PlannedChange;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.WhenFull;
import io.argosy.wire.error.Notice;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.route.TopicPlacementPolicy;
import io.argosy.wire.topic.TopicValues;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Creates a topic in one or more broker groups. Null counts select the defaults.
 *
 * @param settings only its settings that are set at creation are used
 */
public record CreateTopic(
        String name,
        @Nullable Integer queueCount,
        @Nullable Integer brokerGroupCount,
        AlterTopicRequest settings,
        boolean ifNotExists)
        implements ClusterChange {

    /** Rejects zero values, because the brokers would silently interpret 0 as "use the default". */
    public CreateTopic {
        CommandFailure.throwUsageErrorIf(queueCount != null && queueCount < 1, "--queues must be 1 or more");
        CommandFailure.throwUsageErrorIf(
                brokerGroupCount != null && brokerGroupCount < 1, "--groups must be 1 or more");
    }

    /** Returns this change for a pinned topic. On several broker groups, it gets a partition map. */
    public ClusterChange pinned() {
        var pin = new AlterTopic(
                AlterTopicRequest.newBuilder().setName(name).setPin(true).build(), false);
        return (admin, fanOut) -> {
            ChangeResult created = apply(admin, fanOut, /* pinned= */ true);
            if (created.json().path("pinned").asBoolean()) {
                return created;
            }
            // The topic existed before, or the broker is older.
            created.notes().forEach(fanOut::printNote);
            try {
                return pin.apply(admin, fanOut);
            } catch (CommandFailure e) {
                throw new CommandFailure(
                        CliExitCodes.PARTIAL,
                        "topic " + name + " exists, but 'argosy topic alter --pin' failed: " + e.getMessage());
            }
        };
    }

    private int hostCount(BrokerGroupFanOut fanOut, List<Group> candidates) {
        return brokerGroupCount != null ? brokerGroupCount : fanOut.hasGroupSelection() ? candidates.size() : 1;
    }

    /** Returns the topic's settings, or empty if the broker group does not host the topic. */
    public static Optional<TopicInfo> find(AdminClient admin, Group brokerGroup, String name) {
        return CommandFailure.emptyIfNotFound(
                () -> admin.forGroup(brokerGroup).describeTopic(name, false).getTopic());
    }

    /** Returns the topic's copies in those of the broker groups that respond and let the user describe it. */
    static List<TopicInfo> visibleCopies(AdminClient admin, List<Group> brokerGroups, String name) {
        return admin.requestInParallel(brokerGroups, group -> find(admin, group, name)).stream()
                .flatMap(response ->
                        CommandFailure.emptyOnFailure(
                                failure -> failure.isPermanent() || failure.isUnreachable(), response)
                                .stream())
                .flatMap(Optional::stream)
                .toList();
    }

    @Override
    public ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut) {
        return apply(admin, fanOut, /* pinned= */ false);
    }

    private ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut, boolean pinned) {
        TopicType type = settings.getType();
        List<Group> candidates = fanOut.groups(admin);
        if (!pinned && hostCount(fanOut, candidates) == 1) {
            // The brokers know which topics an absent broker group had, and let an operator replace its FIFO topics.
            candidates = AdminClient.withoutAbsent(candidates);
        }
        List<Group> targets = targetGroups(admin, fanOut, candidates, pinned);
        fanOut.ignoreUnreachable();
        admin.requireSupported(FeatureLevelCheck.of(request(0)), targets);
        boolean mayBeNew = (targets.size() > 1 || fanOut.hasGroupSelection())
                && findIfPossible(admin, targets.get(0)).isEmpty();
        if (mayBeNew && fanOut.hasGroupSelection()) {
            requireNoEffectOnOtherHosts(admin, pinned);
        }
        List<GroupResult<CreateTopicResponse>> responses = mayBeNew && pinned && targets.size() > 1
                ? createParts(admin, fanOut, targets)
                : createCopies(admin, fanOut, targets, mayBeNew && targets.size() > 1, pinned && targets.size() == 1);
        TopicSettingsByBrokerGroup topic = TopicSettingsByBrokerGroup.of(responses, CreateTopicResponse::getTopic);
        if (responses.stream().map(GroupResult::response).allMatch(this::existsAsRequested)) {
            if (queueCount != null && queueCount != topic.totalQueueCount()) {
                fanOut.printNote("argosy: topic " + name + " already exists with " + topic.totalQueueCount()
                        + " queues, not " + queueCount);
            }
            return ChangeResult.of(topic, List.of());
        }
        for (GroupResult<TopicInfo> part : topic.results()) {
            checkWhenFullPolicy(part.response());
            CommandFailure.rejectIfPresent(TopicChangePlanner.errorIfReservedSpaceIgnored(
                            settings.getReserveBytes(), part.group().name(), part.response())
                    .map(problem -> "the topic was created without a reserve: " + problem));
            CommandFailure.rejectIfPresent(
                    type == TopicType.TOPIC_TYPE_FIFO && part.response().getType() != type,
                    "topic " + name
                            + " was created as a normal topic instead of a FIFO topic, because the brokers run an older"
                            + " version. Upgrade the brokers, then run 'argosy topic alter --type fifo "
                            + ShellQuoting.quoteLastArgument(name) + "'");
            TopicRouteWaiter.awaitRoute(admin.config(), name, part);
        }
        List<String> notes = new ArrayList<>();
        String brokersWarning = responses.get(0).response().getWarning();
        if (!brokersWarning.isEmpty()) {
            notes.add(Notice.warning(brokersWarning).line());
        }
        TopicConsequences.ofSettings(
                        topic.newestSettings(),
                        settings.toBuilder().setName(name).build())
                .forEach(each -> notes.add(each.line()));
        List<Group> all = fanOut.hasGroupSelection() ? BrokerGroupChooser.availableGroups(admin.groups()) : candidates;
        notes.addAll(DeletedResource.Kind.TOPIC.recreationWarnings(admin, fanOut.availableGroups(all), List.of(name)));
        return ChangeResult.of(topic, notes);
    }

    /**
     * Returns the broker groups to which the create request is sent. If the topic exists, these are its current hosts,
     * which will respond that it already exists. Otherwise they are the hosts chosen for the new topic.
     */
    private List<Group> targetGroups(
            AdminClient admin, BrokerGroupFanOut fanOut, List<Group> candidates, boolean pinned) {
        int count = hostCount(fanOut, candidates);
        Optional<String> singleHost =
                TopicPlacementPolicy.singleHostReason(TopicValues.of(settings).writeTo(TopicInfo.newBuilder()));
        if (count > 1 && !pinned) {
            CommandFailure.rejectIfPresent(singleHost);
        }
        boolean priority = settings.getType() == TopicType.TOPIC_TYPE_PRIORITY;
        CommandFailure.throwUsageErrorIf(
                priority && count > 1 && queueCount == null,
                TopicPlacementPolicy.SAME_LEVELS_REASON + ": specify --queues");
        CommandFailure.throwUsageErrorIf(
                !priority && !pinned && queueCount != null && queueCount < count,
                "--queues must be " + count + " or more, because each broker group needs at least one queue");
        if (candidates.size() == 1 && count == 1 && !candidates.get(0).leaving()) {
            return candidates;
        }
        List<GroupResult<Optional<TopicInfo>>> found =
                fanOut.query(admin, candidates, brokerGroup -> find(admin, brokerGroup, name));
        List<Group> hosts = found.stream()
                .filter(part -> part.response().isPresent())
                .map(GroupResult::group)
                .toList();
        if (!hosts.isEmpty()) {
            return hosts;
        }
        if (fanOut.hasGroupSelection()) {
            CommandFailure.rejectIfPresent(SelectedHostRules.drainProblem(candidates, admin.groups(), count));
        }
        List<Group> takers = BrokerGroupChooser.candidatesForTopic(
                name, found.stream().map(GroupResult::group).toList());
        if (pinned) {
            fanOut.requireAllAvailable("may already have the topic", "or create the topic without --pin");
        }
        if (singleHost.isPresent() || takers.size() < count) {
            fanOut.requireAllAvailable(singleHost
                    .map(reason -> "may already have the topic, and " + reason)
                    .orElse("too few other broker groups are available"));
        }
        CommandFailure.rejectIfPresent(
                takers.size() < count,
                "topic " + name + " cannot span " + count + " broker groups: only " + takers.size()
                        + " can host it. Request fewer broker groups, or start more broker groups");
        return takers.subList(0, count);
    }

    /** A user who may not describe the topic gets the broker's verdict from the creation itself, which is audited. */
    private Optional<TopicInfo> findIfPossible(AdminClient admin, Group host) {
        return CommandFailure.emptyOnFailure(
                failure -> failure.isNotFound() || failure.isPermanent(),
                () -> admin.forGroup(host).describeTopic(name, false).getTopic());
    }

    private void requireNoEffectOnOtherHosts(AdminClient admin, boolean pinned) {
        CommandFailure.rejectIfPresent(SelectedHostRules.furtherCopyProblem(
                request(0).toBuilder().setPin(pinned).build(),
                visibleCopies(admin, BrokerGroupChooser.availableGroups(admin.groups()), name)));
    }

    /** A host that rejects a dry run gets its request first, so that its audit log records the error, and no other gets a copy. */
    private List<GroupResult<CreateTopicResponse>> createCopies(
            AdminClient admin, BrokerGroupFanOut fanOut, List<Group> hosts, boolean needsDryRun, boolean pinned) {
        List<Integer> shares = TopicChangePlanner.initialQueueCounts(
                settings.getType(), queueCount == null ? 0 : queueCount, hosts.size());
        Function<Group, CreateTopicRequest> requests = host -> request(shares.get(hosts.indexOf(host))).toBuilder()
                .setPin(pinned)
                .build();
        Map<Boolean, List<Group>> byVerdict = hosts.stream()
                .collect(Collectors.partitioningBy(
                        host -> !needsDryRun || passesDryRun(admin, host, requests.apply(host))));
        List<GroupResult<CreateTopicResponse>> responses = new ArrayList<>();
        for (boolean hasPassed : List.of(false, true)) {
            responses.addAll(fanOut.applyChange(
                    admin,
                    byVerdict.getOrDefault(hasPassed, List.of()),
                    host -> create(admin, host, requests.apply(host))));
        }
        return responses;
    }

    private static boolean passesDryRun(AdminClient admin, Group host, CreateTopicRequest request) {
        var topic = TopicValues.of(request)
                .writeTo(AlterTopicRequest.newBuilder())
                .setName(request.getName())
                .setQueueCount(request.getQueueCount());
        var check = CheckChangesRequest.newBuilder()
                .addChanges(PlannedChange.newBuilder().setTopic(topic))
                .build();
        return CommandFailure.emptyOnFailure(_ -> true, () -> admin.request(host, stub -> stub.checkChanges(check)))
                .filter(response -> response.getRejectionsCount() == 0)
                .isPresent();
    }

    /** @param share the number of queues in one broker group; 0 for its default */
    private CreateTopicRequest request(int share) {
        return TopicValues.of(settings)
                .filter((setting, value) -> setting.isSetAtCreation())
                .writeTo(CreateTopicRequest.newBuilder())
                .setName(name)
                .setQueueCount(share)
                .build();
    }

    /** The first broker group owns the partition map, and creates the other parts. */
    private List<GroupResult<CreateTopicResponse>> createParts(
            AdminClient admin, BrokerGroupFanOut fanOut, List<Group> hosts) {
        var request = request(queueCount == null ? 0 : queueCount).toBuilder()
                .addAllPartitionGroups(BrokerGroupChooser.names(hosts))
                .build();
        admin.requireSupported(FeatureLevelCheck.of(request), hosts);
        CreateTopicResponse response = create(admin, hosts.get(0), request);
        return fanOut.query(
                admin,
                hosts,
                host -> response.toBuilder()
                        .setTopic(
                                admin.forGroup(host).describeTopic(name, false).getTopic())
                        .build());
    }

    private CreateTopicResponse create(AdminClient admin, Group brokerGroup, CreateTopicRequest request) {
        return admin.request(
                brokerGroup,
                stub -> stub.createTopic(request),
                created -> existsAsRequested(created) ? AdminStatus.getDefaultInstance() : created.getStatus());
    }

    private boolean existsAsRequested(CreateTopicResponse response) {
        return ifNotExists && response.getStatus().getCode() == AdminCode.ADMIN_CODE_ALREADY_EXISTS;
    }

    /** Fails if the topic lacks the requested {@code --when-full} policy, which older brokers silently ignore. */
    private void checkWhenFullPolicy(TopicInfo topic) {
        if (settings.getWhenFull() == WhenFull.WHEN_FULL_REFUSE && topic.getWhenFull() != WhenFull.WHEN_FULL_REFUSE) {
            throw CommandFailure.rejected("topic " + topic.getName()
                    + " was created, but --when-full was ignored because the brokers run an older version. When"
                    + " the log is full, the topic deletes its oldest messages. Upgrade the brokers, then run"
                    + " 'argosy topic alter --when-full refuse " + ShellQuoting.quoteLastArgument(topic.getName())
                    + "'");
        }
    }
}
