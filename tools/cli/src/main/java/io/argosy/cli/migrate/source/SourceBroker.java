package io.argosy.cli.migrate.source;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;

/**
 * The replicas that share a RocketMQ broker name. Requests go to the master, and are retried for a limited time while
 * there is none.
 */
public interface SourceBroker {

    /** @param end the offset that the next message will get */
    record Bounds(long start, long end) {}

    record ConsumerOffset(String group, SourceQueue queue, long offset) {}

    /**
     * A connected consumer.
     *
     * @param topics the topics to which its consumer group subscribes, without retry topics
     */
    record Consumer(String clientId, String address, Set<String> topics, boolean usesPop, boolean broadcasts) {}

    String name();

    /**
     * Returns a number that grows whenever the connection to the master is replaced, as after a change or a restart of
     * the master. It sends no request. If it is the same before and after some requests, one process served them all.
     */
    long masterEpoch();

    /** Returns all topics by name, including system, retry and dead-letter topics. */
    NavigableMap<String, SourceTopic> topics();

    /** Returns the consumer groups by name, without those of RocketMQ itself. */
    NavigableMap<String, SourceConsumerGroup> consumerGroups();

    /** Returns all committed offsets, including those of retry topics, without those of RocketMQ's own groups. */
    List<ConsumerOffset> consumerOffsets();

    List<Consumer> consumers(String group);

    /**
     * Returns whether a POP request of the consumer group waits for messages of one of the queues. This shows the gRPC consumers
     * behind a proxy, which {@link #consumers} omits. The queue ID -1 stands for the requests that name no queue.
     */
    boolean hasWaitingPop(String group, List<SourceQueue> queues);

    /** Returns the offsets of a queue, even if its topic is sealed. Both are 0 if the queue never had a message. */
    Bounds bounds(SourceQueue queue);

    /** Returns the offsets of the queues, in their order. */
    default List<Bounds> bounds(List<SourceQueue> queues) {
        return queues.stream().map(this::bounds).toList();
    }

    /**
     * Reads up to {@code maxCount} consecutive messages, also from a sealed or write-only topic. It returns fewer if
     * they are large, and does not wait for new ones.
     */
    QueueRead read(SourceQueue queue, long offset, int maxCount);

    /** Replaces the settings of a topic on the master. The topic's attributes stay as they are. */
    void updateTopic(SourceTopic topic);

    /** Returns the addresses of the registered replicas that do not show all these settings yet. */
    List<String> replicasWithout(List<SourceTopic> topics);

    /** Returns the time of the master's clock, in milliseconds since the epoch. */
    long clockMillis();

    /** Returns the master's configuration, such as {@code fileReservedTime}. */
    Map<String, String> settings();

    /** Returns a new reader of the pending messages of these topics and consumer groups. It sends no request. */
    PendingMessages pending(Set<String> topics, Set<String> groups);
}
