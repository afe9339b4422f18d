package io.argosy.broker.leader.consume;

import io.argosy.broker.leader.consume.Consuming.Move;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Where an operator lets a group go on in one queue, as the log is told.
 *
 * <p>Where messages come in order, consumers may be at work on some at that moment. Those keep their places, with stale
 * leases, so that their message groups wait, under the next leader too. The ones before the new place are all that is
 * left there:
 *
 * <pre>
 *                      new place
 * acknowledged  [stale]  acknowledged  [stale]  acknowledged | untouched  [stale]  untouched
 *               base
 * </pre>
 *
 * @param handlesFrom receipt handles with lower nonces acknowledge nothing after a seek
 */
record NewPlace(Move move, long offset, long handlesFrom) {

    /**
     * Messages before the new place for which the rest of their message groups waits. The seek must fit into one entry
     * with them.
     */
    static final int SKIPPED_MAX = 8192;

    /** So far before the new place they can lie: what was between them is one bit each in the store. */
    static final long SPAN_MAX = 1 << 26;

    /** If no consumer is at work, or messages come in any order. */
    ProgressChange change() {
        return changeTo(offset);
    }

    /**
     * Returns the changes for a queue without an offset, which a pull consumer may be the first to read.
     *
     * @param pulled whether the group pulls other queues of the topic. A queue whose first change is a commit counts
     *     as read by offset, and its lag then follows the commits.
     */
    List<ProgressChange> firstChanges(boolean pulled) {
        ProgressChange commit = new ProgressChange.PullCommitted(offset);
        return pulled ? List.of(commit, change()) : List.of(change(), commit);
    }

    private ProgressChange changeTo(long base) {
        return move == Move.SEEK ? new ProgressChange.Sought(base, handlesFrom) : new ProgressChange.Skipped(base);
    }

    /** Where messages come in order. */
    List<ProgressChange> changes(QueueProgress progress, long nowMillis) {
        NavigableMap<Long, Lease> inWork = new TreeMap<>(progress.leases());
        inWork.values().removeIf(lease -> !lease.isInWork(nowMillis));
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
            changes.add(new ProgressChange.PullCommitted(move == Move.SEEK ? offset : Math.max(pulled, offset)));
        }
        if (move == Move.SEEK) {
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
