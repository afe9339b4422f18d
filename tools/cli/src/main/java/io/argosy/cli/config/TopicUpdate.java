package io.argosy.cli.config;

import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.AlterTopic;
import io.argosy.admin.change.CreateTopic;
import io.argosy.admin.change.TopicConsequences;
import io.argosy.cli.config.ClusterState.TopicState;
import io.argosy.cli.config.DesiredConfig.Resource;
import io.argosy.cli.topics.TopicBrokerGroupSpreader;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.client.internal.admin.TopicChangePlanner;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.AlterTopicResponse;
import io.argosy.proto.v1.PlannedChange;
import io.argosy.proto.v1.SpreadTopicRequest;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.error.Notice;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.topic.TopicValues;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Creates, spreads or alters one topic so that it matches a configuration file.
 *
 * @param hostingBrokerGroups the broker groups that host the topic afterwards
 */
record TopicUpdate(
        ClusterState cluster,
        ChangeRunner runner,
        Resource<TopicState, AlterTopicRequest.Builder> desiredTopic,
        TopicState oldState,
        List<String> hostingBrokerGroups) {

    /** Returns whether the value decides the number of the topic's queues or their broker groups. */
    static boolean isQueuePlacementSetting(Setting.Value<?, ?, ?> value) {
        return List.of(
                        ConfigSchema.QUEUE_COUNT_SETTING.name(),
                        ConfigSchema.BROKER_GROUP_SETTING.name(),
                        ConfigSchema.BROKER_GROUP_COUNT_SETTING.name())
                .contains(value.setting().name());
    }

    static Resource<TopicState, AlterTopicRequest.Builder> withoutQueuePlacement(
            Resource<TopicState, AlterTopicRequest.Builder> topic) {
        return new Resource<>(
                topic.name(),
                topic.location(),
                topic.directory(),
                topic.values().stream()
                        .filter(value -> !isQueuePlacementSetting(value))
                        .toList());
    }

    static boolean usesPartitionMap(
            Resource<TopicState, AlterTopicRequest.Builder> desired, TopicState current, List<String> hosts) {
        // An unpinned copy beside a pinned topic is a conflict, not a part.
        boolean pinned = current.isPinned()
                && (current.byBrokerGroup().size() == 1 || current.settings().hasPartitionMap());
        return hosts.size() > 1
                && desired.get(ConfigSchema.PIN_SETTING)
                        .map(Setting.Value::value)
                        .orElse(pinned);
    }

    /** Returns whether the topic is ordered while it is spread. A file gives up the order before a spread, and sets it afterwards. */
    static boolean staysOrdered(Resource<TopicState, AlterTopicRequest.Builder> desired, TopicState current) {
        var declared = AlterTopicRequest.newBuilder().setOrdered(true);
        desired.values().forEach(value -> value.applyTo(declared));
        return current.settings().getOrdered() && declared.getOrdered();
    }

    private boolean usesPartitionMap() {
        return usesPartitionMap(desiredTopic, oldState, hostingBrokerGroups);
    }

    /** Returns what {@link #run} changes in each broker group. */
    Map<String, PlannedChange> plannedChanges() {
        AlterTopicRequest request = buildAlterRequest(oldState);
        if (!oldState.exists()) {
            return plannedCreations(request);
        }
        Map<String, PlannedChange> effects = new HashMap<>();
        List<String> added = usesPartitionMap() ? List.of() : oldState.brokerGroupsWithoutTopic(hostingBrokerGroups);
        Map<String, SpreadTopicRequest> spreads = new HashMap<>();
        addedHostsByQueueCount(added).forEach((queues, hosts) -> {
            SpreadTopicRequest spread = TopicBrokerGroupSpreader.buildRequest(
                    runner.admin(),
                    new BrokerGroupFanOut(runner::printNote),
                    desiredTopic.name(),
                    cluster.brokerGroups(oldState.hostingBrokerGroups()),
                    queues);
            hosts.forEach(host -> spreads.put(host, spread));
        });
        SortedMap<String, TopicInfo> places = new TreeMap<>(oldState.byBrokerGroup());
        spreads.forEach((host, spread) -> places.put(host, spread.getLike()));
        new TopicChangePlanner(request, places)
                .requestsByBrokerGroup(cluster.brokerGroups(), 0)
                .forEach((host, alter) -> effects.put(
                        host,
                        added.contains(host)
                                ? plannedAlteration(Objects.requireNonNull(spreads.get(host)), alter)
                                : PlannedChange.newBuilder().setTopic(alter).build()));
        if (usesPartitionMap()) {
            PartitionMap map = mapAfter(request);
            for (String host : map.groups()) {
                int queues = map.partitionsOf(host).size();
                effects.put(host, plannedPart(request, effects.get(host), queues));
            }
        }
        return effects;
    }

    private Map<String, PlannedChange> plannedCreations(AlterTopicRequest request) {
        List<String> order = BrokerGroupChooser.names(
                BrokerGroupChooser.candidatesForTopic(desiredTopic.name(), cluster.brokerGroups(hostingBrokerGroups)));
        List<Integer> shares =
                TopicChangePlanner.initialQueueCounts(request.getType(), request.getQueueCount(), order.size());
        var creation = request.toBuilder().addAllPartitionGroups(usesPartitionMap() ? order : List.of());
        Map<String, PlannedChange> effects = new HashMap<>();
        // A count of 0 selects the default. A map with fewer partitions than broker groups has no part in the last
        // ones.
        for (int i = 0; i < order.size() && (shares.get(i) > 0 || request.getQueueCount() == 0); i++) {
            creation.setQueueCount(shares.get(i));
            effects.put(
                    order.get(i), PlannedChange.newBuilder().setTopic(creation).build());
        }
        return effects;
    }

    /** Returns the partition map that the owner will store, apart from its UUID. */
    private PartitionMap mapAfter(AlterTopicRequest request) {
        List<String> hostsOfQueues = new ArrayList<>();
        oldState.byBrokerGroup()
                .forEach((host, copy) -> hostsOfQueues.addAll(Collections.nCopies(copy.getQueueCount(), host)));
        PartitionMap current = oldState.settings().hasPartitionMap()
                ? new PartitionMap(oldState.settings().getPartitionMap())
                : PartitionMap.of(new UUID(0, 0), hostsOfQueues);
        List<String> eligible = BrokerGroupChooser.names(BrokerGroupChooser.nonDrainingGroups(cluster.brokerGroups()));
        return current.grownTo(request.getQueueCount(), request.getPartitionGroupsList(), eligible::contains);
    }

    /** @param alteration null for a new part, which counts against quotas and reserves like a new topic */
    private PlannedChange plannedPart(AlterTopicRequest request, @Nullable PlannedChange alteration, int queues) {
        if (alteration != null) {
            return alteration.toBuilder().setPartQueueCount(queues).build();
        }
        var part = AlterTopicRequest.newBuilder().setName(desiredTopic.name()).setQueueCount(queues);
        long reserveBytes = request.hasReserveBytes()
                ? request.getReserveBytes()
                : oldState.settings().getReserveBytes();
        if (reserveBytes != 0) {
            part.setReserveBytes(reserveBytes);
        }
        return PlannedChange.newBuilder()
                .setTopic(part)
                .setPartQueueCount(queues)
                .build();
    }

    List<Notice> consequences() {
        // An unchanged when-full is explained too, because the file promises an effect that it may not have.
        var declared = AlterTopicRequest.newBuilder();
        desiredTopic.values().forEach(value -> value.applyTo(declared));
        var request = buildAlterRequest(oldState).toBuilder()
                .setWhenFull(declared.getWhenFull())
                .build();
        if (!oldState.exists() || desiredTopic.changedValues(oldState).isEmpty()) {
            return TopicConsequences.ofSettings(oldState.settings(), request);
        }
        var previews = cluster.brokerGroups(oldState.brokerGroupsWithQueues()).stream()
                .map(host -> new GroupResult<>(host, preview(host, request)))
                .toList();
        List<Notice> lines = new ArrayList<>(TopicConsequences.of(request, false, previews, List.of()));
        if (previews.size() == 1 && hostingBrokerGroups.size() > 1 && !usesPartitionMap()) {
            lines.addAll(TopicConsequences.ofSecondHost(List.of(desiredTopic.name())));
        }
        return lines;
    }

    /** The brokers have accepted the whole plan, but can reject a single change that depends on an earlier step. */
    private AlterTopicResponse preview(Group host, AlterTopicRequest request) {
        var settings = request.toBuilder().clearQueueCount().build();
        return CommandFailure.emptyOnFailure(
                        CommandFailure::isRejected, () -> AlterTopic.preview(runner.admin(), host, settings))
                .orElseGet(() -> AlterTopicResponse.newBuilder()
                        .setTopic(oldState.byBrokerGroup().get(host.name()))
                        .build());
    }

    private PlannedChange plannedAlteration(SpreadTopicRequest spread, AlterTopicRequest alter) {
        TopicInfo.Builder like = TopicValues.of(alter)
                .writeTo(spread.getLike().toBuilder())
                .clearType()
                .setOrdered(staysOrdered(desiredTopic, oldState));
        like.setQueueCount(Math.max(like.getQueueCount(), alter.getQueueCount()));
        return PlannedChange.newBuilder()
                .setSpread(spread.toBuilder().setLike(like))
                .build();
    }

    void run() {
        List<String> added = oldState.brokerGroupsWithoutTopic(hostingBrokerGroups);
        if (!oldState.exists()) {
            create(buildAlterRequest(oldState));
        } else if (!added.isEmpty() && !usesPartitionMap()) {
            // The added broker groups copy the settings, and may not accept the old type or reserve.
            var settings = buildAlterRequest(cluster.topic(desiredTopic.name())).toBuilder()
                    .clearQueueCount();
            if (settings.getOrdered()) {
                settings.clearOrdered();
            }
            alter(settings.build());
            addedHostsByQueueCount(added)
                    .forEach((queues, hosts) -> runner.runOnBrokerGroups(
                            List.of(),
                            fanOut -> TopicBrokerGroupSpreader.spread(
                                    runner.admin(),
                                    fanOut,
                                    desiredTopic.name(),
                                    cluster.brokerGroups(oldState.hostingBrokerGroups()),
                                    cluster.brokerGroups(hosts),
                                    queues,
                                    /* dryRun= */ false)));
        }
        alter(buildAlterRequest(added.isEmpty() ? oldState : cluster.topic(desiredTopic.name())));
    }

    private Map<OptionalInt, List<String>> addedHostsByQueueCount(List<String> added) {
        return added.stream()
                .collect(Collectors.groupingBy(
                        host -> addedQueues(host, added), LinkedHashMap::new, Collectors.toList()));
    }

    /** Returns the queues for an added broker group, rounded down. The remaining queues are added afterwards. */
    private OptionalInt addedQueues(String host, List<String> added) {
        int queues = buildAlterRequest(oldState).getQueueCount();
        int moreQueues = queues - oldState.queueCount(TopicType.TOPIC_TYPE_UNSPECIFIED);
        // The replacement of a host of an ordered topic needs that host's count.
        Map<String, Integer> listed = oldState.settings().getOtherHostQueuesMap();
        int listedQueues =
                added.stream().mapToInt(each -> listed.getOrDefault(each, 0)).sum();
        if (listed.containsKey(host)
                && staysOrdered(desiredTopic, oldState)
                && (queues == 0 || listedQueues <= moreQueues)) {
            return OptionalInt.of(listed.get(host));
        }
        return queues == 0 || oldState.settings().getType() == TopicType.TOPIC_TYPE_PRIORITY
                ? OptionalInt.empty()
                : OptionalInt.of(Math.min(queues / hostingBrokerGroups.size(), moreQueues / added.size()));
    }

    private AlterTopicRequest buildAlterRequest(TopicState current) {
        AlterTopicRequest.Builder request = AlterTopicRequest.newBuilder().setName(desiredTopic.name());
        desiredTopic.changedValues(current).forEach(value -> value.applyTo(request));
        boolean partitionsBecomeLevels = request.getType() == TopicType.TOPIC_TYPE_PRIORITY
                && current.byBrokerGroup().size() > 1
                && current.settings().hasPartitionMap();
        if (partitionsBecomeLevels
                || current.queueCount(request.getType()) != current.queueCount(TopicType.TOPIC_TYPE_UNSPECIFIED)) {
            // The number of queues has another meaning with the new type, even if it is unchanged.
            desiredTopic.get(ConfigSchema.QUEUE_COUNT_SETTING).ifPresent(queues -> queues.applyTo(request));
        }
        if (current.exists() && usesPartitionMap()) {
            request.addAllPartitionGroups(current.brokerGroupsWithoutTopic(hostingBrokerGroups));
        }
        return request.build();
    }

    private void alter(AlterTopicRequest request) {
        if (!request.toBuilder().clearName().build().equals(AlterTopicRequest.getDefaultInstance())) {
            runner.apply(new AlterTopic(request, false), List.of());
        }
    }

    private void create(AlterTopicRequest settings) {
        int queues = settings.getQueueCount();
        var create = new CreateTopic(
                settings.getName(), queues == 0 ? null : queues, hostingBrokerGroups.size(), settings, true);
        runner.apply(usesPartitionMap() ? create.pinned() : create, hostingBrokerGroups);
    }
}
