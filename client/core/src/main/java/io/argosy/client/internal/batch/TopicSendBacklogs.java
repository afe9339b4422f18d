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
 * Holds a producer's unsent batches for one topic, in one backlog per queue, and chooses the queue for messages that
 * may go to any. The non-final fields are guarded by the lock of {@link InFlightLimiter}.
 */
public final class TopicSendBacklogs {

    /** The number of backlogs compared to choose the next queue, which bounds the cost for topics with many queues. */
    private static final int CANDIDATES = 16;

    final String topic;

    private final Map<QueueRef, QueueSendBacklog> all = new LinkedHashMap<>();
    private List<QueueSendBacklog> writable = List.of();
    private List<String> groups = List.of();
    /** The latest route, kept because most refreshes return the same route again. */
    @Nullable
    private TopicRoute learned;

    /** Backlogs in state READY, oldest first. */
    final IntrusiveList<QueueSendBacklog> ready = new IntrusiveList<>();

    /** Backlogs in state LINGERING, oldest first. */
    final IntrusiveList<QueueSendBacklog> lingering = new IntrusiveList<>();
    /** The backlog that takes the messages without a specific queue until its batch is sent (sticky partitioning). */
    @Nullable
    QueueSendBacklog sticky;

    /** Tests whether a broker group is unreachable. */
    private final Predicate<String> isDown;

    /** The broker groups that were unreachable when {@link #reachable} was computed. */
    private Set<String> downGroups = Set.of();

    private List<QueueSendBacklog> reachable = List.of();
    private int rotor;
    /** The number of backlogs in state READY or IN_FLIGHT. */
    int busy;

    boolean timerArmed;

    /**
     * The highest batch sequence number used for any queue that has left the route. If such a queue returns, numbering
     * continues from this value, because the cluster would discard a batch with a lower number as a duplicate.
     */
    long sequenceOfRemoved;
    /** The time at which the last request was sent. */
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
        this.rotor = firstQueue;
    }

    /** Applies a new route. Backlogs of removed queues get no new messages, and are kept until they are empty. */
    void learn(TopicRoute route) {
        if (route.equals(learned) && all.size() == writable.size()) {
            return;
        }
        learned = route;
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
        // Use a set, because there is one lookup per backlog and there may be 50,000 backlogs.
        Set<QueueSendBacklog> current = new HashSet<>(backlogs);
        if (sticky != null && !current.contains(sticky)) {
            sticky = null;
        }
        for (var each = all.values().iterator(); each.hasNext(); ) {
            QueueSendBacklog backlog = each.next();
            if (backlog.state == SendLane.State.IDLE && !current.contains(backlog)) {
                sequenceOfRemoved = Math.max(sequenceOfRemoved, backlog.sequence);
                each.remove();
            }
        }
    }

    /** Returns whether the topic has a broker group other than the backlog's to fail over to. */
    boolean hasOtherGroup(QueueSendBacklog backlog) {
        return groups.size() > 1 || (groups.size() == 1 && !groups.get(0).equals(backlog.queue.group()));
    }

    /** Returns a backlog in a reachable broker group, if the given backlog's broker group is unreachable. */
    Optional<QueueSendBacklog> failoverTarget(QueueSendBacklog backlog) {
        if (writable.isEmpty() || !isDown.test(backlog.queue.group())) {
            return Optional.empty();
        }
        return Optional.of(next()).filter(other -> !isDown.test(other.queue.group()));
    }

    /**
     * Returns the fallback for a queue that no longer exists: queue 0 of the same broker group, which always exists.
     */
    Optional<QueueSendBacklog> fallback(QueueSendBacklog backlog) {
        return writable.stream()
                .filter(first ->
                        first.queue.queueId() == 0 && first.queue.group().equals(backlog.queue.group()))
                .filter(first -> !first.equals(backlog))
                .findFirst();
    }

    /**
     * Chooses a queue's backlog for a rejected batch, after the route was refreshed. If the batch requires a specific
     * queue that is gone, it goes to the queue that now has the same index in the route. The result is empty if a later
     * batch was already sent to that queue, because the order would be broken.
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
        return busy == 0 && lingering.isEmpty();
    }

    int size() {
        return writable.size();
    }

    QueueSendBacklog at(int index) {
        return writable.get(index);
    }

    /** Returns the backlogs of reachable broker groups, or all backlogs if no group is reachable. */
    private List<QueueSendBacklog> reachable() {
        List<QueueSendBacklog> backlogs = writable.stream()
                .filter(backlog -> !downGroups.contains(backlog.queue.group()))
                .toList();
        return backlogs.isEmpty() ? writable : backlogs;
    }

    /**
     * Chooses the idle backlog that has been assigned the fewest messages or, if all are busy, the shortest one. Skips
     * unreachable broker groups.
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
        int start = rotor % reachable.size();
        rotor = (start + 1) % reachable.size();
        QueueSendBacklog best = reachable.get(start);
        for (int i = 1; i < count; i++) {
            QueueSendBacklog backlog = reachable.get((start + i) % reachable.size());
            if (better(backlog, best)) {
                best = backlog;
            }
        }
        sticky = best;
        return best;
    }

    private static boolean better(QueueSendBacklog backlog, QueueSendBacklog than) {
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
