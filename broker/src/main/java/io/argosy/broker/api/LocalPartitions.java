package io.argosy.broker.api;

import io.argosy.broker.state.topic.TopicView;
import io.argosy.wire.route.PartitionMap;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Translates between the partitions of one topic and its queues in this broker group. Immutable. */
public final class LocalPartitions {

    /** For a topic without a partition map, whose queues have the numbers of its partitions. */
    public static final LocalPartitions ALL = new LocalPartitions("", null);

    /** For a topic that only other broker groups serve. */
    public static final LocalPartitions NONE = new LocalPartitions("", null);

    private final String brokerGroup;
    private final @Nullable PartitionMap map;

    private LocalPartitions(String brokerGroup, @Nullable PartitionMap map) {
        this.brokerGroup = brokerGroup;
        this.map = map;
    }

    /** @param topic the topic in that broker group */
    public static LocalPartitions of(String brokerGroup, TopicView topic) {
        return topic.partitionMap()
                .map(map -> new LocalPartitions(brokerGroup, map))
                .orElse(ALL);
    }

    public static LocalPartitions of(String brokerGroup, PartitionMap map) {
        return new LocalPartitions(brokerGroup, map);
    }

    /** Returns the ID of the partition's queue, which need not exist. Each partition of another broker group has a negative ID. */
    public int queueIdOf(int partition) {
        if (this == ALL || partition < 0) {
            return partition;
        }
        return map == null ? ~partition : map.queueOf(brokerGroup, partition).orElse(~partition);
    }

    /** See {@link #queueIdOf}. */
    public QueueName queueOf(PartitionName partition) {
        return new QueueName(partition.topic(), queueIdOf(partition.index()));
    }

    /** Returns whether a client must ask another broker group for the partition. */
    public boolean isElsewhere(int partition) {
        return partition >= 0 && (map == null || partition < map.size()) && queueIdOf(partition) < 0;
    }

    /** Returns the partitions of these queues. Omits a queue that the map lacks. */
    public IntStream partitionsOf(IntStream queueIds) {
        List<Integer> byQueue = map == null ? List.of() : map.partitionsOf(brokerGroup);
        return this == ALL
                ? queueIds
                : queueIds.filter(id -> id < byQueue.size()).map(byQueue::get);
    }
}
