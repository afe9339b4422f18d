package io.argosy.client.internal.admin;

import io.argosy.client.ClusterDescription.Group;
import io.argosy.client.ClusterDescription.Replica;
import io.argosy.wire.route.TopicPlacementPolicy;
import java.util.Comparator;
import java.util.List;

/** Decides which broker groups an admin operation uses. */
public final class BrokerGroupChooser {

    private BrokerGroupChooser() {}

    /** Returns the broker groups that are connected to a name server; all of them if none is. */
    public static List<Group> up(List<Group> groups) {
        List<Group> up = groups.stream()
                .filter(group -> group.replicas().stream().anyMatch(Replica::connected))
                .toList();
        return up.isEmpty() ? groups : up;
    }

    /** Returns the broker groups that accept new topics: those that are not being drained; all of them if all are. */
    public static List<Group> staying(List<Group> groups) {
        List<Group> staying = groups.stream().filter(group -> !group.leaving()).toList();
        return staying.isEmpty() ? groups : staying;
    }

    /** Returns the broker groups that can host a new topic, in the order of automatic creation, with leaderless ones last. */
    public static List<Group> hostsFor(String topic, List<Group> groups) {
        return TopicPlacementPolicy.order(topic, staying(groups), Group::name).stream()
                .sorted(Comparator.comparing(group -> group.leaderId().isEmpty()))
                .toList();
    }

    public static List<String> names(List<Group> groups) {
        return groups.stream().map(Group::name).toList();
    }
}
