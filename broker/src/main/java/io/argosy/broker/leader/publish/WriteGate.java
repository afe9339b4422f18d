package io.argosy.broker.leader.publish;

import io.argosy.broker.state.topic.TopicView;
import java.util.Optional;

/**
 * Decides whether the broker currently accepts new messages. Implementations must be thread-safe and cheap, because
 * every send calls them.
 */
@FunctionalInterface
public interface WriteGate {

    /** Returns the error text for clients if all topics reject messages; otherwise empty. */
    Optional<String> closed();

    /** Returns the error text for clients if this particular topic rejects messages; otherwise empty. */
    default Optional<String> closed(TopicView topic) {
        return Optional.empty();
    }
}
