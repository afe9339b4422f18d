package io.argosy.broker.leader.consume;

import static io.argosy.broker.leader.consume.ConsumeService.ResetMode.SEEK;

import io.argosy.broker.leader.consume.ConsumeService.ResetMode;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Translates an operator's offset reset (seek or skip) in one queue into the changes to replicate.
 *
 * <p>In an ordered topic, consumers may be processing messages during the reset. The leases of those messages are kept
 * and marked stale, so that they still block their message groups, even after a leader change. All other messages
 * before the new offset become acknowledged:
 * <pre>
 *                                                         new offset
 * acknowledged  [stale]  acknowledged  [stale]  acknowledged | untouched  [stale]  untouched
 *               base
 * </pre>
 *
 * @param handlesFrom the lowest nonce of a receipt handle that is valid after a seek
 */
record OffsetResetPlan(ResetMode move, long offset, long handlesFrom) {

    /**
     * The maximum number of skipped in-flight messages that keep their leases across an offset reset. Their leases must
     * fit in one log entry with the reset.
     */
    static final int SKIPPED_MAX = 8192;

    /**
     * How far before the new offset an in-flight message may be and still keep its lease across an offset reset. The
     * limit exists because each offset in between takes one bit in the store.
     */
    static final long SPAN_MAX = 1 << 26;

    /** Returns the change for an unordered topic, or for a queue without in-flight messages. */
    ProgressChange change() {
        return changeTo(offset);
    }

    /**
     * Returns the changes that reset a queue in which the group has no offset yet.
     *
     * @param pulled whether the group reads other queues of the topic by offset. If so, the first change is an offset
     *     commit, so that this queue's lag is also computed from committed offsets.
     */
    List<ProgressChange> firstChanges(boolean pulled) {
        ProgressChange commit = new ProgressChange.PullCommitted(offset);
        return pulled ? List.of(commit, change()) : List.of(change(), commit);
    }

    private ProgressChange changeTo(long base) {
        return move == SEEK ? new ProgressChange.OffsetReset(base, handlesFrom) : new ProgressChange.Skipped(base);
    }

    /** Returns the changes for a queue of an ordered topic. */
    List<ProgressChange> changes(QueueProgress progress, long nowMillis) {
        NavigableMap<Long, Lease> inWork = new TreeMap<>(progress.leases());
        inWork.values().removeIf(lease -> !lease.isInFlight(nowMillis));
        NavigableMap<Long, Lease> skipped =
                new TreeMap<>(inWork.subMap(Math.max(0, offset - SPAN_MAX), true, offset, false));
        while (skipped.size() > SKIPPED_MAX) {
            skipped.pollFirstEntry();
        }
        List<ProgressChange> changes = new ArrayList<>();
        long next = skipped.isEmpty() ? offset : skipped.firstKey();
        changes.add(changeTo(next));
        for (Map.Entry<Long, Lease> held : skipped.entrySet()) {
            addAcked(changes, next, held.getKey());
            changes.add(
                    new ProgressChange.Leased(held.getKey(), 1, held.getValue().stale(false)));
            next = held.getKey() + 1;
        }
        addAcked(changes, next, offset);
        if (!skipped.isEmpty() && progress.pullOffset().isPresent()) {
            long pulled = progress.pullOffset().getAsLong();
            changes.add(new ProgressChange.PullCommitted(move == SEEK ? offset : Math.max(pulled, offset)));
        }
        if (move == SEEK) {
            inWork.tailMap(offset, true)
                    .forEach((at, lease) -> changes.add(new ProgressChange.Leased(at, 1, lease.stale(true))));
        }
        return changes;
    }

    private static void addAcked(List<ProgressChange> changes, long first, long end) {
        if (first < end) {
            changes.add(new ProgressChange.Acked(first, (int) (end - first)));
        }
    }
}
