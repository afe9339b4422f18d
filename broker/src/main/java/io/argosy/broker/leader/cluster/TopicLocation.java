package io.argosy.broker.leader.cluster;

import io.argosy.broker.api.BrokerError;
import io.argosy.broker.api.ErrorCode;
import io.argosy.broker.api.PartitionName;
import io.argosy.broker.leader.cluster.BrokerGroupNetwork.HostedTopic;
import io.argosy.broker.leader.cluster.ClusterView.Peer;
import io.argosy.wire.route.PartitionMap;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The broker groups that serve a topic to Kafka clients. With neither a part nor an error, the topic exists nowhere.
 *
 * @param parts the known parts, which have one topic UUID. Those of unresponsive broker groups come last
 * @param map the longest copy, or the {@link ProvisionalMap} of a spread topic. A topic without a map has one part
 */
public record TopicLocation(String name, List<Part> parts, Optional<PartitionMap> map, Optional<BrokerError> error) {

    /**
     * A topic in one broker group.
     *
     * @param brokerGroupUuid empty only while this replica does not know its broker group's UUID
     * @param peer empty for this broker group
     */
    public record Part(String brokerGroup, Optional<UUID> brokerGroupUuid, Optional<Peer> peer, HostedTopic topic) {

        /** Returns the ID by which Kafka clients know this topic. */
        public Optional<UUID> topicUuid() {
            return TopicLocator.uuidOf(brokerGroupUuid, topic);
        }

        /** Returns the UUID of the broker group; empty for this one. */
        public Optional<UUID> peerUuid() {
            return peer.map(other -> other.listing().uuid());
        }

        int mapSize() {
            return topic.partitionMap().map(PartitionMap::size).orElse(topic.queueCount());
        }

        int visibleCount() {
            return topic.partitionMap().map(PartitionMap::visibleCount).orElse(topic.queueCount());
        }
    }

    static TopicLocation of(String name, List<Part> parts) {
        var maps = parts.stream().flatMap(part -> part.topic.partitionMap().stream());
        return new TopicLocation(name, parts, maps.max(Comparator.comparingInt(PartitionMap::size)), Optional.empty());
    }

    public static TopicLocation failed(String name, BrokerError error) {
        return new TopicLocation(name, List.of(), Optional.empty(), Optional.of(error));
    }

    public boolean isMissing() {
        return parts.isEmpty() && error.isEmpty();
    }

    public boolean isPinned() {
        return !parts.isEmpty() && parts.get(0).topic.pinned();
    }

    /** Returns whether the topic exists, and a further copy or queue can still renumber its partitions. */
    public boolean canBeRenumbered() {
        return !parts.isEmpty() && !isServed();
    }

    /** Returns the broker group of partition 0. The topic must exist. */
    public String owner() {
        return map.map(PartitionMap::owner).orElseGet(() -> parts.get(0).brokerGroup);
    }

    /** Returns whether the topic is spread, and not all of its broker groups are known to store its map yet. */
    public boolean isProvisional() {
        return map.isPresent() && !isPinned();
    }

    /** Returns the location for records and offsets, which must not be stored under provisional partition numbers. */
    public TopicLocation forWrites() {
        return isProvisional() ? failed(name, partUnavailable(name)) : this;
    }

    /** Returns whether the topic is pinned, and its creation can no longer be undone. */
    public boolean isServed() {
        return isPinned() && parts.stream().anyMatch(part -> part.visibleCount() > 0);
    }

    public boolean hasLocalPart() {
        return !parts.isEmpty() && parts.get(0).peer.isEmpty();
    }

    /** @param peerUuid empty for this broker group */
    public boolean hasPartIn(Optional<UUID> peerUuid) {
        return parts.stream().anyMatch(part -> part.peerUuid().equals(peerUuid));
    }

    public Optional<UUID> topicUuid() {
        return parts.stream().findFirst().flatMap(Part::topicUuid);
    }

    /** Also counts the partitions that are not visible yet, because a client can have newer information. */
    public boolean hasPartition(int partition) {
        return partition >= 0 && parts.stream().anyMatch(part -> partition < part.mapSize());
    }

    /** Returns one partition of each broker group, even of those whose part is unknown. */
    public Stream<PartitionName> firstPartitions() {
        return map.map(known -> known.groups().stream()
                        .map(group -> known.partitionsOf(group).get(0)))
                .orElseGet(() -> Stream.of(0))
                .map(index -> new PartitionName(name, index));
    }

    /** Returns the partition's part if it is known. For a partition that the map lacks, this is the owner, which has the latest map. */
    public Optional<Part> partOf(int partition) {
        int index = map.isPresent() && partition >= 0 && partition < map.get().size() ? partition : 0;
        for (Part part : parts) {
            if (map.isEmpty() || (part.brokerGroup.equals(map.get().groupOf(index)) && index < part.mapSize())) {
                return Optional.of(part);
            }
        }
        return Optional.empty();
    }

    /** Returns why the partition's broker group cannot be asked. */
    public Optional<BrokerError> errorOf(int partition) {
        return map.isPresent() && partOf(partition).isEmpty() ? Optional.of(partUnavailable(name)) : error;
    }

    public static BrokerError partUnavailable(String topic) {
        return new BrokerError(
                ErrorCode.HA_NOT_AVAILABLE,
                "a broker group with partitions of topic " + topic
                        + " is unavailable, or does not have them yet; try again");
    }

    /**
     * Returns the number of partitions that clients see; empty if a client may have seen more, or if the topic is still being created.
     * The owner raises the number, and never beyond the length of any part's map.
     *
     * @param isReplicaCurrent whether this replica has applied all topic changes of its broker group
     */
    public OptionalInt partitionCount(boolean isReplicaCurrent) {
        int count = parts.stream().mapToInt(Part::visibleCount).max().orElse(0);
        boolean isCertain = map.isEmpty()
                || parts.stream()
                        .filter(part -> part.peer.map(Peer::responsive).orElse(isReplicaCurrent))
                        .anyMatch(part -> part.mapSize() <= count
                                || part.brokerGroup.equals(map.get().owner()));
        return count > 0 && isCertain ? OptionalInt.of(count) : OptionalInt.empty();
    }
}
