package io.argosy.cli.config;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.change.GroupSettingsByBrokerGroup;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.BrokerGroupAdmin;
import io.argosy.client.internal.admin.SettingsRequestBuilder;
import io.argosy.client.internal.admin.TopicChangePlanner;
import io.argosy.proto.v1.ClientInfo;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.DescribeCallerRequest;
import io.argosy.proto.v1.DescribeTopicRequest;
import io.argosy.proto.v1.DescribeTopicResponse;
import io.argosy.proto.v1.TopicInfo;
import io.argosy.proto.v1.TopicPermission;
import io.argosy.proto.v1.TopicType;
import io.argosy.proto.v1.WhenFull;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.SettingDefaults;
import io.argosy.wire.topic.TopicSetting;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the current configuration of a cluster. Every method fails unless all broker groups respond and have a leader,
 * because the resources of a missing broker group would appear not to exist.
 */
final class ClusterState {

    /** The current settings of one topic in each broker group that hosts it. */
    record TopicState(SortedMap<String, TopicInfo> byBrokerGroup) {

        /**
         * Stands for a topic that does not exist. Its settings are the built-in defaults; settings whose default
         * depends on the broker's configuration are left unset.
         */
        static final TopicState ABSENT = new TopicState(new TreeMap<>());

        private static final TopicInfo DEFAULTS = TopicInfo.newBuilder()
                .setType(TopicType.TOPIC_TYPE_NORMAL)
                .setDedupWindowMillis(SettingDefaults.DEDUP_WINDOW.toMillis())
                .setWhenFull(WhenFull.WHEN_FULL_DELETE_OLDEST)
                .setPermission(TopicPermission.TOPIC_PERMISSION_READ_WRITE)
                .build();

        boolean exists() {
            return !byBrokerGroup.isEmpty();
        }

        boolean isPinned() {
            return byBrokerGroup.values().stream().anyMatch(TopicInfo::getPinned);
        }

        /** Returns empty if the copies differ in their type, which broker groups do not synchronize. */
        Optional<TopicType> commonType() {
            boolean differs = byBrokerGroup.values().stream()
                            .map(TopicInfo::getType)
                            .filter(type -> type != TopicType.TOPIC_TYPE_UNSPECIFIED)
                            .distinct()
                            .count()
                    > 1;
            return differs ? Optional.empty() : Optional.of(settings().getType());
        }

        /** Returns empty if the copies differ in the setting, and none has the change time with which it would replace the others. */
        Optional<Long> commonValue(TopicSetting setting) {
            TopicInfo newest = settings();
            long value = setting.type().normalize(setting.valueIn(newest));
            boolean replacesOthers = newest.getChangedMillis() != 0
                    && byBrokerGroup.values().stream()
                            .allMatch(copy -> copy.getPartialChangeMillis() < newest.getChangedMillis());
            boolean differs = !replacesOthers
                    && byBrokerGroup.values().stream()
                            .map(copy -> DEFAULTS.toBuilder().mergeFrom(copy).build())
                            .anyMatch(copy -> setting.type().normalize(setting.valueIn(copy)) != value);
            return differs ? Optional.empty() : Optional.of(value);
        }

        /** Returns empty if the topic does not exist, or if its copies differ in their priority levels. */
        Optional<Integer> commonQueueCount() {
            return exists() && !TopicChangePlanner.haveDifferentLevels(byBrokerGroup.values())
                    ? Optional.of(queueCount(TopicType.TOPIC_TYPE_UNSPECIFIED))
                    : Optional.empty();
        }

        /** Includes the broker groups that only added partitions will use. */
        List<String> hostingBrokerGroups() {
            return Stream.concat(byBrokerGroup.keySet().stream(), settings().getPartitionMap().getGroupsList().stream())
                    .distinct()
                    .sorted()
                    .toList();
        }

        List<String> brokerGroupsWithQueues() {
            return List.copyOf(byBrokerGroup.keySet());
        }

        /** Returns those of the broker groups that do not host the topic. */
        List<String> brokerGroupsWithoutTopic(List<String> brokerGroups) {
            return brokerGroups.stream()
                    .filter(name -> !hostingBrokerGroups().contains(name))
                    .toList();
        }

        /** See {@link TopicChangePlanner#queueCount}. */
        int queueCount(TopicType newType) {
            return TopicChangePlanner.queueCount(newType, byBrokerGroup.values());
        }

        /**
         * Returns the topic's settings. If its broker groups disagree, returns the most recently changed settings,
         * which the other broker groups will eventually copy.
         */
        TopicInfo settings() {
            return exists()
                    ? DEFAULTS.toBuilder()
                            .mergeFrom(SettingsRequestBuilder.newestSettingsOf(byBrokerGroup.values()))
                            .build()
                    : DEFAULTS;
        }
    }

    private final AdminClient admin;
    private final BrokerGroupFanOut fanOut;
    private final List<Group> brokerGroups;
    private @Nullable List<ClientInfo> clients;

    ClusterState(AdminClient admin, BrokerGroupFanOut fanOut) {
        this.admin = admin;
        this.fanOut = fanOut;
        this.brokerGroups = admin.groups();
    }

    List<Group> brokerGroups() {
        return brokerGroups;
    }

    List<Group> brokerGroups(List<String> names) {
        return brokerGroups.stream()
                .filter(group -> names.contains(group.name()))
                .toList();
    }

    /** Returns the lowest feature level of any broker group. */
    int featureLevel() {
        return queryAll(this::featureLevelAt).stream()
                .mapToInt(GroupResult::response)
                .min()
                .orElseThrow();
    }

    /** Older brokers report their level only in a replica's description, which needs a permission on the cluster. */
    private int featureLevelAt(Group brokerGroup) {
        return CommandFailure.emptyOnFailure(
                        CommandFailure::isUnsupported,
                        () -> admin.request(
                                        brokerGroup,
                                        stub -> stub.describeCaller(DescribeCallerRequest.getDefaultInstance()))
                                .getFeatureLevel())
                .filter(level -> level != 0)
                .orElseGet(() -> admin.describeBrokerGroup(brokerGroup).getFeatureLevelInForce());
    }

    /** Describes the use of a topic in each broker group that hosts it. */
    List<GroupResult<DescribeTopicResponse>> describeTopicUsage(String name) {
        var request = DescribeTopicRequest.newBuilder()
                .setName(name)
                .setWithUse(true)
                .setWithClients(true)
                .build();
        return queryAll(brokerGroup -> admin.request(brokerGroup, stub -> stub.describeTopic(request)));
    }

    /** Returns all topics by name, including the dead-letter and retry topics. */
    SortedMap<String, TopicState> topics() {
        SortedMap<String, TopicState> topics = new TreeMap<>();
        for (GroupResult<List<TopicInfo>> part :
                queryAll(brokerGroup -> admin.forGroup(brokerGroup).topics())) {
            for (TopicInfo topic : part.response()) {
                topics.computeIfAbsent(topic.getName(), name -> new TopicState(new TreeMap<>()))
                        .byBrokerGroup()
                        .put(part.group().name(), topic);
            }
        }
        return topics;
    }

    TopicState topic(String name) {
        SortedMap<String, TopicInfo> byBrokerGroup = new TreeMap<>();
        queryAll(brokerGroup -> CommandFailure.emptyIfNotFound(() ->
                        admin.forGroup(brokerGroup).describeTopic(name, false).getTopic()))
                .forEach(part -> part.response()
                        .ifPresent(topic -> byBrokerGroup.put(part.group().name(), topic)));
        return new TopicState(byBrokerGroup);
    }

    /** Returns the names of the consumer groups, except those that the brokers and tools use internally. */
    SortedSet<String> groupNames() {
        SortedSet<String> names = new TreeSet<>();
        queryAll(brokerGroup -> admin.forGroup(brokerGroup).groups("", false))
                .forEach(part -> part.response().forEach(group -> names.add(group.name())));
        names.removeIf(ClusterState::isInternalGroup);
        return names;
    }

    boolean hasGroup(String name) {
        return !GroupSettingsByBrokerGroup.of(admin, fanOut, brokerGroups, name)
                .filterByConsumerGroupPresence(true)
                .isEmpty();
    }

    static boolean isInternalGroup(String name) {
        return name.startsWith(ResourceNames.REDRIVE_PREFIX) || ResourceNames.isToolConsumerGroup(name);
    }

    /**
     * Returns the explicitly set settings of the selected consumer groups. If broker groups disagree, the newest
     * settings win. Sends one request per consumer group to each broker group.
     */
    SortedMap<String, ConfigureGroupRequest> consumerGroups(Predicate<String> selected) {
        BinaryOperator<ConfigureGroupRequest> newer =
                BinaryOperator.maxBy(Comparator.comparingLong(ConfigureGroupRequest::getChangedMillis));
        SortedMap<String, ConfigureGroupRequest> groups = new TreeMap<>();
        queryAll(brokerGroup -> consumerGroupsIn(admin.forGroup(brokerGroup), selected))
                .forEach(part -> part.response().forEach((name, settings) -> groups.merge(name, settings, newer)));
        return groups;
    }

    private static SortedMap<String, ConfigureGroupRequest> consumerGroupsIn(
            BrokerGroupAdmin broker, Predicate<String> selected) {
        SortedMap<String, ConfigureGroupRequest> groups = new TreeMap<>();
        broker.groups("", false).stream()
                .map(BrokerGroupAdmin.ListedGroup::name)
                .filter(selected)
                .forEach(name -> CommandFailure.emptyIfNotFound(() -> broker.describeGroup(name))
                        .ifPresent(group -> groups.put(name, group.getSettings().getOwn())));
        return groups;
    }

    /** Returns the clients that are connected to the cluster. The list is fetched on the first call and then cached. */
    List<ClientInfo> clients() {
        if (clients == null) {
            clients = queryAll(brokerGroup -> admin.forGroup(brokerGroup).connectedClients("")).stream()
                    .flatMap(part -> part.response().stream())
                    .toList();
        }
        return clients;
    }

    <T> List<GroupResult<T>> queryAll(Function<Group, T> request) {
        List<GroupResult<T>> parts = fanOut.queryWithLeaderCheck(admin, brokerGroups, request);
        fanOut.requireAllAvailable(
                "this command needs the configuration of every broker group",
                "or run 'argosy broker-group forget' if it is permanently lost");
        return parts;
    }
}
