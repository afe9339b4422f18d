package io.argosy.admin.change;

import io.argosy.admin.AdminClient;
import io.argosy.admin.BrokerGroupFanOut;
import io.argosy.admin.BrokerGroupFanOut.GroupResult;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.format.ControlCharEscaper;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.admin.SettingsRequestBuilder;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.ConfigureGroupResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The settings of one consumer group as stored by each broker group. Broker groups that did not respond are left out.
 */
public final class GroupSettingsByBrokerGroup {
    /** The settings by broker group. A value is empty if the consumer group does not exist there. */
    private final Map<Group, Optional<ConfigureGroupRequest>> settings = new LinkedHashMap<>();

    GroupSettingsByBrokerGroup(List<GroupResult<Optional<ConfigureGroupRequest>>> parts) {
        parts.forEach(part -> settings.put(part.group(), part.answer()));
    }

    public static GroupSettingsByBrokerGroup of(
            AdminClient admin, BrokerGroupFanOut each, List<Group> groups, String name) {

        return new GroupSettingsByBrokerGroup(each.query(
                admin,
                groups,
                where -> CommandFailure.unlessMissing(
                        () -> admin.at(where).describeGroup(name).getSettings().getOwn())));
    }

    public List<Group> answering() {
        return List.copyOf(settings.keySet());
    }

    /**
     * Returns the broker groups that have the consumer group if the argument is true, and those that lack it if the
     * argument is false.
     */
    public List<Group> having(boolean it) {
        return settings.keySet().stream()
                .filter(where -> at(where).isPresent() == it)
                .toList();
    }

    private Optional<ConfigureGroupRequest> at(Group where) {
        return settings.getOrDefault(where, Optional.empty());
    }

    /**
     * Builds the request that changes a consumer group's settings in one broker group. If that broker group lacks the
     * consumer group, the request may also create the consumer group. It does so if the change is a creation, or if
     * another broker group has the consumer group.
     */
    ConfigureGroupRequest request(Group where, ConfigureGroupRequest change, long nowMillis) {
        List<ConfigureGroupRequest> all =
                settings.values().stream().flatMap(Optional::stream).toList();
        return SettingsRequestBuilder.ofGroup(change, at(where), all, nowMillis).toBuilder()
                .setCreate(change.getCreate() || (at(where).isEmpty() && !all.isEmpty()))
                .build();
    }

    /**
     * Applies the change in the given broker groups. Creates the consumer group where it is missing, if it exists in
     * another broker group.
     */
    public List<GroupResult<ConfigureGroupResponse>> change(
            AdminClient admin, BrokerGroupFanOut each, List<Group> groups, ConfigureGroupRequest change) {
        long nowMillis = System.currentTimeMillis();
        return each.change(
                admin,
                groups,
                where -> admin.ask(where, stub -> stub.configureGroup(request(where, change, nowMillis))));
    }

    /**
     * Fails if the consumer group has connected consumers in any broker group. Called before a deletion, because each
     * broker group checks only its own consumers. Otherwise some broker groups could delete the consumer group while
     * others refuse.
     */
    public static void requireNoConsumers(
            AdminClient admin, BrokerGroupFanOut each, List<Group> groups, String name, String consequence) {
        List<String> consumers = each
                .query(admin, groups, where -> admin.at(where).connectedClients(name))
                .stream()
                .flatMap(part -> part.answer().stream())
                .map(client -> ControlCharEscaper.shown(client.getClientId()))
                .distinct()
                .toList();
        each.requireAll(consequence);
        CommandFailure.rejectIf(
                !consumers.isEmpty(),
                "cannot delete consumer group " + name + " because its consumers are connected: "
                        + String.join(", ", consumers)
                        + "; stop them first. A consumer that was killed counts as connected for 2 minutes");
    }
}
