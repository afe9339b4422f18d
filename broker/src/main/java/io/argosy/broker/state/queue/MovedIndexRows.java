package io.argosy.broker.state.queue;

import io.argosy.broker.state.history.HistoryExtent;
import io.argosy.broker.state.history.HistoryFile;
import io.argosy.broker.state.history.HistoryReader;
import io.argosy.broker.state.history.HistoryTable;
import io.argosy.broker.state.history.HistoryTable.Located;
import java.io.ByteArrayOutputStream;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/** Presents the extents of history files as rows of the queue index. Thread-safe. */
record MovedIndexRows(HistoryTable table, HistoryReader files) {

    /** The largest count of a range. */
    private static final int LOST_RANGE_MESSAGES_MAX = Character.MAX_VALUE;

    /** @throws CorruptEntryException if this replica has no intact copy of the file that holds the offset */
    Optional<QueueIndexRow> rowAt(int topicId, int queueId, long offset) {
        return files.withExtentAt(
                topicId,
                queueId,
                offset,
                located -> new QueueIndexRow(
                        located.extent().firstOffset(),
                        located.file().state() == HistoryFile.State.LOST
                                ? lostRanges(located.extent())
                                : files.indexRanges(located)));
    }

    /** Returns whether a topic's files can differ from the rows that the store still has. Does not block. */
    boolean hasGaps(int topicId) {
        return table.manifest().compactions().containsKey(topicId);
    }

    /** Returns the first moved offset at or after the given one. */
    OptionalLong firstOffsetFrom(int topicId, int queueId, long offset) {
        return table.extentAtOrAfter(topicId, queueId, offset).stream()
                .mapToLong(located -> Math.max(offset, located.extent().firstOffset()))
                .findFirst();
    }

    /** Estimates a position without opening the file. Its log index and time are lower bounds. */
    Optional<MessagePosition> estimatePosition(int topicId, int queueId, long offset) {
        return table.extentAtOrAfter(topicId, queueId, offset)
                .map(Located::extent)
                .map(extent -> estimatePosition(extent, offset));
    }

    private static MessagePosition estimatePosition(HistoryExtent extent, long offset) {
        boolean isLast = offset == extent.endOffset() - 1;
        return new MessagePosition(
                Math.max(offset, extent.firstOffset()),
                extent.firstOffset(),
                isLast ? extent.lastLogIndex() : extent.firstLogIndex(),
                isLast ? extent.lastMillis() : extent.firstMillis(),
                extent.queueBytesBefore() + (long) (extent.fractionBelow(offset) * extent.logBytes()),
                extent.logBytes() > 0);
    }

    boolean isOffloaded(int topicId, int queueId, long offset) {
        return table.offloadedExtentAt(topicId, queueId, offset).isPresent();
    }

    /** Returns whether the offset is in an offloaded extent whose first message passes a monotonic predicate. Opens no file. */
    boolean isInOffloadedExtentThatPasses(
            int topicId, int queueId, long offset, Predicate<ConsecutiveMessageRange> passes) {
        return table.offloadedExtentAt(topicId, queueId, offset)
                .map(MovedIndexRows::firstMessageOf)
                .filter(passes)
                .isPresent();
    }

    /** The size and the record time are lower bounds. */
    private static ConsecutiveMessageRange firstMessageOf(HistoryExtent extent) {
        byte[] range =
                encode(extent.firstLogIndex(), extent.firstMillis(), 1, extent.queueBytesBefore(), Long.MIN_VALUE);
        return ConsecutiveMessageRange.decode(extent.firstOffset(), 0, range);
    }

    /** Narrows a search with a monotonic predicate to one extent, or to the offsets in the log. Opens no file. */
    OffsetInterval narrow(int topicId, int queueId, long low, long high, Predicate<ConsecutiveMessageRange> passes) {
        long from = low;
        long to = high;
        long unsearchedEnd = high;
        for (long probe = low; from < unsearchedEnd; probe = from + (unsearchedEnd - from) / 2) {
            HistoryExtent extent = table.extentAtOrAfter(topicId, queueId, probe)
                    .map(Located::extent)
                    .orElse(null);
            if (extent == null) {
                unsearchedEnd = probe;
            } else if (passes.test(lastMessageOf(extent))) {
                unsearchedEnd = Math.min(probe, extent.firstOffset());
                to = Math.min(to, extent.endOffset());
            } else {
                from = extent.endOffset();
            }
        }
        return new OffsetInterval(Math.min(from, high), to);
    }

    private static ConsecutiveMessageRange lastMessageOf(HistoryExtent extent) {
        byte[] range = encodeAtEndOf(extent, 1);
        return ConsecutiveMessageRange.decode(extent.endOffset() - 1, 0, range);
    }

    /** The log index of these ranges only orders them. They count as aborted, so that no reader looks them up in that entry. */
    private static byte[] lostRanges(HistoryExtent extent) {
        ByteArrayOutputStream ranges = new ByteArrayOutputStream();
        for (long left = extent.endOffset() - extent.firstOffset(); left > 0; left -= LOST_RANGE_MESSAGES_MAX) {
            int count = (int) Math.min(left, LOST_RANGE_MESSAGES_MAX);
            byte[] range = encodeAtEndOf(extent, count);
            ranges.writeBytes(ConsecutiveMessageRange.withTransaction(range, ConsecutiveMessageRange.ALWAYS_ABORTED));
        }
        return ranges.toByteArray();
    }

    private static byte[] encodeAtEndOf(HistoryExtent extent, int count) {
        return encode(
                extent.lastLogIndex(),
                extent.lastMillis(),
                count,
                extent.queueBytesAtEnd(),
                extent.highestRecordMillis());
    }

    private static byte[] encode(long logIndex, long millis, int count, long bytesBefore, long highestRecordMillis) {
        return ConsecutiveMessageRange.withRecordTimes(
                ConsecutiveMessageRange.encode(
                        logIndex, 0, count, millis, TagHashes.NONE, TagHashes.NONE, 0, bytesBefore),
                ConsecutiveMessageRange.NO_BATCH_TIME,
                highestRecordMillis);
    }
}
