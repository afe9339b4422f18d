package io.argosy.admin.change;

import static java.util.Objects.requireNonNull;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.JsonDocuments;
import io.argosy.admin.query.TopicSettingsByBrokerGroup;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.FeatureLevelCheck;
import io.argosy.client.internal.admin.TopicChangePlanner;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.AlterTopicResponse;
import io.argosy.proto.v1.CleanupPolicy;
import io.argosy.proto.v1.PartitionMapInfo;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.wire.error.Notice;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Changes the settings of a topic in all broker groups that host it.
 *
 * @param addsQueues whether the queue count of the request is added to the current count
 */
public record AlterTopic(AlterTopicRequest request, boolean addsQueues) implements ClusterChange {

    /**
     * Validates the options of a topic change, and builds the change from them.
     *
     * @param request the settings to change, other than the queue count
     * @param queues the new total number of queues, {@code +N} to add queues, or empty to keep the count
     */
    public static AlterTopic of(String name, AlterTopicRequest.Builder request, String queues, boolean immediately) {
        CommandFailure.throwUsageErrorIf(
                !queues.isEmpty() && !queues.matches("\\+?[1-9]\\d{0,5}"),
                "--queues must be a number, or +N to add N queues, but was " + queues);
        request.setQueueCount(queues.isEmpty() ? 0 : Integer.parseInt(queues));
        CommandFailure.throwUsageErrorIf(
                request.build().equals(AlterTopicRequest.getDefaultInstance()),
                "nothing to change: specify --retention, --retention-bytes, --when-full, --reserve, --queues, --type,"
                        + " --ttl, --dedup-window, --max-message-bytes, --cleanup-policy or another compaction setting,"
                        + " --timestamp-type, --ordered, --reset-queue-list, --pin, --unpin or --permission");
        CommandFailure.throwUsageErrorIf(
                immediately
                        && request.getRetentionMillis() == 0
                        && !request.hasRetentionBytes()
                        && request.getCompaction().getCleanupPolicy() == CleanupPolicy.CLEANUP_POLICY_UNSPECIFIED,
                "--immediately requires --retention, --retention-bytes or --cleanup-policy");
        CommandFailure.throwUsageErrorIf(request.getPin() && request.getUnpin(), "specify either --pin or --unpin");
        CommandFailure.throwUsageErrorIf(request.getForceUnpin() && !request.getUnpin(), "--force requires --unpin");
        return new AlterTopic(request.setName(name).setAtOnce(immediately).build(), queues.startsWith("+"));
    }

    @Override
    public ChangeResult apply(AdminClient admin, BrokerGroupFanOut fanOut) {
        if (request.getReserveBytes() != 0) {
            // All hosts would copy a reserve that only one of them accepts.
            return reviewedBy(consequences -> {}).apply(admin, fanOut);
        }
        return execute(admin, fanOut, checkedRequests(admin, fanOut));
    }

    /** Returns this change, preceded by a review of its consequences. The reviewer throws to prevent the change. */
    public ClusterChange reviewedBy(Consumer<List<Notice>> reviewer) {
        return (admin, fanOut) -> {
            Map<Group, AlterTopicRequest> requests = checkedRequests(admin, fanOut);
            var previews = previews(admin, fanOut, requests, (host, change) -> previewOrAudit(admin, host, change));
            reviewer.accept(consequencesOf(admin, fanOut, previews));
            return execute(admin, fanOut, requests);
        };
    }

    /** Returns an operation that only reports the steps of the brokers' plan, and the consequences. */
    public ClusterChange dryRun() {
        return (admin, fanOut) -> {
            var previews = previews(admin, fanOut);
            if (request.getUnpin() && fanOut.hasGroupSelection()) {
                previewUnpinOnOwner(admin, previews.get(0).response().getTopic().getPartitionMap());
            }
            // The real run also succeeds without the skipped broker groups, which copy the settings later.
            fanOut.ignoreUnreachable();
            var json = JsonDocuments.newObject().put("name", request.getName());
            List<String> lines = consequencesOf(admin, fanOut, previews).stream()
                    .map(Notice::line)
                    .collect(Collectors.toCollection(ArrayList::new));
            lines.forEach(json.putArray("consequences")::add);
            List<String> steps = previews.stream()
                    .flatMap(host -> host.response().getStepsList().stream())
                    .distinct()
                    .toList();
            steps.forEach(json.putArray("steps")::add);
            steps.forEach(step -> lines.add(Notice.note(step).line()));
            return new ChangeResult("TopicChangePlan", json, "dry run: nothing was changed", lines);
        };
    }

    /** A part relays a real unpin to the owner of its map, which checks all parts. It does not relay a dry run. */
    private void previewUnpinOnOwner(AdminClient admin, PartitionMapInfo map) {
        var unpin = AlterTopicRequest.newBuilder()
                .setName(request.getName())
                .setUnpin(true)
                .setForceUnpin(request.getForceUnpin())
                .build();
        for (Group group : admin.groups()) {
            boolean isOwner = map.getGroupsList().indexOf(group.name()) == 0
                    && CreateTopic.find(admin, group, request.getName())
                            .filter(part ->
                                    part.getPartitionMap().getTopicUuid().equals(map.getTopicUuid()))
                            .isPresent();
            if (isOwner) {
                preview(admin, group, unpin);
            }
        }
    }

    public List<Notice> consequences(AdminClient admin, BrokerGroupFanOut fanOut) {
        return consequencesOf(admin, fanOut, previews(admin, fanOut));
    }

    private List<Notice> consequencesOf(
            AdminClient admin, BrokerGroupFanOut fanOut, List<GroupResult<AlterTopicResponse>> previews) {
        return TopicConsequences.of(request, addsQueues, previews, unselectedCopies(admin, fanOut));
    }

    /** Returns the available copies that will take a new retention or size limit from the selected broker groups. */
    private List<TopicInfo> unselectedCopies(AdminClient admin, BrokerGroupFanOut fanOut) {
        if (!fanOut.hasGroupSelection() || (request.getRetentionMillis() == 0 && !request.hasRetentionBytes())) {
            return List.of();
        }
        List<String> selected = fanOut.groups(admin).stream().map(Group::name).toList();
        List<Group> others = admin.groups().stream()
                .filter(group ->
                        !selected.contains(group.name()) && group.leaderId().isPresent())
                .toList();
        return CreateTopic.visibleCopies(admin, others, request.getName());
    }

    /** Asks a host to validate a change and to estimate its effects. An older broker only returns the topic. */
    public static AlterTopicResponse preview(AdminClient admin, Group host, AlterTopicRequest change) {
        return sendPreview(admin, host, change, /* audited= */ false);
    }

    /** Repeats a rejected preview for the audit log. The change itself might succeed by then, without a review. */
    private static AlterTopicResponse previewOrAudit(AdminClient admin, Group host, AlterTopicRequest change) {
        return CommandFailure.emptyOnFailure(
                        failure -> failure.code().isPresent() && (failure.isPermanent() || failure.isNotFound()),
                        () -> preview(admin, host, change))
                .orElseGet(() -> sendPreview(admin, host, change, /* audited= */ true));
    }

    private static AlterTopicResponse sendPreview(
            AdminClient admin, Group host, AlterTopicRequest change, boolean audited) {
        var preview = TopicChangePlanner.previewRequest(change, audited);
        return admin.request(host, stub -> stub.alterTopic(preview));
    }

    private List<GroupResult<AlterTopicResponse>> previews(AdminClient admin, BrokerGroupFanOut fanOut) {
        return previews(admin, fanOut, checkedRequests(admin, fanOut), (host, change) -> preview(admin, host, change));
    }

    private List<GroupResult<AlterTopicResponse>> previews(
            AdminClient admin,
            BrokerGroupFanOut fanOut,
            Map<Group, AlterTopicRequest> requests,
            BiFunction<Group, AlterTopicRequest, AlterTopicResponse> preview) {
        var previews = fanOut.query(
                admin, List.copyOf(requests.keySet()), host -> preview.apply(host, requireNonNull(requests.get(host))));
        requireNeededGroups(fanOut);
        for (GroupResult<AlterTopicResponse> host : previews) {
            CommandFailure.rejectIfPresent(TopicChangePlanner.errorIfReservedSpaceIgnored(
                            request.getReserveBytes(),
                            host.group().name(),
                            host.response().getTopic())
                    .map(problem -> "nothing was changed: " + problem));
        }
        return previews;
    }

    private Map<Group, AlterTopicRequest> checkedRequests(AdminClient admin, BrokerGroupFanOut fanOut) {
        List<Group> groups = fanOut.groups(admin);
        Map<Group, AlterTopicRequest> requests = groups.size() == 1 && !addsQueues && !growsMap(admin, groups.get(0))
                ? Map.of(groups.get(0), request)
                : requestsByGroup(
                        currentSettings(admin, fanOut, groups), request, addsQueues, System.currentTimeMillis());
        admin.requireSupported(FeatureLevelCheck.of(request), requests.keySet());
        return requests;
    }

    /** If the topic cannot be described, the change itself reports the error. */
    private boolean growsMap(AdminClient admin, Group host) {
        return request.getQueueCount() != 0
                && (request.getPartitionGroupsCount() > 0
                        || CommandFailure.emptyOnFailure(
                                        CommandFailure::isRejected,
                                        () -> CreateTopic.find(admin, host, request.getName()))
                                .flatMap(found -> found)
                                .filter(TopicInfo::hasPartitionMap)
                                .isPresent());
    }

    private static boolean changesMap(AlterTopicRequest change) {
        return change.getPin()
                || change.getUnpin()
                || change.getPartitionCount() != 0
                || change.getPartitionGroupsCount() > 0;
    }

    private ChangeResult execute(AdminClient admin, BrokerGroupFanOut fanOut, Map<Group, AlterTopicRequest> requests) {
        Function<Group, AlterTopicResponse> send =
                host -> admin.request(host, stub -> stub.alterTopic(requests.get(host)));
        // If the owner rejects a change of the map, the other parts must keep their settings too.
        Map<Group, AlterTopicResponse> first = new HashMap<>();
        requests.entrySet().stream()
                .filter(host -> changesMap(host.getValue()))
                .limit(1)
                .forEach(owner -> first.put(owner.getKey(), send.apply(owner.getKey())));
        List<GroupResult<AlterTopicResponse>> replies = fanOut.applyChange(
                admin,
                fanOut.availableGroups(List.copyOf(requests.keySet())),
                host -> Optional.ofNullable(first.get(host)).orElseGet(() -> send.apply(host)));
        TopicSettingsByBrokerGroup after =
                first.values().stream().anyMatch(owner -> owner.getTopic().hasPartitionMap())
                        ? currentSettings(admin, fanOut, fanOut.groups(admin))
                        : TopicSettingsByBrokerGroup.of(replies, AlterTopicResponse::getTopic);
        if (TopicChangePlanner.toleratesDownGroups(request)) {
            fanOut.letUnreachableGroupsSyncLater(after.newestSettings().getChangedMillis());
        }
        CommandFailure.rejectIfPresent(
                request.getPin() && !after.isPinned(),
                "topic " + request.getName() + " was not pinned, because the brokers run an older version");
        return ChangeResult.of(after, List.of());
    }

    private TopicSettingsByBrokerGroup currentSettings(
            AdminClient admin, BrokerGroupFanOut fanOut, List<Group> groups) {
        List<GroupResult<TopicInfo>> places = fanOut.query(
                admin,
                groups,
                brokerGroup -> admin.forGroup(brokerGroup)
                        .describeTopic(request.getName(), false)
                        .getTopic());
        requireNeededGroups(fanOut);
        return new TopicSettingsByBrokerGroup(places);
    }

    private void requireNeededGroups(BrokerGroupFanOut fanOut) {
        if (!TopicChangePlanner.toleratesDownGroups(request)) {
            fanOut.requireAllAvailable("may have queues of topic " + request.getName() + ", so nothing was changed");
        }
    }

    /**
     * Splits the change into one request for each broker group that hosts the topic.
     *
     * @param more whether the queue count is added to the current count instead of replacing it
     */
    static Map<Group, AlterTopicRequest> requestsByGroup(
            TopicSettingsByBrokerGroup topic, AlterTopicRequest change, boolean more, long nowMillis) {
        SortedMap<String, TopicInfo> places = new TreeMap<>();
        topic.results().forEach(place -> places.put(place.group().name(), place.response()));
        int queues =
                change.getQueueCount() + (more ? TopicChangePlanner.queueCount(change.getType(), places.values()) : 0);
        TopicChangePlanner planner =
                new TopicChangePlanner(change.toBuilder().setQueueCount(queues).build(), places);
        CommandFailure.rejectIfPresent(planner.validationError());
        Map<String, AlterTopicRequest> byName = planner.requestsByBrokerGroup(topic.groups(), nowMillis);
        Map<Group, AlterTopicRequest> requests = new LinkedHashMap<>();
        topic.groups().forEach(group -> requests.put(group, byName.get(group.name())));
        return requests;
    }
}
