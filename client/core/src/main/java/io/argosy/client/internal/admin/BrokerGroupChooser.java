package io.argosy.client.internal.admin;

import io.argosy.client.ClusterDescription;
import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Decides which broker groups an admin operation uses. */
public final class BrokerGroupChooser {

    private BrokerGroupChooser() {}

    /** Returns all broker groups by name. Admin operations treat an absent one like any other that is down. */
    public static List<Group> members(ClusterDescription cluster) {
        return Stream.concat(cluster.groups().stream(), cluster.absentGroups().stream())
                .sorted(Comparator.comparing(Group::name))
                .toList();
    }

    /** Returns the broker groups with a replica connected to a name server, or all groups if there are none. */
    public static List<Group> availableGroups(List<Group> groups) {
        List<Group> up = groups.stream()
                .filter(group -> group.replicas().stream().anyMatch(Replica::connected))
                .toList();
        return up.isEmpty() ? groups : up;
    }

    /** Returns the broker groups that accept new topics, or all groups if every one is being drained. */
    public static List<Group> nonDrainingGroups(List<Group> groups) {
        List<Group> staying = groups.stream().filter(group -> !group.leaving()).toList();
        return staying.isEmpty() ? groups : staying;
    }

    /**
     * Returns the broker groups that can host a new topic, best choice first. The order is the same as for an
     * auto-created topic, except that groups without a leader come last.
     */
    public static List<Group> candidatesForTopic(String topic, List<Group> groups) {
        return TopicPlacementPolicy.rankGroups(topic, nonDrainingGroups(groups), Group::name).stream()
                .sorted(Comparator.comparing(group -> group.leaderId().isEmpty()))
                .toList();
    }

    public static List<String> names(List<Group> groups) {
        return groups.stream().map(Group::name).toList();
    }
}
