package io.argosy.cli.combination;

import io.argosy.cli.backup.Site;
import io.argosy.embedded.topology.Topology;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** The broker groups of a cluster, and of the topic's partitions. Only a broker group with three replicas changes its leader. */
@SuppressWarnings("ImmutableEnumChecker") // The collections are unmodifiable.
enum Layout {
    ONE_BROKER_GROUP(Topology.ofReplicas(3), List.of("g1"), List.of("g1", "g1"), Set.of()),
    REPLICATED_COORDINATOR(Topology.ofReplicas(3, 1), List.of("g1", "g2"), List.of("g2", "g1", "g2"), Set.of(1, 2, 3)),
    REPLICATED_PARTICIPANT(
            Topology.ofReplicas(3, 1, 1), List.of("g2", "g1", "g3"), List.of("g1", "g3", "g1"), Set.of(1, 2)),
    BOTH_REPLICATED(Topology.ofReplicas(3, 3), List.of("g2", "g1"), List.of("g1", "g2", "g1"), Set.of(2, 3));

    final Topology topology;

    /** All broker groups, the coordinator first. */
    final List<String> brokerGroups;

    /** The IDs of the replicas that have {@code peer.plaintext}. */
    final Set<Integer> plaintextReplicas;

    private final List<String> groupByPartition;

    Layout(
            Topology topology,
            List<String> brokerGroups,
            List<String> groupByPartition,
            Set<Integer> plaintextReplicas) {
        this.topology = topology;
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

    String coordinator() {
        return brokerGroups.get(0);
    }

    /** Returns all broker groups except the coordinator. */
    List<String> participants() {
        return brokerGroups.subList(1, brokerGroups.size());
    }

    /** Returns the broker groups with three replicas. Each of them has partitions. */
    List<String> replicatedGroups() {
        return brokerGroups.stream()
                .filter(group -> topology.group(group).replicaCount() > 1)
                .toList();
    }

    List<String> replicatedParticipants() {
        return participants().stream().filter(replicatedGroups()::contains).toList();
    }

    List<Site.Id> replicasOf(String group) {
        return topology.group(group).replicas().stream()
                .map(replica -> new Site.Id(group, replica))
                .toList();
    }
}
