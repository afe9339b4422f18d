package io.argosy.broker.state.queue;

import java.util.HashMap;
import java.util.Map;

/** Examines the part of a queue that an open Kafka transaction keeps from consumers, for searches and exports. Thread-safe. */
public record HeldBackRanges(QueueIndex index, int topicId, int queueId) {
    private static final int EXAMINED_RANGES_MAX = 8192;

    /** Returns whether a range was sent outside a transaction, or in one that has committed. Searches show only such ranges. */
    public boolean isCommitted(ConsecutiveMessageRange range) {
        return range.transaction() == ConsecutiveMessageRange.NO_TRANSACTION
                || (!index.transactions().isStoredAsOpen(topicId, queueId, range.transaction())
                        && !index.isAborted(topicId, queueId, range));
    }

    /** Returns the end of the last committed range that is held back, or else the stable offset. Unexamined ranges count as committed. */
    public long committedEndOffset() {
        long[] end = {index.stableOffset(topicId, queueId)};
        long max = index.maxOffset(topicId, queueId);
        int[] rangesLeft = {EXAMINED_RANGES_MAX};
        Map<Long, Boolean> committedByTransaction = new HashMap<>();
        index.visitRanges(topicId, queueId, end[0], max, range -> {
            if (committedByTransaction.computeIfAbsent(range.transaction(), _ -> isCommitted(range))) {
                end[0] = range.endOffset();
            }
            return --rangesLeft[0] > 0;
        });
        return rangesLeft[0] > 0 ? end[0] : max;
    }
}
