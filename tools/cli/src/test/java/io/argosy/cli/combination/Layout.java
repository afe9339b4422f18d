package io.argosy.cli.combination;

import io.argosy.cli.backup.Site;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** The broker groups of a cluster, and of the topic's partitions. Only g1 has three replicas, and so changes its leader. */
@SuppressWarnings("ImmutableEnumChecker") // The collections are unmodifiable.
enum Layout {
    ONE_BROKER_GROUP(List.of("g1"), List.of("g1", "g1"), Set.of()),
    REPLICATED_COORDINATOR(List.of("g1", "g2"), List.of("g2", "g1", "g2"), Set.of(1, 2, 3)),
    REPLICATED_PARTICIPANT(List.of("g2", "g1", "g3"), List.of("g1", "g3", "g1"), Set.of(1, 2));

    /** All broker groups, the coordinator first. */
    final List<String> brokerGroups;

    /** The IDs of the replicas that have {@code peer.plaintext}. */
    final Set<Integer> plaintextReplicas;

    private final List<String> groupByPartition;

    Layout(List<String> brokerGroups, List<String> groupByPartition, Set<Integer> plaintextReplicas) {
        this.plaintextReplicas = plaintextReplicas;
        this.brokerGroups = brokerGroups;
        this.groupByPartition = groupByPartition;
    }

    boolean isMapped() {
        return brokerGroups.size() > 1;
    }

    /** Returns the broker groups that have partitions, the owner of the map first. */
    List<String> hosts() {
        return groupByPartition.stream().distinct().toList();
    }

    List<Integer> partitions() {
        return IntStream.range(0, groupByPartition.size()).boxed().toList();
    }

    /** Returns the partitions of a broker group, indexed by queue ID. */
    List<Integer> partitionsOf(String group) {
        return partitions().stream()
                .filter(partition -> groupOf(partition).equals(group))
                .toList();
    }

    String groupOf(int partition) {
        return groupByPartition.get(partition);
    }

    int queueIdOf(int partition) {
        return partitionsOf(groupOf(partition)).indexOf(partition);
    }

    boolean hasFollowers(int partition) {
        return groupOf(partition).equals("g1");
    }

    static List<Site.Id> replicasOf(String group) {
        return IntStream.rangeClosed(1, group.equals("g1") ? 3 : 1)
                .mapToObj(replica -> new Site.Id(group, replica))
                .toList();
    }
}
