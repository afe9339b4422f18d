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
    private final ObjLongConsumer<QueueRef> startQueue;
    private final Function<QueueRef, OptionalLong> stopQueue;
    private final Consumer<TopicRoute> routes = this::applyRoute;
    private final Map<String, NewQueueAutoAssigner> assignersByTopic = new ConcurrentHashMap<>();

    /**
     * The read positions of queues that the consumer stopped reading because their broker group was gone. They are kept
     * so that reading can resume there if the group returns.
     */
    private final Map<QueueRef, SavedPosition> savedPositions = new ConcurrentHashMap<>();

    private record SavedPosition(ByteString groupUuid, long position) {}

    /**
     * Starts following routes.
     *
     * @param startOffsetLookup returns the start offset of a new queue
     * @param startQueue starts reading a queue at an offset; it must not block
     * @param stopQueue stops reading a queue whose broker group has left the route, and returns its position; it must not
     *     block
     */
    public AssignedTopicRouteWatcher(
            ClusterLink link,
            Function<QueueRef, CompletableFuture<Long>> startOffsetLookup,
            ObjLongConsumer<QueueRef> startQueue,
            Function<QueueRef, OptionalLong> stopQueue) {
        this.link = link;
        this.startOffsetLookup = startOffsetLookup;
        this.startQueue = startQueue;
        this.stopQueue = stopQueue;
        link.addRouteListener(routes);
    }

    /** Watches a topic's route for new and removed queues. The consumer is already reading {@code queues}. */
    public void add(String topic, Collection<QueueRef> queues) {
        savedPositions.keySet().removeIf(queue -> queue.topic().equals(topic));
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
        SavedPosition before = savedPositions.get(queue);
        if (before == null) {
            return startOffsetLookup.apply(queue);
        }
        return link.fetchGroupUuid(queue.group())
                .thenCompose(uuid -> uuid.equals(before.groupUuid)
                        ? CompletableFuture.completedFuture(before.position)
                        : startOffsetLookup.apply(queue));
    }

    private void startReading(QueueRef queue, long offset) {
        savedPositions.remove(queue);
        startQueue.accept(queue, offset);
    }

    private void stopQueueAndSavePosition(QueueRef queue) {
        stopQueue
                .apply(queue)
                .ifPresent(position ->
                        savedPositions.put(queue, new SavedPosition(link.brokerGroupUuid(queue.group()), position)));
    }

    private void applyRoute(TopicRoute route) {
        NewQueueAutoAssigner topic = assignersByTopic.get(route.topic());
        if (topic != null && !topic.hasApplied(route)) {
            topic.applyRoute(route, link::isDown, this::stopQueueAndSavePosition);
        }
    }

    public void close() {
        link.removeRouteListener(routes);
    }
}
