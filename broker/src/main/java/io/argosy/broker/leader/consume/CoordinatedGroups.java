package io.argosy.broker.leader.consume;

/** The coordinator of Kafka consumer groups, as the {@link ConsumeService} sees it. Called on the event loop. */
public interface CoordinatedGroups {
    CoordinatedGroups NONE = new CoordinatedGroups() {};

    /** Loads or discards the members if the leadership has changed. */
    default void syncLeadership() {}

    /** Called every few seconds. */
    default void runMaintenance() {}

    /** Returns whether the consumer group has members, or had some whose removal is not in the log yet. */
    default boolean isInUse(String group) {
        return false;
    }

    /** Returns whether a member subscribes to the topic. Thread-safe. */
    default boolean isConsuming(String group, String topic) {
        return false;
    }
}
