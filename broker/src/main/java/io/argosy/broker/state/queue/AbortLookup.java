package io.argosy.broker.state.queue;

import java.util.HashMap;
import java.util.Map;

/** Tells which ranges of one queue are aborted, and reads the row of each transaction only once. Use it for one search. */
final class AbortLookup {

    private final QueueIndex index;
    private final int topicId;
    private final int queueId;
    private final Map<Long, Boolean> abortedByTransaction = new HashMap<>();

    AbortLookup(QueueIndex index, int topicId, int queueId) {
        this.index = index;
        this.topicId = topicId;
        this.queueId = queueId;
    }

    /** An aborted row is deleted after its records, so the start offset is read last. */
    boolean isAborted(ConsecutiveMessageRange range) {
        return range.transaction() != ConsecutiveMessageRange.NO_TRANSACTION
                && (abortedByTransaction.computeIfAbsent(
                                range.transaction(),
                                beginIndex -> index.transactions().isAborted(topicId, queueId, beginIndex))
                        || range.endOffset() <= index.storedStartOffset(topicId, queueId));
    }

    ConsecutiveMessageRange marked(ConsecutiveMessageRange range) {
        return isAborted(range) ? range.asAborted() : range;
    }
}
