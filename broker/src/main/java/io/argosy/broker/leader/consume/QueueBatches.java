package io.argosy.broker.leader.consume;

import io.argosy.broker.state.command.PublishRecords;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.FetchedRecordBatch;
import io.argosy.broker.state.queue.IsolationLevel;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.OffsetInterval;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.records.RecordBatchBuilder;
import io.argosy.raft.LogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The record batches of one queue in a fetch response. They are valid until the thread starts another read, or
 * releases the files of this one.
 *
 * @param endOffset the offset after the last batch
 */
record QueueBatches(List<FetchedRecordBatch> batches, int sizeBytes, long endOffset) {

    private static final int RANGES_MAX = 4096;

    /**
     * The part of a queue that a response can take.
     *
     * @param maxOffset the end of the messages that may be read
     * @param beginsResponse whether the first batch is exempt from the byte limit
     */
    record Selection(
            int topicId,
            int queueId,
            long offset,
            long maxOffset,
            IsolationLevel isolation,
            int bytesMax,
            boolean beginsResponse) {

        List<ConsecutiveMessageRange> locate(QueueIndex index) {

            var ranges = index.locate(
                    topicId, queueId, new OffsetInterval(offset, maxOffset), Integer.MAX_VALUE, RANGES_MAX, bytesMax);
            // Clients skip the gaps of compaction, and must not skip messages that were deleted meanwhile.
            if (index.contiguousStart(topicId, queueId) > offset) {
                return List.of();
            }

            // The last batch would be read only to be discarded.
            return (!beginsResponse || ranges.size() > 1) && batchBytesMin(ranges) > bytesMax
                    ? ranges.subList(0, ranges.size() - 1)
                    : ranges;
        }

        /**
         * Loads the located ranges. Returns empty if that needs a disk thread, and fails as the log does.
         *
         * @param acceptsFiles whether large batches may stay in their files
         */
        Optional<QueueBatches> load(List<ConsecutiveMessageRange> ranges, BatchLoader.Read read, boolean acceptsFiles) {
            List<FetchedRecordBatch> batches = new ArrayList<>();
            int size = 0;
            long end = offset;
            // The client would skip the rest of a partly converted range.
            for (int i = 0; i < ranges.size() && (i == 0 || ranges.get(i - 1).endOffset() == end); i++) {
                FetchedRecordBatch batch = acceptsFiles ? read.batchInFileAt(i).orElse(null) : null;
                if (batch == null) {
                    Optional<MessageEntry> entry = read.entryAt(i);
                    if (entry.isEmpty() && i == 0) {
                        return Optional.empty();
                    }
                    if (entry.isEmpty()) {
                        break;
                    }
                    batch = entry.get().toRecordBatch(ranges.get(i), Math.max(0, bytesMax - size));
                }
                if ((size > 0 || !beginsResponse) && batch.sizeBytes() > bytesMax - size) {
                    break;
                }
                batches.add(batch);
                size += batch.sizeBytes();
                end = batch.endOffset();
            }
            return Optional.of(new QueueBatches(batches, size, end));
        }
    }

    /**
     * Adapts the first batches of a queue for a client whose position is before them. That client would deliver the deleted
     * records of the first batch, and needs a marker to reach the end of an empty queue.
     */
    QueueBatches afterCut(Selection selection) {
        List<FetchedRecordBatch> sent = new ArrayList<>(batches);
        if (!sent.isEmpty()) {
            sent.set(0, sent.get(0).withoutRecordsBefore(selection.offset));
        } else if (selection.offset == selection.maxOffset) {
            sent.add(new FetchedRecordBatch(endOffset - 1, endOffset, RecordBatchBuilder.skipMarker(0)));
        }
        return new QueueBatches(
                sent, sent.stream().mapToInt(FetchedRecordBatch::sizeBytes).sum(), endOffset);
    }

    /** Returns a lower bound of the bytes that the ranges take in a response. Only stored Kafka batches have a known size. */
    private static long batchBytesMin(List<ConsecutiveMessageRange> ranges) {
        long total = 0;
        for (ConsecutiveMessageRange range : ranges) {
            total += range.isRecordBatch() && !range.isAborted()
                    ? range.sizeBytes() - LogEntry.HEADER_BYTES - PublishRecords.OVERHEAD_BYTES
                    : 0;
        }
        return total;
    }
}
