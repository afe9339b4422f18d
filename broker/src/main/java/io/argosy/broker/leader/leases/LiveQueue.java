package io.argosy.broker.leader.leases;

import io.argosy.broker.state.filter.Filter;
import io.argosy.broker.state.group.QueueProgress;
import io.argosy.broker.state.group.QueueRef;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** One queue of a {@link Subscription}: progress ahead of the log, and what can be handed out. */
public final class LiveQueue {

    public final QueueRef ref;
    final QueueProgress progress;
    final NavigableMap<Long, Delivery> deliveries = new TreeMap<>();
    /** Those that come again. */
    final NavigableMap<Long, Delivery> due = new TreeMap<>();

    /** The last of them that was a trial ({@link Outage}). */
    long tried = -1;

    /** The last trial of a message that was never out, if it took the newest. */
    long triedNewest = -1;

    final PoisonMessages poison;
    /** After the last message that is applied here. */
    long end;
    /** In the ring of queues that have something. */
    boolean listed;
    /** Below, no message is left that no filter wants; as judged by the filters of that number ({@link Selection}). */
    long settled;

    int judgedBy;
    /** Below, messages hold up nothing that none of these filters wants; where messages come in order. */
    long asideBelow;

    List<Lookahead> present = List.of();
    /** The base at which was looked last what other filters want of the rest. */
    long judgedAt = -1;
    /** What {@link #progress} has above its base, as it was counted last. */
    long ackedBytes;
    /** Where messages come in order. */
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

    /** It waits for consumers that are away. */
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

    /** A client comes with the filter, and something is aside that it may want. */
    boolean isAsideFor(Filter filter) {
        return asideBelow > 0 && present.stream().noneMatch(ahead -> ahead.filter.equals(filter) && !ahead.isDropped());
    }

    /** What was aside may be wanted now. */
    void callBack() {
        if (asideBelow > 0) {
            asideBelow = 0;
            groups.ifPresent(known -> known.beginAgain(progress.base()));
        }
    }

    /** It may be that there is no memory to hand it out. */
    boolean hasSomething() {
        return groups.map(known -> known.hasFree() || known.wantsLook(end))
                .orElseGet(() -> !due.isEmpty() || progress.next() < end);
    }
}
