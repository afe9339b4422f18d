package io.argosy.cli.groups;

import io.argosy.admin.AdminClient;
import io.argosy.admin.CommandFailure;
import io.argosy.admin.EachBrokerGroup;
import io.argosy.admin.EachBrokerGroup.Part;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.internal.NewestSettings;
import io.argosy.proto.v1.ConfigureGroupRequest;
import io.argosy.proto.v1.GroupSettingsInfo;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The settings of a consumer group in the broker groups that answer. */
final class GroupPlaces {
    /** Empty where there is no such consumer group. */
    private final Map<Group, Optional<ConfigureGroupRequest>> settings = new LinkedHashMap<>();

    GroupPlaces(List<Part<Optional<ConfigureGroupRequest>>> parts) {
        parts.forEach(part -> settings.put(part.group(), part.answer()));
    }

    static GroupPlaces of(AdminClient admin, EachBrokerGroup each, List<Group> groups, String name) {

        return new GroupPlaces(each.look(
                admin,
                groups,
                where -> CommandFailure.unlessMissing(
                        () -> admin.at(where).describeGroup(name).getSettings().getOwn())));
    }

    List<Group> answering() {
        return List.copyOf(settings.keySet());
    }

    /** Those that have the consumer group, or those that have not. */
    List<Group> having(boolean it) {
        return settings.keySet().stream()
                .filter(where -> at(where).isPresent() == it)
                .toList();
    }

    private Optional<ConfigureGroupRequest> at(Group where) {
        return settings.getOrDefault(where, Optional.empty());
    }

    /** The change for one broker group. Only one that says so creates a consumer group that none of them has. */
    ConfigureGroupRequest request(Group where, ConfigureGroupRequest change, long nowMillis) {
        List<ConfigureGroupRequest> all =
                settings.values().stream().flatMap(Optional::stream).toList();
        return NewestSettings.ofGroup(change, at(where), all, nowMillis).toBuilder()
                .setCreate(change.getCreate() || (at(where).isEmpty() && !all.isEmpty()))
                .build();
    }

    /** In these broker groups; creates the consumer group in those that lack it, if another one has it. */
    List<Part<GroupSettingsInfo>> change(
            AdminClient admin, EachBrokerGroup each, List<Group> groups, ConfigureGroupRequest change) {
        long nowMillis = System.currentTimeMillis();
        return each.change(
                admin,
                groups,
                where -> admin.ask(where, stub -> stub.configureGroup(request(where, change, nowMillis)))
                        .getSettings());
    }
}
