package io.argosy.client.internal.queues;

import static java.util.stream.Collectors.toCollection;

import io.argosy.client.QueueRef;
import io.argosy.client.internal.TopicRoute;
import io.argosy.client.internal.send.Partitioner;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps all queues of a topic assigned, including those added later, so that no message is skipped. Thread-safe. */
@SuppressWarnings("FutureReturnValueIgnored") // Safe: failures are handled in whenComplete callbacks.
public final class NewQueueAutoAssigner {

    private static final Logger log = LoggerFactory.getLogger(NewQueueAutoAssigner.class);

    private final Function<QueueRef, CompletableFuture<Long>> startOffsetLookup;
    private final ObjLongConsumer<QueueRef> startReadingCallback;
    private final Set<QueueRef> knownQueues = ConcurrentHashMap.newKeySet();
    private volatile @Nullable TopicRoute appliedRoute;

    /**
     * Creates a tracker that knows no queue yet.
     *
     * @param startOffsetLookup returns the start offset of a new queue
     * @param startReadingCallback starts reading a queue at an offset; it must not block if {@code startOffsetLookup} completes on a network
     *     thread
     */
    public NewQueueAutoAssigner(
            Function<QueueRef, CompletableFuture<Long>> startOffsetLookup,
            ObjLongConsumer<QueueRef> startReadingCallback) {
        this.startOffsetLookup = startOffsetLookup;
        this.startReadingCallback = startReadingCallback;
    }

    /**
     * Returns whether this object has already started and stopped reading queues as the given route requires, so that
     * the caller can skip the route. Skipping matters because most refreshes return an unchanged route, which may have
     * 50,000 queues.
     */
    boolean hasAppliedRoute(TopicRoute route) {
        return route.equals(appliedRoute)
                && knownQueues.size() == route.queues().size();
    }

    /**
     * Applies a topic's route. First starts reading the queues that are new in the route. Then stops reading each queue
     * that is no longer in the route and whose broker group is down.
     *
     * @param end stops reading a queue
     */
    void applyRoute(TopicRoute route, Predicate<String> isDown, Consumer<QueueRef> end) {
        appliedRoute = route;
        Set<QueueRef> queues =
                route.queues().stream().map(Partitioner::toQueueRef).collect(toCollection(LinkedHashSet::new));
        startNewQueues(queues).thenRun(() -> {
            for (QueueRef queue : List.copyOf(knownQueues)) {
                if (!queues.contains(queue) && isDown.test(queue.group()) && knownQueues.remove(queue)) {
                    end.accept(queue);
                }
            }
        });
    }

    /** Marks the given queues as already being read, so that they are not treated as new. */
    public void add(Collection<QueueRef> queues) {
        knownQueues.addAll(queues);
    }

    /** Starts reading the queues that are new. The next call retries a queue whose start offset lookup failed. */
    public void applyRoute(Collection<QueueRef> queues) {
        startNewQueues(queues);
    }

    /** Starts reading the queues that are new. The future fails if any start offset cannot be determined. */
    private CompletableFuture<Void> startNewQueues(Collection<QueueRef> queues) {
        List<CompletableFuture<Long>> begun = new ArrayList<>();
        for (QueueRef queue : queues) {
            if (knownQueues.add(queue)) {
                begun.add(startReading(queue));
            }
        }
        return CompletableFuture.allOf(begun.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Long> startReading(QueueRef queue) {
        return startOffsetLookup.apply(queue).whenComplete((offset, failure) -> {
            if (failure == null) {
                startReadingCallback.accept(queue, offset);
            } else {
                log.info("new queue cannot be read yet queue={} reason={}", queue, failure.getMessage());
                knownQueues.remove(queue);
            }
        });
    }
}
