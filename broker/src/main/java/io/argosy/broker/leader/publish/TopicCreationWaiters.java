package io.argosy.broker.leader.publish;

import io.argosy.broker.leader.core.CommandProposer.Outcome;
import io.argosy.broker.state.topic.TopicView;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the order of the sends that wait for the creation of their topic. The topic is visible before the first of them continues,
 * so a later send must wait as well. Thread-safe.
 */
final class TopicCreationWaiters {
    private static final Logger log = LoggerFactory.getLogger(TopicCreationWaiters.class);

    /** Each future completes when the last waiter of its topic has continued. */
    private final Map<String, CompletableFuture<Void>> lastByTopic = new ConcurrentHashMap<>();

    boolean hasWaiters(String topic) {
        return lastByTopic.containsKey(topic);
    }

    /** Returns a consumer that passes its outcome to the listener after those of all earlier waiters. It must be called. */
    Consumer<Outcome<TopicView>> add(String topic, Consumer<Outcome<TopicView>> listener) {
        var outcome = new CompletableFuture<Outcome<TopicView>>();
        CompletableFuture<Void> continued = lastByTopic.compute(topic, (_, previous) -> {
            CompletableFuture<Void> turn = previous == null ? CompletableFuture.completedFuture(null) : previous;
            return outcome.thenAcceptBoth(turn, (found, _) -> listener.accept(found))
                    .exceptionally(failure -> {
                        log.error("a send has failed after the creation of its topic topic={}", topic, failure);
                        return null;
                    });
        });
        var _ = continued.thenRun(() -> lastByTopic.remove(topic, continued));
        return outcome::complete;
    }
}
