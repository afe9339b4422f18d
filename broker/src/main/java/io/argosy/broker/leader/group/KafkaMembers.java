package io.argosy.broker.leader.group;

/** The members of Kafka consumer groups, as the {@link ConsumerGroupRegistry} sees them. */
public interface KafkaMembers {

    /** Returns whether a member subscribes to the topic. Thread-safe. */
    boolean isConsuming(String group, String topic);

    /** Returns whether members may subscribe to the topic that another broker group has yet to report. Thread-safe. */
    boolean isAwaited(String group, String topic);

    /** Returns whether the consumer group may have members that another broker group has yet to report. Thread-safe. */
    boolean isAwaited(String group);

    /** Returns whether the consumer group has members, or had some whose removal is not in the log yet. Event loop only. */
    boolean isInUse(String group);
}
