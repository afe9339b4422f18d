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
    private static final int CANDIDATE_QUEUES_MAX = 16;

    final String topic;

    private final Map<QueueRef, QueueSendBacklog> backlogsByQueue = new LinkedHashMap<>();
    private List<QueueSendBacklog> writableQueues = List.of();
    private List<String> brokerGroups = List.of();
    private volatile int keyQueueCount;
    /**
     * The most recent route of the topic, or null if none is known yet. Most route refreshes return the same route, and
     * comparing with this field lets them be skipped.
     */
    @Nullable
    private TopicRoute latestRoute;

    /** The queues whose next batch is ready to send, in the order in which they became ready. */
    final IntrusiveList<QueueSendBacklog> readyQueues = new IntrusiveList<>();

    /** The queues whose next batch is still waiting for more messages (lingering), longest wait first. */
    final IntrusiveList<QueueSendBacklog> lingeringQueues = new IntrusiveList<>();
    /**
     * The queue that currently receives all messages without a specific queue, as in Kafka's sticky partitioning. Reset
     * to null when that queue's batch is full or sent.
     */
    @Nullable
    QueueSendBacklog stickyQueue;

    /** Tests whether a broker group is unreachable. */
    private final Predicate<String> isGroupDown;

    /**
     * The broker groups that were down when the {@link #reachableQueues} list of queues was last computed. That list is
     * recomputed when this set changes.
     */
    private Set<String> downGroups = Set.of();

    private List<QueueSendBacklog> reachableQueues = List.of();
    private int roundRobinCounter;
    /** The number of this topic's queues that have a batch ready to send or in flight. */
    int busyQueueCount;

    boolean lingerTimerArmed;

    /**
     * The highest batch sequence number sent to any queue that has since disappeared from the topic's route. If such a
     * queue reappears, its numbering continues from this value, because the broker would discard a batch with a lower
     * number as a duplicate.
     */
    long highestSequenceOfRemovedQueues;

    long lastSentNanos;

    /**
     * Creates the state of a topic whose route is not known yet.
     *
     * @param firstQueue the queue to try first; if all producers began at 0, short-lived ones would overload it
     */
    TopicSendBacklogs(String topic, int firstQueue, long nowNanos, Predicate<String> isGroupDown) {
        this.isGroupDown = isGroupDown;
        this.topic = topic;
        this.lastSentNanos = nowNanos;
        this.roundRobinCounter = firstQueue;
    }

    /**
     * Updates the set of queues from the topic's latest route. A queue that has left the route gets no new messages,
     * but is tracked until all its batches have finished.
     */
    void updateRoute(TopicRoute route) {
        if (route.equals(latestRoute) && backlogsByQueue.size() == writableQueues.size()) {
            return;
        }
        latestRoute = route;
        List<QueueSendBacklog> backlogs = new ArrayList<>();
        for (RouteQueue queue : route.writableQueues()) {
            backlogs.add(backlogsByQueue.computeIfAbsent(
                    Partitioner.toQueueRef(queue), ref -> new QueueSendBacklog(this, queue)));
        }
        for (int i = 0; i < writableQueues.size(); i++) {
            boolean replaced =
                    backlogs.size() == writableQueues.size() && !backlogs.get(i).equals(writableQueues.get(i));
            writableQueues.get(i).successor = replaced
                    ? Optional.of(new QueueSendBacklog.Successor(backlogs.get(i), backlogs.get(i).lastBatchSequence))
                    : Optional.empty();
        }
        writableQueues = backlogs;
        brokerGroups = route.brokerGroups();
        keyQueueCount = route.compacted() ? backlogs.size() : 0;
        reachableQueues = reachableQueues();
        // Copy the current queues into a set, because the loop below does one lookup per queue and a topic may have
        // 50,000 queues.
        Set<QueueSendBacklog> current = new HashSet<>(backlogs);
        if (stickyQueue != null && !current.contains(stickyQueue)) {
            stickyQueue = null;
        }
        for (var iterator = backlogsByQueue.values().iterator(); iterator.hasNext(); ) {
            QueueSendBacklog backlog = iterator.next();
            if (backlog.state == SendLane.State.IDLE && !current.contains(backlog)) {
                highestSequenceOfRemovedQueues = Math.max(highestSequenceOfRemovedQueues, backlog.lastBatchSequence);
                iterator.remove();
            }
        }
    }

    /**
     * Returns whether the topic is also hosted by a broker group other than the one of the given queue, so that batches
     * for that queue could fail over.
     */
    boolean hasOtherBrokerGroup(QueueSendBacklog backlog) {
        return brokerGroups.size() > 1
                || (brokerGroups.size() == 1 && !brokerGroups.get(0).equals(backlog.queue.group()));
    }

    /**
     * Chooses a queue to fail over to if the given queue's broker group is down. Returns empty if that broker group is
     * up, or if no other broker group is reachable.
     */
    Optional<QueueSendBacklog> failoverTarget(QueueSendBacklog backlog) {
        if (writableQueues.isEmpty() || !isGroupDown.test(backlog.queue.group())) {
            return Optional.empty();
        }
        return Optional.of(nextQueue()).filter(other -> !isGroupDown.test(other.queue.group()));
    }

    /**
     * Chooses a substitute for a queue that no longer exists: queue 0 of the same broker group, which always exists.
     */
    Optional<QueueSendBacklog> substituteForRemovedQueue(QueueSendBacklog backlog) {
        return writableQueues.stream()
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
    Optional<QueueSendBacklog> chooseQueueForRetry(SendBatch batch) {
        if (writableQueues.contains(batch.backlog)) {
            return Optional.of(batch.backlog);
        }
        if (batch.allowsAnyQueue) {
            return writableQueues.isEmpty() ? Optional.empty() : Optional.of(nextQueue());
        }
        return batch.backlog
                .successor
                .filter(to -> to.backlog().lastBatchSequence == to.lastBatchSequence()
                        && writableQueues.contains(to.backlog()))
                .map(QueueSendBacklog.Successor::backlog);
    }

    /** Returns whether the topic has no batch queued or in flight. */
    boolean isIdle() {
        return busyQueueCount == 0 && lingeringQueues.isEmpty();
    }

    /** Returns the number of queues over which a compacted topic spreads its keys; otherwise 0. Needs no lock. */
    public int keyQueueCount() {
        return keyQueueCount;
    }

    int writableQueueCount() {
        return writableQueues.size();
    }

    QueueSendBacklog queueAt(int index) {
        return writableQueues.get(index);
    }

    /**
     * Returns the topic's writable queues in broker groups that are up. If every group is down, returns all writable
     * queues.
     */
    private List<QueueSendBacklog> reachableQueues() {
        List<QueueSendBacklog> backlogs = writableQueues.stream()
                .filter(backlog -> !downGroups.contains(backlog.queue.group()))
                .toList();
        return backlogs.isEmpty() ? writableQueues : backlogs;
    }

    /**
     * Chooses the queue for a message that may go to any queue. The choice stays the same until that queue's batch is
     * full or sent. Among idle queues, picks the one that has been given the fewest messages. If none is idle, picks
     * the one with the fewest unsent batches. Skips broker groups that are down.
     */
    QueueSendBacklog nextQueue() {
        if (stickyQueue != null && (brokerGroups.size() == 1 || !isGroupDown.test(stickyQueue.queue.group()))) {
            return stickyQueue;
        }
        Set<String> downNow = brokerGroups.size() == 1
                ? Set.of()
                : brokerGroups.stream().filter(isGroupDown).collect(toSet());
        if (!downNow.equals(downGroups)) {
            downGroups = downNow;
            reachableQueues = reachableQueues();
            // Reset the per-queue message counts. Otherwise a recovered broker group would get all messages until its
            // counts caught up with the others.
            writableQueues.forEach(backlog -> backlog.assignedMessageCount = 0);
        }
        int count = Math.min(CANDIDATE_QUEUES_MAX, reachableQueues.size());
        int start = roundRobinCounter % reachableQueues.size();
        roundRobinCounter = (start + 1) % reachableQueues.size();
        QueueSendBacklog best = reachableQueues.get(start);
        for (int i = 1; i < count; i++) {
            QueueSendBacklog backlog = reachableQueues.get((start + i) % reachableQueues.size());
            if (isLessLoadedQueue(backlog, best)) {
                best = backlog;
            }
        }
        stickyQueue = best;
        return best;
    }

    private static boolean isLessLoadedQueue(QueueSendBacklog backlog, QueueSendBacklog than) {
        boolean idle = backlog.state == SendLane.State.IDLE;
        if (idle != (than.state == SendLane.State.IDLE)) {
            return idle;
        }
        if (!idle && backlog.queuedSends.size() != than.queuedSends.size()) {
            return backlog.queuedSends.size() < than.queuedSends.size();
        }
        return backlog.assignedMessageCount < than.assignedMessageCount;
    }
}
