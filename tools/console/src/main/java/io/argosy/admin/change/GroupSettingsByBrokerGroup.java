package io.argosy.admin.change;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ConfigureGroupResponse;
import io.argosy.wire.protocol.ConfigureGroupRequests;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The settings of one consumer group in each broker group that responded. */
public final class GroupSettingsByBrokerGroup {
    /** The settings by broker group. A value is empty if the consumer group does not exist there. */
    private final Map<Group, Optional<ConfigureGroupRequest>> settings = new LinkedHashMap<>();

    GroupSettingsByBrokerGroup(List<GroupResult<Optional<ConfigureGroupRequest>>> parts) {
        parts.forEach(part -> settings.put(part.group(), part.response()));
    }

    public static GroupSettingsByBrokerGroup of(
            AdminClient admin, BrokerGroupFanOut fanOut, List<Group> groups, String name) {

        return new GroupSettingsByBrokerGroup(fanOut.query(
                admin,
                groups,
                brokerGroup -> CommandFailure.emptyIfNotFound(() -> admin.forGroup(brokerGroup)
                        .describeGroup(name)
                        .getSettings()
                        .getOwn())));
    }

    public List<Group> respondingGroups() {
        return List.copyOf(settings.keySet());
    }

    /** Returns the broker groups that have the consumer group, or with {@code false} those that lack it. */
    public List<Group> filterByConsumerGroupPresence(boolean present) {
        return settings.keySet().stream()
                .filter(brokerGroup -> settingsIn(brokerGroup).isPresent() == present)
                .toList();
    }

    private Optional<ConfigureGroupRequest> settingsIn(Group brokerGroup) {
        return settings.getOrDefault(brokerGroup, Optional.empty());
    }

    /**
     * Builds the request that changes a consumer group's settings in one broker group. If that broker group lacks the
     * consumer group, the request may also create the consumer group. It does so if the change is a creation, or if
     * another broker group has the consumer group.
     */
    ConfigureGroupRequest buildRequest(Group brokerGroup, ConfigureGroupRequest change, long nowMillis) {
        List<ConfigureGroupRequest> all =
                settings.values().stream().flatMap(Optional::stream).toList();
        return ConfigureGroupRequests.forBrokerGroup(change, settingsIn(brokerGroup), all, nowMillis).toBuilder()
                .setCreate(change.getCreate() || (settingsIn(brokerGroup).isEmpty() && !all.isEmpty()))
                .build();
    }

    /**
     * Applies the change in the given broker groups. Creates the consumer group where it is missing, if it exists in
     * another broker group.
     */
    public List<GroupResult<ConfigureGroupResponse>> applyChange(
            AdminClient admin, BrokerGroupFanOut fanOut, List<Group> groups, ConfigureGroupRequest change) {
        long nowMillis = System.currentTimeMillis();
        return fanOut.applyChange(
                admin,
                groups,
                brokerGroup -> admin.request(
                        brokerGroup, stub -> stub.configureGroup(buildRequest(brokerGroup, change, nowMillis))));
    }

    /**
     * Fails if the consumer group has connected consumers in any broker group. Called before a deletion, because each
     * broker group checks only its own consumers. Otherwise some broker groups could delete the consumer group while
     * others refuse.
     */
    public static void requireNoConsumers(
            AdminClient admin, BrokerGroupFanOut fanOut, List<Group> groups, String name, String consequence) {
        List<String> consumers =
                fanOut
                        .query(
                                admin,
                                groups,
                                brokerGroup -> admin.forGroup(brokerGroup).connectedClients(name))
                        .stream()
                        .flatMap(part -> part.response().stream())
                        .map(client -> ControlCharEscaper.escape(client.getClientId()))
                        .distinct()
                        .toList();
        fanOut.requireAllAvailable(consequence);
        CommandFailure.rejectIfPresent(
                !consumers.isEmpty(),
                "cannot delete consumer group " + name + " because its consumers are connected: "
                        + String.join(", ", consumers)
                        + "; stop them first. A consumer that was killed counts as connected for 2 minutes");
    }
}
