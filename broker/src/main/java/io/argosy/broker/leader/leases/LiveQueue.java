package io.argosy.broker.leader.leases;

import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.group.QueueRef;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The leader's state of one queue in a {@link Subscription}: the group's progress, including unreplicated changes, and
 * the messages that can be delivered.
 */
public final class LiveQueue {

    public final QueueRef ref;
    final QueueProgress progress;
    final NavigableMap<Long, Delivery> deliveries = new TreeMap<>();
    /** The messages that are waiting for redelivery. */
    final NavigableMap<Long, Delivery> due = new TreeMap<>();

    /** The offset of the last redelivery that was a trial during an {@link Outage}. */
    long tried = -1;

    /** The offset of the last trial of an undelivered message, if that trial took the newest message; otherwise -1. */
    long triedNewest = -1;

    final PoisonMessages poison;
    /** The offset after the last applied message. */
    long end;
    /** Whether the queue is in the subscription's round-robin list of queues with messages. */
    boolean listed;
    /**
     * The offset below which all unmatched messages are skipped, for the {@link Selection} generation in
     * {@link #judgedBy}.
     */
    long settled;

    int judgedBy;
    /**
     * In an ordered topic, the offset below which a message blocks its message group only if a {@link #present} filter
     * matches it.
     */
    long asideBelow;

    List<Lookahead> present = List.of();
    /** The base offset at which the filters were last evaluated for the rest of the queue. */
    long judgedAt = -1;
    /** The memory that is currently charged for the acknowledgements above the base of {@link #progress}. */
    long ackedBytes;
    /** The message groups; empty unless the topic is ordered. */
    final Optional<MessageGroups> groups;

    LiveQueue(
            QueueRef ref,
            QueueProgress progress,
            long end,
            boolean inOrder,
            Share groupBytes,
            ConsumersAtWork consumers) {
        this.ref = ref;
        this.progress = progress;
        this.end = end;
        this.poison = new PoisonMessages(consumers);
        this.groups = inOrder
                ? Optional.of(new MessageGroups(
                        progress.base(), offset -> progress.isAcked(offset) || isAside(offset), groupBytes))
                : Optional.empty();
    }

    /** Returns whether the message is set aside, because only absent consumers' filters can match it. */
    private boolean isAside(long offset) {
        if (offset >= asideBelow) {
            return false;
        }
        for (Lookahead ahead : present) {
            if (ahead.wants(offset)) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether messages are set aside that a client with this new filter may match. */
    boolean isAsideFor(Filter filter) {
        return asideBelow > 0 && present.stream().noneMatch(ahead -> ahead.filter.equals(filter) && !ahead.isDropped());
    }

    /** Reconsiders the messages that were set aside, because a filter may match them now. */
    void callBack() {
        if (asideBelow > 0) {
            asideBelow = 0;
            groups.ifPresent(known -> known.beginAgain(progress.base()));
        }
    }

    /** Returns whether the queue may have a message to deliver, regardless of memory limits. */
    boolean hasSomething() {
        return groups.map(known -> known.hasFree() || known.wantsLook(end))
                .orElseGet(() -> !due.isEmpty() || progress.next() < end);
    }
}
