package io.argosy.broker.leader.cluster;

import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.TopicLocation.Part;
import io.argosy.wire.route.PartitionMap;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Derives the partition map of a spread topic from its copies, so that all brokers agree on it before it is stored (ADR 126).
 * The queues are numbered by the names of their broker groups, which is the order in which producers already hash keys.
 */
final class ProvisionalMap {
    private ProvisionalMap() {}

    /** Returns why Kafka clients cannot use these copies as one topic. */
    static Optional<String> obstacle(List<Part> copies) {
        if (copies.stream().anyMatch(copy -> copy.topic().excludesAutomaticMap())) {
            return Optional.of("it is a FIFO, priority or compacted topic");
        }
        if (copies.stream().mapToLong(copy -> copy.topic().queueCount()).sum() > PartitionMap.PARTITIONS_MAX) {
            return Optional.of("it has more than " + PartitionMap.PARTITIONS_MAX + " queues");
        }
        return Optional.empty();
    }

    /** Returns the copies as the parts of their map. The topic's UUID changes whenever a partition's queue does. */
    static TopicLocation locationOf(String name, List<Part> copies) {
        StringBuilder layout = new StringBuilder(name);
        List<String> groupByPartition = new ArrayList<>();
        for (Part copy :
                copies.stream().sorted(Comparator.comparing(Part::brokerGroup)).toList()) {
            HostedTopic topic = copy.topic();
            layout.append(' ').append(copy.brokerGroupUuid().map(UUID::toString).orElse(""));
            layout.append(' ').append(topic.topicId()).append(' ').append(topic.queueCount());
            groupByPartition.addAll(Collections.nCopies(topic.queueCount(), copy.brokerGroup()));
        }
        UUID uuid = UUID.nameUUIDFromBytes(layout.toString().getBytes(StandardCharsets.UTF_8));
        Optional<PartitionMap> map = Optional.of(PartitionMap.of(uuid, groupByPartition));
        List<Part> parts = new ArrayList<>();
        for (Part copy : copies) {
            var unpinned = new HostedTopic(copy.topic().topicId(), copy.topic().queueCount(), false, map);
            parts.add(new Part(copy.brokerGroup(), copy.brokerGroupUuid(), copy.peer(), unpinned));
        }
        return TopicLocation.of(name, parts);
    }
}
