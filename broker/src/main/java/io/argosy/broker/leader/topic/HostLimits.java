package io.argosy.broker.leader.topic;

import io.argosy.broker.state.feature.FeatureLevel;
import io.argosy.broker.state.topic.TopicView;
import java.util.Optional;

/** The limits of this broker group, now or after planned changes. No method changes anything, and the defaults set no limit. */
@FunctionalInterface
public interface HostLimits {

    FeatureLevel features();

    /** Returns whether all broker groups can store partition maps. */
    default boolean allStoreMaps() {
        return false;
    }

    default boolean isDraining() {
        return false;
    }

    default boolean hasRoomForQueues(int more) {
        return true;
    }

    /** Returns why the reserve of a new or existing topic cannot change like this. */
    default Optional<String> reserveProblem(String topic, long currentBytes, long bytes) {
        return Optional.empty();
    }

    /** Returns why the caller cannot make the topic's stored messages undeletable. */
    default Optional<String> backlogProblem(TopicView before, TopicView after) {
        return Optional.empty();
    }

    /** Returns the unread records that Kafka consumers could miss without the pin. */
    default Optional<String> reasonNotToUnpin(TopicView topic) {
        return Optional.empty();
    }

    /** Returns a warning if the topic would nearly fill its share of the storage. */
    default Optional<String> spaceWarning(TopicView after) {
        return Optional.empty();
    }
}
