package io.argosy.broker.leader.leases;

import io.argosy.broker.state.filter.MessageFilter;
import io.argosy.broker.state.group.GroupQueueKey;
import io.argosy.broker.state.group.QueueProgress;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The leader's state of one queue in a {@link SubscriptionDispatcher}: the group's progress, including unreplicated changes, and
 * the messages that can be delivered.
 */
public final class SubscriptionQueue {

    public final GroupQueueKey ref;
    final QueueProgress progress;
    final NavigableMap<Long, UnackedMessage> deliveries = new TreeMap<>();
    /** The messages that are waiting for redelivery. */
    final NavigableMap<Long, UnackedMessage> due = new TreeMap<>();

    /** The offset of the last redelivery that was a trial during an {@link FailureBackoff}. */
    long tried = -1;

    /** The offset of the last trial of an undelivered message, if that trial took the newest message; otherwise -1. */
    long triedNewest = -1;

    final PoisonMessageDetector poison;
    /** The offset after the last applied message. */
    long end;
    /** Whether the queue is in the subscription's round-robin list of queues with messages. */
    boolean listed;
    /**
     * The offset below which all unmatched messages are skipped, for the {@link SubscriptionFilters} generation in
     * {@link #generation}.
     */
    long settled;

    int generation;
    /**
     * In an ordered topic, the offset below which a message blocks its message group only if a {@link #present} filter
     * matches it.
     */
    long asideBelow;

    List<FilterMatches> present = List.of();
    /** The base offset at which the filters were last evaluated for the rest of the queue. */
    long evaluatedAt = -1;
    /** The memory that is currently charged for the acknowledgements above the base of {@link #progress}. */
    long ackedBytes;
    /** The message groups; empty unless the topic is ordered. */
    final Optional<MessageGroupScheduler> groups;

    SubscriptionQueue(
            GroupQueueKey ref,
            QueueProgress progress,
            long end,
            boolean inOrder,
            MemoryCharge groupBytes,
            ConsumerCrashTracker consumers) {
        this.ref = ref;
        this.progress = progress;
        this.end = end;
        this.poison = new PoisonMessageDetector(consumers);
        this.groups = inOrder
                ? Optional.of(new MessageGroupScheduler(
                        progress.base(), offset -> progress.isAcked(offset) || isAside(offset), groupBytes))
                : Optional.empty();
    }

    /** Returns whether the message is set aside, because only absent consumers' filters can match it. */
    private boolean isAside(long offset) {
        if (offset >= asideBelow) {
            return false;
        }
        for (FilterMatches ahead : present) {
            if (ahead.matches(offset)) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether messages are set aside that a client with this new filter may match. */
    boolean isAsideFor(MessageFilter filter) {
        return asideBelow > 0 && present.stream().noneMatch(ahead -> ahead.filter.equals(filter) && !ahead.isDropped());
    }

    /** Reconsiders the messages that were set aside, because a filter may match them now. */
    void restoreAside() {
        if (asideBelow > 0) {
            asideBelow = 0;
            groups.ifPresent(known -> known.reset(progress.base()));
        }
    }

    /** Returns whether the queue may have a message to deliver, regardless of memory limits. */
    boolean hasMessages() {
        return groups.map(known -> known.hasFree() || known.needsScan(end))
                .orElseGet(() -> !due.isEmpty() || progress.next() < end);
    }
}
