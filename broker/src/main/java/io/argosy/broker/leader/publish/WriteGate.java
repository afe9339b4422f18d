package io.argosy.broker.leader.publish;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.topic.TopicView;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Decides whether the broker currently accepts new messages. Implementations must be thread-safe and cheap, because
 * every send calls them.
 */
@FunctionalInterface
public interface WriteGate {

    /** Returns the error text for clients if all topics reject messages; otherwise empty. */
    Optional<String> rejectionReason();

    /** Returns the error text for clients if this particular topic rejects messages; otherwise empty. */
    default Optional<String> rejectionReason(TopicView topic) {
        return Optional.empty();
    }

    /** Replaces both checks above for a send to a compacted topic that consists only of tombstones. */
    default Optional<String> tombstoneRejectionReason(TopicView topic) {
        return rejectionReason().or(() -> rejectionReason(topic));
    }

    /**
     * Replaces {@link #rejectionReason(TopicView)} for a message that moves to a dead-letter queue.
     *
     * @param origin the name of the topic that the message was sent to
     */
    default Optional<String> deadLetterRejectionReason(TopicView deadLetters, String origin) {
        return rejectionReason(deadLetters);
    }

    /** Returns why a dead letter must not be redriven now. A redrive passes the other checks, because it normally frees its own space. */
    default Optional<String> redriveRejectionReason(int deadLetterTopicId, TopicView destination) {
        return Optional.empty();
    }

    /** Runs the response to a stored send: at once, or later on another thread if producers must slow down. */
    default void respondWithThrottling(int topicId, int sizeBytes, Runnable response) {
        response.run();
    }

    /** Wraps the listener of a send's proposal, so that a success passes through {@link #respondWithThrottling}. */
    default <R> Consumer<Outcome<R>> withThrottling(int topicId, int sizeBytes, Consumer<Outcome<R>> listener) {
        return outcome -> {
            if (outcome.isDone()) {
                respondWithThrottling(topicId, sizeBytes, () -> listener.accept(outcome));
            } else {
                listener.accept(outcome);
            }
        };
    }
}
