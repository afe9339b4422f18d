package io.argosy.broker.leader.publish;

import io.argosy.broker.state.topic.TopicView;
import java.util.Optional;

/** Whether messages are taken right now. Any thread, for each request: must be cheap. */
@FunctionalInterface
public interface WriteGate {

    WriteGate OPEN = Optional::empty;

    /** Why no topic takes any, for the client to read; empty if they do. */
    Optional<String> closed();

    /** Why this topic takes none, although others do. */
    default Optional<String> closed(TopicView topic) {
        return Optional.empty();
    }
}
