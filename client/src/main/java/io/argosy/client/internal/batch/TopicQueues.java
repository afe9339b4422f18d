package io.argosy.client.internal.batch;

import static java.util.stream.Collectors.toSet;

import io.argosy.client.QueueRef;
import io.argosy.client.internal.Queue;
import io.argosy.client.internal.Route;
import io.argosy.client.internal.send.Departures;
import io.argosy.client.internal.send.Lane;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A topic's queues as a producer sees them. Guarded by the lock of {@link Departures}, but for what is final. */
public final class TopicQueues {

    /** So many backlogs are looked at when the next queue is chosen, so that a topic may have many. */
    private static final int CANDIDATES = 16;

    final String topic;

    private final Map<QueueRef, QueueBacklog> all = new LinkedHashMap<>();
    private List<QueueBacklog> writable = List.of();
    private List<String> groups = List.of();
    /** The newest one; routes are refreshed all the time, and most are this one again. */
    @Nullable
    private Route learned;

    /** Backlogs in state READY, oldest first. */
    final IntrusiveList<QueueBacklog> ready = new IntrusiveList<>();

    /** Backlogs in state LINGERING, oldest first. */
    final IntrusiveList<QueueBacklog> lingering = new IntrusiveList<>();
    /** Where messages that do not care go, until what is there leaves. */
    @Nullable
    QueueBacklog sticky;

    /** Whether a broker group cannot be reached. */
    private final Predicate<String> isDown;

    /** Those that could not be when {@link #reachable} was made. */
    private Set<String> downGroups = Set.of();

    private List<QueueBacklog> reachable = List.of();
    private int rotor;
    /** Backlogs in state READY or IN_FLIGHT. */
    int busy;

    boolean timerArmed;

    /**
     * The highest one of all backlogs that were removed. A queue that comes back goes on from there: the cluster would
     * take a lower number for a repetition, and store nothing.
     */
    long sequenceOfRemoved;
    /** When the last request left. */
    long departedNanos;

    /**
     * @param firstQueue where the first message may go; if all began at 0, many short-lived producers would fill it
     *     alone
     */
    TopicQueues(String topic, int firstQueue, long nowNanos, Predicate<String> isDown) {
        this.isDown = isDown;
        this.topic = topic;
        this.departedNanos = nowNanos;
        this.rotor = firstQueue;
    }

    /** Backlogs of queues that went away stay until they are empty; nothing new comes to them. */
    void learn(Route route) {
        if (route.equals(learned) && all.size() == writable.size()) {
            return;
        }
        learned = route;
        List<QueueBacklog> backlogs = new ArrayList<>();
        for (Queue queue : route.writable()) {
            backlogs.add(all.computeIfAbsent(QueueBacklog.ref(queue), ref -> new QueueBacklog(this, queue)));
        }
        for (int i = 0; i < writable.size(); i++) {
            boolean replaced =
                    backlogs.size() == writable.size() && !backlogs.get(i).equals(writable.get(i));
            writable.get(i).successor = replaced
                    ? Optional.of(new QueueBacklog.Successor(backlogs.get(i), backlogs.get(i).sequence))
                    : Optional.empty();
        }
        writable = backlogs;
        groups = route.groups();
        reachable = reachable();
        // Not the list: it would be searched once per backlog, and there may be 50,000.
        Set<QueueBacklog> current = new HashSet<>(backlogs);
        if (sticky != null && !current.contains(sticky)) {
            sticky = null;
        }
        for (var each = all.values().iterator(); each.hasNext(); ) {
            QueueBacklog backlog = each.next();
            if (backlog.state == Lane.State.IDLE && !current.contains(backlog)) {
                sequenceOfRemoved = Math.max(sequenceOfRemoved, backlog.sequence);
                each.remove();
            }
        }
    }

    /** Whether what waits for the backlog's broker group could go to another one. */
    boolean hasGroupBeside(QueueBacklog backlog) {
        return groups.size() > 1 || (groups.size() == 1 && !groups.get(0).equals(backlog.queue.group()));
    }

    /** Where messages go instead, if the backlog's broker group cannot be reached and another one can. */
    Optional<QueueBacklog> insteadOf(QueueBacklog backlog) {
        if (writable.isEmpty() || !isDown.test(backlog.queue.group())) {
            return Optional.empty();
        }
        return Optional.of(next()).filter(other -> !isDown.test(other.queue.group()));
    }

    /** Where messages go if the backlog's queue is gone: as long as there is a topic, it has this one. */
    Optional<QueueBacklog> firstBeside(QueueBacklog backlog) {
        return writable.stream()
                .filter(first ->
                        first.queue.queueId() == 0 && first.queue.group().equals(backlog.queue.group()))
                .filter(first -> !first.equals(backlog))
                .findFirst();
    }

    /**
     * Returns where a batch goes after a broker rejected its queue and the route was refreshed. A batch that asks for a
     * queue follows the queue's position in the route, unless a later batch has overtaken it there.
     */
    Optional<QueueBacklog> afterRefresh(SendBatch batch) {
        if (writable.contains(batch.backlog)) {
            return Optional.of(batch.backlog);
        }
        if (batch.goesAnywhere) {
            return writable.isEmpty() ? Optional.empty() : Optional.of(next());
        }
        return batch.backlog
                .successor
                .filter(to -> to.backlog().sequence == to.sequence() && writable.contains(to.backlog()))
                .map(QueueBacklog.Successor::backlog);
    }

    /** Nothing waits, nothing is under way. */
    boolean isQuiet() {
        return busy == 0 && lingering.isEmpty();
    }

    int size() {
        return writable.size();
    }

    QueueBacklog at(int index) {
        return writable.get(index);
    }

    /** Of groups that can be reached; if there is none, of all. */
    private List<QueueBacklog> reachable() {
        List<QueueBacklog> backlogs = writable.stream()
                .filter(backlog -> !downGroups.contains(backlog.queue.group()))
                .toList();
        return backlogs.isEmpty() ? writable : backlogs;
    }

    /**
     * The idle backlog that got the fewest messages; if all are busy, the one where the least waits. Groups that cannot
     * be reached are left out until they can be.
     */
    QueueBacklog next() {
        if (sticky != null && (groups.size() == 1 || !isDown.test(sticky.queue.group()))) {
            return sticky;
        }
        Set<String> downNow =
                groups.size() == 1 ? Set.of() : groups.stream().filter(isDown).collect(toSet());
        if (!downNow.equals(downGroups)) {
            downGroups = downNow;
            reachable = reachable();
            // A group that is back would otherwise get everything until it had as much as the others.
            writable.forEach(backlog -> backlog.assigned = 0);
        }
        int count = Math.min(CANDIDATES, reachable.size());
        int start = rotor % reachable.size();
        rotor = (start + 1) % reachable.size();
        QueueBacklog best = reachable.get(start);
        for (int i = 1; i < count; i++) {
            QueueBacklog backlog = reachable.get((start + i) % reachable.size());
            if (better(backlog, best)) {
                best = backlog;
            }
        }
        sticky = best;
        return best;
    }

    private static boolean better(QueueBacklog backlog, QueueBacklog than) {
        boolean idle = backlog.state == Lane.State.IDLE;
        if (idle != (than.state == Lane.State.IDLE)) {
            return idle;
        }
        if (!idle && backlog.waiting.size() != than.waiting.size()) {
            return backlog.waiting.size() < than.waiting.size();
        }
        return backlog.assigned < than.assigned;
    }
}
