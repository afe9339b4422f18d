package io.argosy.broker.leader.group;

/** What the {@link ConsumerGroupRegistry} needs to know about the members of Kafka consumer groups. */
public interface KafkaMembers {

    /** Returns whether a member subscribes to the topic. Thread-safe. */
    boolean isConsuming(String group, String topic);

    /** Returns whether the consumer group has members, or had some whose removal is not in the log yet. Event loop only. */
    boolean isInUse(String group);
}
