package io.argosy.client.internal.queues;

import com.google.protobuf.ByteString;
import io.argosy.client.QueueRef;
import io.argosy.client.internal.ClusterLink;
import io.argosy.client.internal.TopicRoute;
import java.util.Collection;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;

/**
 * Keeps a pull consumer's queue assignment up to date for topics that were assigned to it as a whole. It watches each
 * topic's route, starts reading queues that appear, and stops reading queues whose broker group is gone.
 */
public final class AssignedTopicRouteWatcher {

    private final ClusterLink link;
    private final Function<QueueRef, CompletableFuture<Long>> startOffsetLookup;
    private final ObjLongConsumer<QueueRef> startReadingCallback;
    private final Function<QueueRef, OptionalLong> stopReadingCallback;
    private final Consumer<TopicRoute> routeListener = this::applyRoute;
    private final Map<String, NewQueueAutoAssigner> assignersByTopic = new ConcurrentHashMap<>();

    /**
     * The read positions of queues that the consumer stopped reading because their broker group was gone. They are kept
     * so that reading can resume there if the group returns.
     */
    private final Map<QueueRef, SavedPosition> positionsOfStoppedQueues = new ConcurrentHashMap<>();

    private record SavedPosition(ByteString brokerGroupUuid, long position) {}

    /**
     * Starts following routes.
     *
     * @param startOffsetLookup returns the start offset of a new queue
     * @param startReadingCallback starts reading a queue at an offset; it must not block
     * @param stopReadingCallback stops reading a queue whose broker group has left the route, and returns its position; it must not
     *     block
     */
    public AssignedTopicRouteWatcher(
            ClusterLink link,
            Function<QueueRef, CompletableFuture<Long>> startOffsetLookup,
            ObjLongConsumer<QueueRef> startReadingCallback,
            Function<QueueRef, OptionalLong> stopReadingCallback) {
        this.link = link;
        this.startOffsetLookup = startOffsetLookup;
        this.startReadingCallback = startReadingCallback;
        this.stopReadingCallback = stopReadingCallback;
        link.addRouteListener(routeListener);
    }

    /** Watches a topic's route for new and removed queues. The consumer is already reading {@code queues}. */
    public void add(String topic, Collection<QueueRef> queues) {
        positionsOfStoppedQueues.keySet().removeIf(queue -> queue.topic().equals(topic));
        assignersByTopic
                .computeIfAbsent(topic, first -> new NewQueueAutoAssigner(this::start, this::startReading))
                .add(queues);
    }

    /**
     * Returns the offset at which to start reading a queue that has appeared in the route. A queue that was read before
     * resumes at its saved position. That position is discarded if the queue's broker group has since been recreated
     * under the same name.
     */
    private CompletableFuture<Long> start(QueueRef queue) {
        SavedPosition before = positionsOfStoppedQueues.get(queue);
        if (before == null) {
            return startOffsetLookup.apply(queue);
        }
        return link.fetchGroupUuid(queue.group())
                .thenCompose(uuid -> uuid.equals(before.brokerGroupUuid)
                        ? CompletableFuture.completedFuture(before.position)
                        : startOffsetLookup.apply(queue));
    }

    private void startReading(QueueRef queue, long offset) {
        positionsOfStoppedQueues.remove(queue);
        startReadingCallback.accept(queue, offset);
    }

    private void stopQueueAndSavePosition(QueueRef queue) {
        stopReadingCallback
                .apply(queue)
                .ifPresent(position -> positionsOfStoppedQueues.put(
                        queue, new SavedPosition(link.brokerGroupUuid(queue.group()), position)));
    }

    private void applyRoute(TopicRoute route) {
        NewQueueAutoAssigner topic = assignersByTopic.get(route.topic());
        if (topic != null && !topic.hasAppliedRoute(route)) {
            topic.applyRoute(route, link::isBrokerGroupDown, this::stopQueueAndSavePosition);
        }
    }

    public void close() {
        link.removeRouteListener(routeListener);
    }
}
