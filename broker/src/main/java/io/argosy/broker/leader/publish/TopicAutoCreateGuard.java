package io.argosy.broker.leader.publish;

import io.argosy.wire.route.RouteSource.TopicQueues;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The information about other broker groups that the leader needs before it auto-creates a topic. */
@FunctionalInterface
public interface TopicAutoCreateGuard {

    /** A guard that allows every topic to be auto-created, for a cluster with a single broker group. */
    TopicAutoCreateGuard NONE = (topic, listener) -> listener.accept(Optional.empty());

    /**
     * Checks whether this broker group may create the topic. It must not if another broker group hosts the topic or is
     * responsible for creating new topics.
     *
     * @param listener receives the error text for the client, or empty if creation is allowed; called once, immediately
     *     or on another thread
     */
    void checkTopicCreation(String topic, Consumer<Optional<String>> listener);

    /**
     * Returns the consumer groups that read the topic in another broker group before that broker group failed and was
     * removed. Includes only consumer groups that are configured to start at the latest offset.
     */
    default List<String> formerConsumerGroups(String topic) {
        return List.of();
    }

    /** Returns the other broker groups that are currently known to host the topic. */
    default List<TopicQueues> placements(String topic) {
        return List.of();
    }
}
