package io.argosy.broker.leader.consume;

import static io.argosy.broker.leader.consume.ConsumerGroupAdmin.ResetMode.SEEK;

import io.argosy.broker.leader.consume.ConsumerGroupAdmin.ResetMode;
import io.argosy.broker.state.group.Lease;
import io.argosy.broker.state.group.ProgressChange;
import io.argosy.broker.state.group.QueueProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Translates an operator's offset reset (seek or skip) in one queue into the changes of consumer progress to replicate.
 *
 * <p>In a FIFO topic, consumers may be processing messages during the reset. Those messages keep their leases, which
 * are marked stale. A stale lease still blocks other messages with the same message group (ordering key), even after a
 * leader change. All other messages before the new offset become acknowledged. In the diagram, "base" is the lowest
 * unacknowledged offset:
 * <pre>
 *                                                         new offset
 * acknowledged  [stale]  acknowledged  [stale]  acknowledged | untouched  [stale]  untouched
 *               base
 * </pre>
 *
 * @param lowestValidReceiptHandleNonce the lowest receipt handle nonce (a counter value) that is valid after a seek; older handles are
 *     rejected
 * @param keptEndOffset see {@link ProgressChange.OffsetReset}
 */
record OffsetResetPlan(ResetMode mode, long offset, long lowestValidReceiptHandleNonce, long keptEndOffset) {

    /** Limits the skipped messages that stay leased, because their leases must fit in the reset's log entry. */
    static final int SKIPPED_LEASES_MAX = 8192;

    /**
     * An offset reset may skip a message that a consumer is still processing. The message stays marked as in flight
     * only if it is at most this many offsets before the new position. The distance is limited because the state store
     * needs one bit for each offset in between.
     */
    static final long OFFSET_SPAN_MAX = 1 << 26;

    /** One change suffices if the topic is not FIFO, or if no message of the queue is being processed. */
    ProgressChange toSingleChange() {
        return changeToOffset(offset);
    }

    /**
     * Returns the progress changes for an offset reset in a queue that the consumer group has never read.
     *
     * @param pulled whether the group may commit offsets in other queues of the topic, as opposed to acknowledging single
     *     messages. If so, the first change is an offset commit, so that lag is computed in the same way for all
     *     queues.
     */
    List<ProgressChange> changesForNeverReadQueue(boolean pulled) {
        ProgressChange commit = new ProgressChange.PullCommitted(offset);
        return pulled ? List.of(commit, toSingleChange()) : List.of(toSingleChange(), commit);
    }

    private ProgressChange changeToOffset(long base) {
        return mode == SEEK
                ? new ProgressChange.OffsetReset(base, lowestValidReceiptHandleNonce, keptEndOffset)
                : new ProgressChange.Skipped(base);
    }

    /** Messages that consumers are still processing keep their leases, to preserve ordering. */
    List<ProgressChange> changesForFifoQueue(QueueProgress progress, long nowMillis) {
        NavigableMap<Long, Lease> inWork = progress.leases();
        inWork.values().removeIf(lease -> !lease.isInFlight(nowMillis));
        NavigableMap<Long, Lease> skipped =
                new TreeMap<>(inWork.subMap(Math.max(0, offset - OFFSET_SPAN_MAX), true, offset, false));
        while (skipped.size() > SKIPPED_LEASES_MAX) {
            skipped.pollFirstEntry();
        }
        List<ProgressChange> changes = new ArrayList<>();
        long next = skipped.isEmpty() ? offset : skipped.firstKey();
        changes.add(changeToOffset(next));
        for (Map.Entry<Long, Lease> held : skipped.entrySet()) {
            addAckedRange(changes, next, held.getKey());
            changes.add(
                    new ProgressChange.Leased(held.getKey(), 1, held.getValue().asStaleAfterSeek(false)));
            next = held.getKey() + 1;
        }
        addAckedRange(changes, next, offset);
        if (!skipped.isEmpty() && progress.pullOffset().isPresent()) {
            long pulled = progress.pullOffset().getAsLong();
            changes.add(new ProgressChange.PullCommitted(mode == SEEK ? offset : Math.max(pulled, offset)));
        }
        if (mode == SEEK) {
            inWork.tailMap(offset, true)
                    .forEach(
                            (at, lease) -> changes.add(new ProgressChange.Leased(at, 1, lease.asStaleAfterSeek(true))));
        }
        return changes;
    }

    private static void addAckedRange(List<ProgressChange> changes, long first, long end) {
        if (first < end) {
            changes.add(new ProgressChange.Acked(first, (int) (end - first)));
        }
    }
}
