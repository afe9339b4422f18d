package io.argosy.client.internal.batch;

import static java.util.stream.Collectors.toSet;

import io.argosy.client.QueueRef;
import io.argosy.client.internal.RouteQueue;
import io.argosy.client.internal.TopicRoute;
import io.argosy.client.internal.send.InFlightLimiter;
import io.argosy.client.internal.send.Partitioner;
import io.argosy.client.internal.send.SendLane;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds a producer's unsent batches for one topic, in one list (backlog) per queue. Also chooses the queue for messages
 * that do not require a specific one. The non-final fields are guarded by the lock of {@link InFlightLimiter}.
 */
public final class TopicSendBacklogs {

    /**
     * The maximum number of queues that are compared when choosing the least loaded queue for new messages. This bounds
     * the cost for topics with many queues.
     */
    private static final int CANDIDATES = 16;

    final String topic;

    private final Map<QueueRef, QueueSendBacklog> all = new LinkedHashMap<>();
    private List<QueueSendBacklog> writable = List.of();
    private List<String> groups = List.of();
    /**
     * The most recent route of the topic, or null if none is known yet. Most route refreshes return the same route, and
     * comparing with this field lets them be skipped.
     */
    @Nullable
    private TopicRoute latestRoute;

    /** The queues whose next batch is ready to send, in the order in which they became ready. */
    final IntrusiveList<QueueSendBacklog> ready = new IntrusiveList<>();

    /** The queues whose next batch is still waiting for more messages (lingering), longest wait first. */
    final IntrusiveList<QueueSendBacklog> lingering = new IntrusiveList<>();
    /**
     * The queue that currently receives all messages without a specific queue, as in Kafka's sticky partitioning. Reset
     * to null when that queue's batch is full or sent.
     */
    @Nullable
    QueueSendBacklog sticky;

    /** Tests whether a broker group is unreachable. */
    private final Predicate<String> isDown;

    /**
     * The broker groups that were down when the {@link #reachable} list of queues was last computed. That list is
     * recomputed when this set changes.
     */
    private Set<String> downGroups = Set.of();

    private List<QueueSendBacklog> reachable = List.of();
    private int roundRobin;
    /** The number of this topic's queues that have a batch ready to send or in flight. */
    int busyQueues;

    boolean timerArmed;

    /**
     * The highest batch sequence number sent to any queue that has since disappeared from the topic's route. If such a
     * queue reappears, its numbering continues from this value, because the broker would discard a batch with a lower
     * number as a duplicate.
     */
    long sequenceOfRemoved;

    long lastSentNanos;

    /**
     * Creates the state of a topic whose route is not known yet.
     *
     * @param firstQueue the queue to try first; if all producers began at 0, short-lived ones would overload it
     */
    TopicSendBacklogs(String topic, int firstQueue, long nowNanos, Predicate<String> isDown) {
        this.isDown = isDown;
        this.topic = topic;
        this.lastSentNanos = nowNanos;
        this.roundRobin = firstQueue;
    }

    /**
     * Updates the set of queues from the topic's latest route. A queue that has left the route gets no new messages,
     * but is tracked until all its batches have finished.
     */
    void updateRoute(TopicRoute route) {
        if (route.equals(latestRoute) && all.size() == writable.size()) {
            return;
        }
        latestRoute = route;
        List<QueueSendBacklog> backlogs = new ArrayList<>();
        for (RouteQueue queue : route.writable()) {
            backlogs.add(all.computeIfAbsent(Partitioner.ref(queue), ref -> new QueueSendBacklog(this, queue)));
        }
        for (int i = 0; i < writable.size(); i++) {
            boolean replaced =
                    backlogs.size() == writable.size() && !backlogs.get(i).equals(writable.get(i));
            writable.get(i).successor = replaced
                    ? Optional.of(new QueueSendBacklog.Successor(backlogs.get(i), backlogs.get(i).sequence))
                    : Optional.empty();
        }
        writable = backlogs;
        groups = route.groups();
        reachable = reachable();
        // Copy the current queues into a set, because the loop below does one lookup per queue and a topic may have
        // 50,000 queues.
        Set<QueueSendBacklog> current = new HashSet<>(backlogs);
        if (sticky != null && !current.contains(sticky)) {
            sticky = null;
        }
        for (var iterator = all.values().iterator(); iterator.hasNext(); ) {
            QueueSendBacklog backlog = iterator.next();
            if (backlog.state == SendLane.State.IDLE && !current.contains(backlog)) {
                sequenceOfRemoved = Math.max(sequenceOfRemoved, backlog.sequence);
                iterator.remove();
            }
        }
    }

    /**
     * Returns whether the topic is also hosted by a broker group other than the one of the given queue, so that batches
     * for that queue could fail over.
     */
    boolean hasOtherGroup(QueueSendBacklog backlog) {
        return groups.size() > 1 || (groups.size() == 1 && !groups.get(0).equals(backlog.queue.group()));
    }

    /**
     * Chooses a queue to fail over to if the given queue's broker group is down. Returns empty if that broker group is
     * up, or if no other broker group is reachable.
     */
    Optional<QueueSendBacklog> failoverTarget(QueueSendBacklog backlog) {
        if (writable.isEmpty() || !isDown.test(backlog.queue.group())) {
            return Optional.empty();
        }
        return Optional.of(next()).filter(other -> !isDown.test(other.queue.group()));
    }

    /**
     * Chooses a substitute for a queue that no longer exists: queue 0 of the same broker group, which always exists.
     */
    Optional<QueueSendBacklog> fallback(QueueSendBacklog backlog) {
        return writable.stream()
                .filter(first ->
                        first.queue.queueId() == 0 && first.queue.group().equals(backlog.queue.group()))
                .filter(first -> !first.equals(backlog))
                .findFirst();
    }

    /**
     * Chooses the queue in which to retry a rejected batch, after the topic's route was refreshed. If the batch's queue
     * is gone, its replacement is the queue at the same index in the new route. Returns empty if a later batch was
     * already sent to that replacement, because the retry would then be out of order.
     */
    Optional<QueueSendBacklog> afterRefresh(SendBatch batch) {
        if (writable.contains(batch.backlog)) {
            return Optional.of(batch.backlog);
        }
        if (batch.anyQueue) {
            return writable.isEmpty() ? Optional.empty() : Optional.of(next());
        }
        return batch.backlog
                .successor
                .filter(to -> to.backlog().sequence == to.sequence() && writable.contains(to.backlog()))
                .map(QueueSendBacklog.Successor::backlog);
    }

    /** Returns whether the topic has no batch queued or in flight. */
    boolean isIdle() {
        return busyQueues == 0 && lingering.isEmpty();
    }

    int size() {
        return writable.size();
    }

    QueueSendBacklog queueAt(int index) {
        return writable.get(index);
    }

    /**
     * Returns the topic's writable queues in broker groups that are up. If every group is down, returns all writable
     * queues.
     */
    private List<QueueSendBacklog> reachable() {
        List<QueueSendBacklog> backlogs = writable.stream()
                .filter(backlog -> !downGroups.contains(backlog.queue.group()))
                .toList();
        return backlogs.isEmpty() ? writable : backlogs;
    }

    /**
     * Chooses the queue for a message that may go to any queue. The choice stays the same until that queue's batch is
     * full or sent. Among idle queues, picks the one that has been given the fewest messages. If none is idle, picks
     * the one with the fewest unsent batches. Skips broker groups that are down.
     */
    QueueSendBacklog next() {
        if (sticky != null && (groups.size() == 1 || !isDown.test(sticky.queue.group()))) {
            return sticky;
        }
        Set<String> downNow =
                groups.size() == 1 ? Set.of() : groups.stream().filter(isDown).collect(toSet());
        if (!downNow.equals(downGroups)) {
            downGroups = downNow;
            reachable = reachable();
            // Reset the per-queue message counts. Otherwise a recovered broker group would get all messages until its
            // counts caught up with the others.
            writable.forEach(backlog -> backlog.assigned = 0);
        }
        int count = Math.min(CANDIDATES, reachable.size());
        int start = roundRobin % reachable.size();
        roundRobin = (start + 1) % reachable.size();
        QueueSendBacklog best = reachable.get(start);
        for (int i = 1; i < count; i++) {
            QueueSendBacklog backlog = reachable.get((start + i) % reachable.size());
            if (isBetterQueue(backlog, best)) {
                best = backlog;
            }
        }
        sticky = best;
        return best;
    }

    private static boolean isBetterQueue(QueueSendBacklog backlog, QueueSendBacklog than) {
        boolean idle = backlog.state == SendLane.State.IDLE;
        if (idle != (than.state == SendLane.State.IDLE)) {
            return idle;
        }
        if (!idle && backlog.waiting.size() != than.waiting.size()) {
            return backlog.waiting.size() < than.waiting.size();
        }
        return backlog.assigned < than.assigned;
    }
}
