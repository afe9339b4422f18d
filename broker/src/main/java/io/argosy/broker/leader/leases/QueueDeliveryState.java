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
public final class QueueDeliveryState {

    public final GroupQueueKey ref;
    final QueueProgress progress;
    final NavigableMap<Long, UnackedMessage> deliveries = new TreeMap<>();
    /** The messages that are waiting for redelivery. */
    final NavigableMap<Long, UnackedMessage> due = new TreeMap<>();

    /** The offset of the last message that was redelivered as a test during a {@link FailingConsumerBackoff}. */
    long tried = -1;

    /**
     * The offset of the last new message that a backoff delivered as a test, if it was the queue's newest message;
     * otherwise -1.
     */
    long triedNewest = -1;

    final PoisonMessageDetector poison;
    /** The offset after the last applied message. */
    long end;
    /** Whether the queue is in the subscription's round-robin list of queues with messages. */
    boolean listed;
    /**
     * The offset below which all messages that match no filter have been skipped. It is valid only while the set of
     * filters is unchanged, which {@link #generation} tracks.
     */
    long settled;

    int generation;
    /**
     * In an ordered topic, the offset below which a message blocks its message group only if a connected consumer's
     * filter ({@link #present}) matches it.
     */
    long asideBelow;

    List<FilterMatchOffsets> present = List.of();
    /**
     * The lowest unacknowledged offset at the time when filter scans were last triggered, so that they are triggered
     * only once for that offset.
     */
    long evaluatedAt = -1;
    /** The memory that is currently charged for the acknowledgements above the base of {@link #progress}. */
    long ackedBytes;
    /** The message groups; empty unless the topic is ordered. */
    final Optional<FifoDeliveryScheduler> groups;

    QueueDeliveryState(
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
                ? Optional.of(new FifoDeliveryScheduler(
                        progress.base(), offset -> progress.isAcked(offset) || isAside(offset), groupBytes))
                : Optional.empty();
    }

    /**
     * Returns whether the message is held back without blocking its message group, because it matches no connected
     * consumer's filter.
     */
    private boolean isAside(long offset) {
        if (offset >= asideBelow) {
            return false;
        }
        for (FilterMatchOffsets ahead : present) {
            if (ahead.matches(offset)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns whether a newly seen filter may match messages that are held back because no connected consumer's filter
     * matched them.
     */
    boolean isAsideFor(MessageFilter filter) {
        return asideBelow > 0 && present.stream().noneMatch(ahead -> ahead.filter.equals(filter) && !ahead.isDropped());
    }

    /**
     * Makes the messages that no connected consumer's filter matched eligible for delivery again, because a filter may
     * match them now.
     */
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
