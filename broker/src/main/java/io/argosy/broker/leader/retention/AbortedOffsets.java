package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.OffsetSet;
import io.argosy.broker.state.queue.QueueIndex;
import java.util.HashMap;
import java.util.Map;

/**
 * Finds the aborted records of one topic. The outcome of a transaction below the stable offset never changes, so each range of the queue
 * index is read once. Not thread-safe; it blocks on the disk.
 */
final class AbortedOffsets {

    /** The aborted offsets of a queue in [from, end). */
    private static final class Scan {
        final OffsetSet aborted = new OffsetSet();
        long from;
        long end;

        Scan(long from) {
            this.from = from;
            this.end = from;
        }
    }

    private final QueueIndex queues;
    private final int topicId;
    private final Map<Integer, Scan> scansByQueueId = new HashMap<>();
    private int rangesLeft;

    AbortedOffsets(QueueIndex queues, int topicId) {
        this.queues = queues;
        this.topicId = topicId;
    }

    /** Limits the ranges that the next calls read. Later calls find the aborted records beyond them. */
    void limitRanges(int rangesMax) {
        rangesLeft = rangesMax;
    }

    /** Adds the aborted offsets from the given one on to the set. */
    void addTo(OffsetSet target, int queueId, long from) {
        if (!queues.transactions().hasAborts(topicId)) {
            return;
        }
        Scan scan = scanFrom(queueId, from);
        if (rangesLeft > 0) {
            queues.visitStoredRanges(topicId, queueId, scan.end, queues.stableOffset(topicId, queueId), range -> {
                if (queues.isAborted(topicId, queueId, range)) {
                    scan.aborted.add(Math.max(from, range.baseOffset()), range.endOffset());
                }
                scan.end = range.endOffset();
                return --rangesLeft > 0;
            });
        }
        target.addAll(scan.aborted);
    }

    private Scan scanFrom(int queueId, long from) {
        Scan scan = scansByQueueId.get(queueId);
        if (scan == null || from < scan.from || from > scan.end) {
            scan = new Scan(from);
            scansByQueueId.put(queueId, scan);
        }
        scan.from = from;
        scan.aborted.removeBelow(from);
        return scan;
    }
}
