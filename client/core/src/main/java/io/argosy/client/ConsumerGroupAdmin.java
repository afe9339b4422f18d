package io.argosy.client;

import io.argosy.client.internal.admin.BrokerGroupAdmin.ListedGroup;
import io.argosy.client.internal.admin.FeatureLevelCheck;
import io.argosy.client.internal.admin.SettingsRequestBuilder;
import io.argosy.proto.v1.AdminGrpc;
import io.argosy.proto.v1.ClientInfo;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ConfigureGroupResponse;
import io.argosy.proto.v1.DeleteGroupRequest;
import io.argosy.proto.v1.DescribeGroupRequest;
import io.argosy.proto.v1.DescribeGroupResponse;
import io.argosy.proto.v1.GroupSettingsInfo;
import io.argosy.proto.v1.SeekGroupRequest;
import io.argosy.proto.v1.SeekGroupResponse;
import io.argosy.proto.v1.SoughtQueue;
import io.argosy.proto.v2.Code;
import io.argosy.wire.name.ResourceNames;
import io.argosy.wire.protocol.ConfigureGroupRequests;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/** Implements the consumer group operations of {@link ArgosyAdmin}. */
record ConsumerGroupAdmin(AdminBrokerGroupTargets targets) {

    boolean create(ConfigureGroupRequest request) {
        AdminBrokerGroupTargets.Cluster cluster = targets.describeCluster();
        if (!describeInEachBrokerGroup(cluster.availableGroups(), request.getName())
                .isEmpty()) {
            return false;
        }
        applySettings(cluster, Map.of(), request);
        return true;
    }

    void alter(ConfigureGroupRequest request) {
        AdminBrokerGroupTargets.Cluster cluster = targets.describeCluster();
        Map<String, DescribeGroupResponse> places =
                describeInEachBrokerGroup(cluster.availableGroups(), request.getName());
        if (places.isEmpty()) {
            cluster.requireAllAvailable("no other broker group has consumer group " + request.getName());
            throw AdminBrokerGroupTargets.groupNotFound(request.getName());
        }
        applySettings(cluster, places, request);
    }

    /**
     * Applies a consumer group's new settings in all broker groups that are up. Broker groups that are down copy the
     * settings from the others when they return.
     */
    private void applySettings(
            AdminBrokerGroupTargets.Cluster cluster,
            Map<String, DescribeGroupResponse> places,
            ConfigureGroupRequest request) {
        targets.requireSupported(FeatureLevelCheck.of(request), cluster.availableGroups());
        List<GroupSettingsInfo> responses = configure(cluster.availableGroups(), places, request);
        if (SettingsRequestBuilder.wasAllFailPolicyIgnored(request, responses)) {
            throw new ArgosyException.Refused(
                    "some brokers are too old for ifAllFail and have changed only the other settings: upgrade them",
                    Code.UNSUPPORTED_VALUE);
        }
        if (SettingsRequestBuilder.wasAckTimeoutIgnored(request, responses)) {
            throw new ArgosyException.Refused(
                    "some brokers are too old for ackTimeout and have changed only the other settings: upgrade them",
                    Code.UNSUPPORTED_VALUE);
        }
        if (responses.stream().allMatch(response -> response.getOwn().getChangedMillis() == 0)) {
            cluster.requireAllAvailable("the broker groups that have the change are too old to forward it");
        }
    }

    /**
     * Sends a consumer group's settings to the given broker groups, and returns the resulting settings of each.
     *
     * @param places the consumer group's description from each broker group where it already exists; the other broker
     *     groups create it
     */
    private List<GroupSettingsInfo> configure(
            List<String> brokerGroups, Map<String, DescribeGroupResponse> places, ConfigureGroupRequest change) {
        Map<String, ConfigureGroupRequest> own = new TreeMap<>();
        places.forEach((where, group) -> own.put(where, group.getSettings().getOwn()));
        long nowMillis = targets.calls().now().toEpochMilli();
        Function<String, ConfigureGroupRequest> request = where -> ConfigureGroupRequests.forBrokerGroup(
                change, Optional.ofNullable(own.get(where)), own.values(), nowMillis);
        String what = "configuring consumer group " + change.getName();
        Map<String, ConfigureGroupResponse> done = new TreeMap<>(
                targets.sendToEachBrokerGroup(brokerGroups, AdminGrpc.getConfigureGroupMethod(), request, what));
        // The create request fails in any broker group where a connecting consumer has just auto-created the consumer
        // group. In those broker groups, update the existing settings instead.
        done.putAll(targets.sendToEachBrokerGroup(
                brokerGroups.stream().filter(where -> !done.containsKey(where)).toList(),
                AdminGrpc.getConfigureGroupMethod(),
                request.andThen(first -> first.toBuilder().setCreate(false).build()),
                what));
        return done.values().stream().map(ConfigureGroupResponse::getSettings).toList();
    }

    boolean delete(String name) {
        // Query all broker groups first, so that nothing is deleted if one of them is unreachable.
        List<String> brokerGroups = targets.brokerGroups();
        Set<String> places = describeInEachBrokerGroup(brokerGroups, name).keySet();
        if (brokerGroups.size() > 1) {
            places.forEach(where -> requireNoConsumer(where, name));
        }
        DeleteGroupRequest request =
                DeleteGroupRequest.newBuilder().setName(name).build();
        // A broker group can have retries of a consumer group that has stored no offset there.
        return !targets.sendToEachBrokerGroup(
                        brokerGroups,
                        AdminGrpc.getDeleteGroupMethod(),
                        any -> request,
                        "deleting consumer group " + name)
                .isEmpty();
    }

    /**
     * Throws if the consumer group has consumers that are connected to the given broker group. Before deleting a
     * consumer group, the caller runs this check on every broker group. Otherwise the deletion could succeed in some
     * broker groups and fail in others.
     */
    private void requireNoConsumer(String brokerGroup, String name) {
        List<ClientInfo> consumers =
                targets.adminForBrokerGroup(brokerGroup, "listing consumers").connectedClients(name);
        if (!consumers.isEmpty()) {
            throw new ArgosyException.Refused(
                    "consumer group " + name + " has connected consumers, such as "
                            + consumers.get(0).getClientId()
                            + "; stop them first. A killed consumer stays listed for 2 minutes",
                    Code.PRECONDITION_FAILED_VALUE);
        }
    }

    Optional<GroupDescription> describe(String name) {
        return describeInEachBrokerGroup(targets.brokerGroups(), name).entrySet().stream()
                .map(place -> GroupDescription.of(
                        place.getKey(), place.getValue(), targets.calls().now()))
                .reduce(GroupDescription::merge);
    }

    /**
     * Asks the given broker groups to describe a consumer group, and returns the responses by broker group name. Broker
     * groups that do not know the consumer group are left out.
     */
    Map<String, DescribeGroupResponse> describeInEachBrokerGroup(List<String> brokerGroups, String name) {
        DescribeGroupRequest request =
                DescribeGroupRequest.newBuilder().setName(name).build();
        return targets.sendToEachBrokerGroup(
                brokerGroups, AdminGrpc.getDescribeGroupMethod(), any -> request, "describing consumer group " + name);
    }

    List<GroupLag> list() {
        Map<String, GroupLag> all = new TreeMap<>();
        for (String brokerGroup : targets.brokerGroups()) {
            for (ListedGroup group : targets.adminForBrokerGroup(brokerGroup, "listing consumer groups")
                    .groups("", true)) {
                // Hide the internal consumer groups whose only purpose is to track which dead-letter messages were sent
                // back to their topics.
                if (!group.name().startsWith(ResourceNames.REDRIVE_PREFIX)) {
                    all.merge(group.name(), GroupLag.of(group.statistics().orElseThrow()), GroupLag::merge);
                }
            }
        }
        return List.copyOf(all.values());
    }

    /** Resets a consumer group's offsets for one topic, in all broker groups that host the topic. */
    ArgosyAdmin.Sought seek(SeekGroupRequest request) {
        List<String> brokerGroups = targets.brokerGroups();
        List<String> withTopic = List.copyOf(new TopicAdmin(targets)
                .describeInEachBrokerGroup(brokerGroups, request.getTopic())
                .keySet());
        if (withTopic.isEmpty()) {
            throw AdminBrokerGroupTargets.topicNotFound(request.getTopic());
        }
        Map<String, DescribeGroupResponse> knowing = describeInEachBrokerGroup(brokerGroups, request.getGroup());
        if (knowing.isEmpty()) {
            throw AdminBrokerGroupTargets.groupNotFound(request.getGroup());
        }
        // A broker group may host the topic without knowing the consumer group yet. Create the consumer group there
        // first. Otherwise the offset reset would skip those queues, and consumers would read them from the beginning.
        configure(
                withTopic.stream().filter(where -> !knowing.containsKey(where)).toList(),
                knowing,
                ConfigureGroupRequest.newBuilder().setName(request.getGroup()).build());
        String what = "resetting the offsets of consumer group " + request.getGroup();
        Collection<SeekGroupResponse> responses = targets.sendToEachBrokerGroup(
                        withTopic, AdminGrpc.getSeekGroupMethod(), any -> request, what)
                .values();
        List<SoughtQueue> queues = responses.stream()
                .flatMap(response -> response.getQueuesList().stream())
                .toList();
        return new ArgosyAdmin.Sought(
                queues.stream().mapToLong(SoughtQueue::getAgain).sum(),
                queues.stream().mapToLong(SoughtQueue::getSkipped).sum()
                        + responses.stream()
                                .mapToLong(SeekGroupResponse::getSkippedRetries)
                                .sum());
    }
}
