package io.argosy.broker.leader.leases;

import io.argosy.broker.state.topic.TopicView;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Finds where a consumer group that starts at the latest message begins a topic that it may already read in other broker groups. */
@FunctionalInterface
public interface StartOffsetSource {

    StartOffsetSource NONE = (group, topic, nowMillis) -> CompletableFuture.completedFuture(Map.of());

    /**
     * Call it on a worker thread, before the consumer group's first read of the topic.
     *
     * @param nowMillis a time before the caller looked up the ends of the queues
     * @return a future of the offsets by queue ID, which completes on a worker thread and never fails. A queue starts at the lower of
     *     its end and its offset, if it has one
     */
    CompletableFuture<Map<Integer, Long>> earlierStarts(String group, TopicView topic, long nowMillis);
}
