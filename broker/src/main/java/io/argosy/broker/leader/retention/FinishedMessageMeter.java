package io.argosy.broker.leader.retention;

import io.argosy.broker.state.group.OffsetSet;
import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryTable;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessagePosition;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the {@link FinishedMessages} of one topic. It counts only bytes that {@link FinishedMessageRemover} can free, so the result
 * falls to 0 as they are removed. Not thread-safe; it blocks on the disk.
 */
final class FinishedMessageMeter {

    private static final Logger log = LoggerFactory.getLogger(FinishedMessageMeter.class);

    /** Per topic, the intervals in the log whose sizes are looked up. In further intervals, each message counts with the average size. */
    private static final int EXACT_INTERVALS_MAX = 128;

    private static final int EXACT_INTERVALS_PER_QUEUE_MIN = 2;

    /** An extent is rewritten only if that frees at least one in this many of its bytes. */
    private static final int GAIN_DIVISOR = 64;

    private static final int ABORT_SEARCH_RANGES_MAX = 1 << 18;
    private static final int ESTIMATED_ABORT_SEARCH_RANGES_MAX = 1 << 12;

    private record ExtentKey(long fileId, int queueId, long firstOffset) {}

    /** The finished bytes of an extent, which stay valid while the same number of its offsets is finished. */
    private record ExtentSize(long finishedOffsets, long bytes) {}

    private final QueueIndex queues;
    private final int topicId;
    private final boolean opensFiles;
    private final AbortedOffsets aborted;
    private Map<ExtentKey, ExtentSize> extentSizes = Map.of();

    /** @param opensFiles whether history files are read. If not, the result has only the messages in the log */
    FinishedMessageMeter(QueueIndex queues, int topicId, boolean opensFiles) {
        this.queues = queues;
        this.topicId = topicId;
        this.opensFiles = opensFiles;
        this.aborted = new AbortedOffsets(queues, topicId);
    }

    /**
     * @param firstUnreadOffsets by queue ID
     * @param acknowledgedOffsets returns a new set with the offsets after a queue's first unread one that all consumer groups have
     *     acknowledged
     */
    FinishedMessages measure(Map<Integer, Long> firstUnreadOffsets, IntFunction<OffsetSet> acknowledgedOffsets) {
        aborted.limitRanges(opensFiles ? ABORT_SEARCH_RANGES_MAX : ESTIMATED_ABORT_SEARCH_RANGES_MAX);
        var measurement = new Measurement(
                Math.max(EXACT_INTERVALS_PER_QUEUE_MIN, EXACT_INTERVALS_MAX / Math.max(1, firstUnreadOffsets.size())));
        firstUnreadOffsets.forEach((queueId, firstUnread) -> {
            OffsetSet acknowledged = acknowledgedOffsets.apply(queueId);
            if (acknowledged.size() > 0 || queues.transactions().hasAborts(topicId)) {
                measurement.addQueue(queueId, firstUnread, acknowledged);
            }
        });
        extentSizes = measurement.newExtentSizes;
        return measurement.result();
    }

    /** Finished messages stay in a topic's files while some of these are offloaded, because measuring them would download them all. */
    private boolean readsFiles() {
        return opensFiles && !queues.hasOffloaded(topicId);
    }

    /** Returns the size in the log of all the queue's messages below the offset, including deleted ones. */
    long bytesBefore(int queueId, long offset) {
        return queues.estimateFirstMessageAtOrAfter(topicId, queueId, offset)
                .map(MessagePosition::queueBytesBefore)
                .orElseGet(() -> queues.cumulativeQueueBytes(topicId, queueId));
    }

    private final class Measurement {
        final Map<ExtentKey, ExtentSize> newExtentSizes = new HashMap<>();
        private final Map<Integer, OffsetSet> finishedByQueue = new HashMap<>();
        private final Map<Integer, OffsetSet> acknowledgedByQueue = new HashMap<>();
        private final NavigableSet<Long> fileIds = new TreeSet<>();
        private final int exactIntervalsMax;
        private long logBytes;
        private long fileBytes;

        Measurement(int exactIntervalsMax) {
            this.exactIntervalsMax = exactIntervalsMax;
        }

        FinishedMessages result() {
            return logBytes + fileBytes == 0
                    ? FinishedMessages.NONE
                    : new FinishedMessages(logBytes, fileBytes, fileIds, finishedByQueue, acknowledgedByQueue);
        }

        void addQueue(int queueId, long firstUnread, OffsetSet acknowledged) {
            // Every gap must be followed by a message, so that each reader reaches the end of the queue.
            acknowledged.removeFrom(queues.stableOffset(topicId, queueId) - 1);
            acknowledged.removeBelow(firstUnread);
            long firstInLog = Math.max(firstUnread, queues.history().endOffset(topicId, queueId));
            var finished = new OffsetSet();
            finished.addAll(acknowledged);
            try {
                aborted.addTo(finished, queueId, readsFiles() ? firstUnread : firstInLog);
            } catch (CorruptEntryException e) {
                logUnreadable(queueId, e);
            }
            if (finished.size() == 0) {
                return;
            }
            finishedByQueue.put(queueId, finished);
            acknowledgedByQueue.put(queueId, acknowledged);
            logBytes += bytesInLog(queueId, finished, firstInLog);
            if (readsFiles()) {
                for (HistoryTable.Located located : queues.history().extentsFrom(topicId, queueId, firstUnread)) {
                    addExtent(located, finished);
                }
            }
        }

        private long bytesInLog(int queueId, OffsetSet finished, long firstInLog) {
            long bytes = 0;
            OptionalLong next = finished.next(firstInLog);
            for (int intervals = 1; next.isPresent(); intervals++) {
                long from = next.getAsLong();
                long to = intervals < exactIntervalsMax ? finished.nextMissing(from) : finished.endOffset();
                double finishedFraction = (double) finished.count(from, to) / (to - from);
                bytes += (long) (finishedFraction * Math.max(0, bytesBefore(queueId, to) - bytesBefore(queueId, from)));
                next = finished.next(to);
            }
            return bytes;
        }

        private void addExtent(HistoryTable.Located located, OffsetSet finished) {
            HistoryExtent extent = located.extent();
            long finishedOffsets = finished.count(extent.firstOffset(), extent.endOffset());
            if (finishedOffsets == 0 || located.file().state() != HistoryFile.State.LIVE) {
                return;
            }
            var key = new ExtentKey(located.file().id(), extent.queueId(), extent.firstOffset());
            ExtentSize size = extentSizes.get(key);
            if (size == null || size.finishedOffsets != finishedOffsets) {
                try {
                    size = new ExtentSize(finishedOffsets, bytesInExtent(extent, finished));
                } catch (CorruptEntryException e) {
                    logUnreadable(extent.queueId(), e);
                    return;
                }
            }
            newExtentSizes.put(key, size);
            if (size.bytes > extent.fileBytes() / GAIN_DIVISOR) {
                fileBytes += size.bytes;
                fileIds.add(located.file().id());
            }
        }

        private long bytesInExtent(HistoryExtent extent, OffsetSet finished) {
            List<ConsecutiveMessageRange> ranges = new ArrayList<>();
            queues.visitStoredRanges(topicId, extent.queueId(), extent.firstOffset(), extent.endOffset(), ranges::add);
            double storedBytes = 0;
            double finishedBytes = 0;
            for (ConsecutiveMessageRange range : ranges) {
                if (range.hasMessages()) {
                    storedBytes += range.storedBytes();
                    finishedBytes +=
                            (double) range.storedBytes() * finishedCount(range, finished) / range.storedCount();
                }
            }
            // Messages below the start offset are deleted, and may not be visited.
            long retainedBytes = extent.fileBytesFrom(queues.minOffset(topicId, extent.queueId()));
            return finishedBytes == 0 ? 0 : (long) (retainedBytes * finishedBytes / storedBytes);
        }

        private static long finishedCount(ConsecutiveMessageRange range, OffsetSet finished) {
            if (range.storedCount() == range.count()) {
                return finished.count(range.baseOffset(), range.endOffset());
            }
            long count = 0;
            for (int position : range.positions()) {
                count += finished.contains(range.baseOffset() + position) ? 1 : 0;
            }
            return count;
        }

        /** The messages of an unreadable file cannot be removed, so they count as unread until the file is repaired. */
        private void logUnreadable(int queueId, CorruptEntryException e) {
            log.debug(
                    "cannot measure finished messages topicId={} queueId={} cause={}",
                    topicId,
                    queueId,
                    e.getMessage());
        }
    }
}
