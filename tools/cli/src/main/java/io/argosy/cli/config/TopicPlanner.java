package io.argosy.cli.config;

import static io.argosy.cli.config.ConfigSchema.BROKER_GROUP_COUNT_SETTING;
import static io.argosy.cli.config.ConfigSchema.BROKER_GROUP_SETTING;
import static io.argosy.cli.config.ConfigSchema.QUEUE_COUNT_SETTING;
import static io.argosy.cli.config.ConfigSchema.RESERVED_SPACE;
import static io.argosy.cli.config.ConfigSchema.TOPICS;
import static io.argosy.cli.config.ConfigSchema.TOPIC_TYPE_SETTING;

import io.argosy.admin.AdminClient;
import io.argosy.admin.Sleeper;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.broker.state.feature.Feature;
import io.argosy.broker.state.topic.TopicLimits;
import io.argosy.cli.config.ClusterState.TopicState;
import io.argosy.cli.config.DesiredConfig.Resource;
import io.argosy.cli.topics.TopicBrokerGroupSpreader;
import io.argosy.cli.topics.TopicUsageProbe;
import io.argosy.client.internal.admin.BrokerGroupChooser;
import io.argosy.client.internal.admin.TopicChangePlanner;
import io.argosy.client.internal.admin.TopicParts;
import io.argosy.proto.v1.AlterTopicRequest;
import io.argosy.proto.v1.ClientInfo;
import io.argosy.proto.v1.DeleteTopicRequest;
import io.argosy.proto.v1.PlannedChange;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicType;
import io.argosy.wire.access.AccessPermission;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.name.ShellQuoting;
import io.argosy.wire.route.PartitionMap;
import io.argosy.wire.route.TopicPlacementPolicy;
import io.argosy.wire.topic.TopicValues;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Plans the changes to topics: their creation, their broker groups, their settings and their deletion. */
record TopicPlanner(AdminClient admin, ClusterState cluster, ChangeRunner runner, Plan plan) {

    void addStepsToPlan() {
        Map<String, TopicState> existing = cluster.topics();
        // Lower reserves first, so that one file can move reserved space from one topic to another.
        List<Runnable> later = new ArrayList<>();
        plan.desired()
                .resources(TOPICS)
                .forEach((name, desired) -> planTopic(desired, existing.getOrDefault(name, TopicState.ABSENT), later));
        later.forEach(Runnable::run);

        List<String> prunable = plan.namesManagedByCaller(
                AccessPermission.Resource.TOPIC,
                existing.keySet().stream()
                        .filter(ResourceNames::creatableBySend)
                        .toList());
        var probe = new TopicUsageProbe(System::nanoTime, Sleeper::sleep, runner::printNote);
        for (String name : plan.namesToPrune(TOPICS, prunable, topic -> reasonNotToPrune(topic, probe))) {
            plan.requireManageAccess(AccessPermission.Resource.TOPIC, name);
            List<String> hosts = existing.getOrDefault(name, TopicState.ABSENT).brokerGroupsWithQueues();
            plan.addStep(
                    Change.deletion(TOPICS, name),
                    Plan.changeForEachBrokerGroup(
                            hosts, PlannedChange.newBuilder().setDeleteTopic(name)),
                    () -> delete(name));
        }
    }

    private static boolean lowersReservedSpace(
            Resource<TopicState, AlterTopicRequest.Builder> desired, TopicState current) {
        return desired.get(RESERVED_SPACE)
                .filter(reserve -> reserve.value() < current.settings().getReserveBytes())
                .isPresent();
    }

    /**
     * Returns why {@code --prune} must not delete the topic, or empty if it is not in use. Brokers report
     * only a limited number of topics per client, so a client that exceeds this number is assumed to use every topic.
     */
    private Optional<String> reasonNotToPrune(String topic, TopicUsageProbe probe) {
        return plan.findClientUsing(client -> client.getTopicsList().contains(topic))
                .or(() -> cluster.clients().stream()
                        .filter(ClientInfo::getMoreTopics)
                        .findFirst()
                        .map(client -> "the connected client " + ControlCharEscaper.escape(client.getClientId())
                                + " uses more topics than the brokers list. If it does not use this one, run 'argosy"
                                + " topic delete " + topic + "'"))
                .or(() -> probe.describeUsageIfInUse(
                                topic, !plan.options().checkOnly(), () -> cluster.describeTopicUsage(topic))
                        .map(use -> use + ". To delete it anyway, run 'argosy topic delete "
                                + ShellQuoting.quoteLastArgument(topic) + "'"));
    }

    /** Adds a step that lowers the topic's reserve at once, and leaves any other step to {@code later}. */
    private void planTopic(
            Resource<TopicState, AlterTopicRequest.Builder> desired, TopicState current, List<Runnable> later) {
        if (!current.exists() && !ResourceNames.creatableBySend(desired.name())) {
            runner.printNote("note: topic " + desired.name()
                    + " is skipped, because the brokers have not created it yet; apply the file again when it exists");
            return;
        }
        var changed = desired.changedValues(current);
        plan.addConsequences(
                () -> new TopicUpdate(cluster, runner, desired, current, hostingBrokerGroups(desired, current))
                        .consequences());
        if (current.exists() && changed.isEmpty()) {
            return;
        }
        plan.requireManageAccess(AccessPermission.Resource.TOPIC, desired.name());
        List<String> hosts = hostingBrokerGroups(desired, current);
        Optional<String> problem = findProblem(desired, current, hosts);
        if (problem.isPresent()) {
            plan.addProblem(desired.location() + ": topic " + desired.name() + ": " + problem.get());
        } else if (!lowersReservedSpace(desired, current)) {
            later.add(() -> addStepToPlan(desired, changed, current, hosts));
        } else if (current.brokerGroupsWithoutTopic(hosts).isEmpty()) {
            addStepToPlan(desired, changed, current, hosts);
        } else {
            // The topic frees a reserve in its current broker groups, but needs one in the added broker groups.
            var settings = TopicUpdate.withoutQueuePlacement(desired);
            addStepToPlan(settings, settings.changedValues(current), current, current.hostingBrokerGroups());
            var placement = changed.stream()
                    .filter(TopicUpdate::isQueuePlacementSetting)
                    .toList();
            later.add(() -> addStepToPlan(desired, placement, current, hosts));
        }
    }

    private void addStepToPlan(
            Resource<TopicState, AlterTopicRequest.Builder> desired,
            List<Setting.Value<TopicState, AlterTopicRequest.Builder, ?>> shown,
            TopicState current,
            List<String> hosts) {
        TopicUpdate update = new TopicUpdate(cluster, runner, desired, current, hosts);
        plan.planChange(TOPICS, desired, current.exists(), current, shown)
                .ifPresent(change -> plan.addStep(
                        change, plan.options().checkOnly() ? Map.of() : update.plannedChanges(), update::run));
    }

    /**
     * Returns the broker groups that will host the topic. If the configuration file names none, these are the topic's
     * current broker groups, plus automatically chosen ones up to the configured count.
     */
    private List<String> hostingBrokerGroups(
            Resource<TopicState, AlterTopicRequest.Builder> desired, TopicState current) {
        Optional<List<String>> named = desired.get(BROKER_GROUP_SETTING).map(Setting.Value::value);
        if (named.isPresent()) {
            return named.get();
        }
        int count = desired.get(BROKER_GROUP_COUNT_SETTING)
                .map(Setting.Value::value)
                .orElse(1);
        List<String> hosts = new ArrayList<>(current.hostingBrokerGroups());
        for (String name : BrokerGroupChooser.names(
                BrokerGroupChooser.candidatesForTopic(desired.name(), cluster.brokerGroups()))) {
            if (hosts.size() < count && !hosts.contains(name)) {
                hosts.add(name);
            }
        }
        return hosts;
    }

    private Optional<String> findProblem(
            Resource<TopicState, AlterTopicRequest.Builder> desired, TopicState current, List<String> hosts) {
        TopicType type = desired.get(TOPIC_TYPE_SETTING)
                .map(Setting.Value::value)
                .orElse(current.settings().getType());
        Optional<Integer> queues = desired.get(QUEUE_COUNT_SETTING).map(Setting.Value::value);
        if (type == TopicType.TOPIC_TYPE_PRIORITY
                && desired.get(TOPIC_TYPE_SETTING).isPresent()
                && !current.commonType().equals(Optional.of(type))) {
            plan.requireFeatureLevel(
                    desired.location() + ": topic " + desired.name() + ": type priority",
                    Feature.PRIORITY_TOPICS.level());
            if (hosts.size() > 1 && queues.isEmpty() && !canKeepQueuesAsLevels(current, hosts)) {
                return Optional.of(TopicPlacementPolicy.SAME_LEVELS_REASON + ": specify queues");
            }
        }
        if (TopicUpdate.usesPartitionMap(desired, current, hosts)) {
            plan.requireFeatureLevel(
                    desired.location() + ": topic " + desired.name() + ": a pin on several broker groups",
                    Feature.PARTITION_MAPS.level());
            return brokerGroupsProblem(desired, current, hosts).or(() -> partitionMapProblem(type, queues, current));
        }
        return singleHostProblem(desired, current, hosts)
                .or(() -> brokerGroupsProblem(desired, current, hosts))
                .or(() -> expansionProblem(desired, type, current, hosts))
                .or(() -> queues.flatMap(count -> queueCountError(count, type, current, hosts)));
    }

    /** Unless broker groups are added, only the changed values count, so that a topic that exists twice can get other settings. */
    private static Optional<String> singleHostProblem(
            Resource<TopicState, AlterTopicRequest.Builder> desired, TopicState current, List<String> hosts) {
        if (hosts.size() <= 1) {
            return Optional.empty();
        }
        var topic = TopicInfo.newBuilder();
        if (!current.brokerGroupsWithoutTopic(hosts).isEmpty()) {
            topic.setType(current.settings().getType())
                    .setCompaction(current.settings().getCompaction());
        }
        var change = AlterTopicRequest.newBuilder();
        desired.changedValues(current).forEach(value -> value.applyTo(change));
        return TopicPlacementPolicy.singleHostReason(TopicValues.of(change).writeTo(topic));
    }

    private static Optional<String> partitionMapProblem(TopicType type, Optional<Integer> queues, TopicState current) {
        if (type != TopicType.TOPIC_TYPE_NORMAL) {
            return Optional.of("a pinned topic on several broker groups must be of type normal");
        }
        int min = current.queueCount(type);
        return queues.filter(count -> count < min || count > PartitionMap.PARTITIONS_MAX)
                .map(count -> "queues must be from " + Math.max(1, min) + " to " + PartitionMap.PARTITIONS_MAX
                        + ", not " + count);
    }

    private static boolean canKeepQueuesAsLevels(TopicState current, List<String> hosts) {
        var change = AlterTopicRequest.newBuilder()
                .setType(TopicType.TOPIC_TYPE_PRIORITY)
                .build();
        return current.brokerGroupsWithoutTopic(hosts).isEmpty()
                && new TopicChangePlanner(change, current.byBrokerGroup())
                        .validationError()
                        .isEmpty();
    }

    private Optional<String> brokerGroupsProblem(
            Resource<TopicState, AlterTopicRequest.Builder> desired, TopicState current, List<String> hosts) {
        int count = desired.get(BROKER_GROUP_COUNT_SETTING)
                .map(Setting.Value::value)
                .orElse(hosts.size());
        if (desired.get(BROKER_GROUP_SETTING).isPresent() && count != hosts.size()) {
            return Optional.of("groups is " + count + ", but broker-group lists " + hosts + "; remove one of the two");
        }
        if (!hosts.containsAll(current.hostingBrokerGroups()) || count < hosts.size()) {
            return Optional.of("the topic is hosted on " + current.hostingBrokerGroups()
                    + ", and a broker group cannot be removed from a topic; correct broker-group or groups");
        }
        List<String> available = BrokerGroupChooser.names(BrokerGroupChooser.nonDrainingGroups(cluster.brokerGroups()));
        return available.containsAll(current.brokerGroupsWithoutTopic(hosts)) && count == hosts.size()
                ? Optional.empty()
                : Optional.of("the file asks for " + (count > hosts.size() ? count + " broker groups" : hosts)
                        + ", but the broker groups that accept topics are " + available);
    }

    private Optional<String> expansionProblem(
            Resource<TopicState, AlterTopicRequest.Builder> desired,
            TopicType type,
            TopicState current,
            List<String> hosts) {
        List<String> added = current.brokerGroupsWithoutTopic(hosts);
        boolean changesLevels = (type == TopicType.TOPIC_TYPE_PRIORITY)
                != (current.settings().getType() == TopicType.TOPIC_TYPE_PRIORITY);
        if (current.exists() && !added.isEmpty() && changesLevels) {
            return Optional.of(
                    "the type cannot change to or from priority while broker groups are added; apply one change at a time");
        }
        if (!current.exists() || added.isEmpty()) {
            return Optional.empty();
        }
        TopicInfo whenSpread = current.settings().toBuilder()
                .setType(type)
                .setOrdered(TopicUpdate.staysOrdered(desired, current))
                .clearCompaction()
                .build();
        return TopicBrokerGroupSpreader.rejectionForOlderBrokers(admin, whenSpread, cluster.brokerGroups(added));
    }

    private static Optional<String> queueCountError(
            int queues, TopicType type, TopicState current, List<String> hosts) {
        int min = current.queueCount(type)
                + (type == TopicType.TOPIC_TYPE_PRIORITY
                        ? 0
                        : current.brokerGroupsWithoutTopic(hosts).size());
        if (queues < min) {
            return Optional.of("queues must be at least " + min + ", not " + queues + ", because "
                    + (queues < current.queueCount(type)
                            ? "queues cannot be removed"
                            : "each broker group needs at least one queue"));
        }
        return queues > (long) TopicLimits.QUEUES_MAX * hosts.size()
                ? Optional.of("a topic can have at most " + TopicLimits.QUEUES_MAX + " queues in each broker group")
                : Optional.empty();
    }

    private void delete(String name) {
        DeleteTopicRequest request =
                DeleteTopicRequest.newBuilder().setName(name).build();
        var parts = TopicParts.of(
                cluster.topic(name).byBrokerGroup().entrySet(),
                Map.Entry::getKey,
                part -> part.getValue().getPartitionMap());
        runner.runOnBrokerGroups(
                List.of(),
                fanOut -> fanOut.sendChange(
                        admin, cluster.brokerGroups(parts.owners()), stub -> stub.deleteTopic(request)));
    }
}
