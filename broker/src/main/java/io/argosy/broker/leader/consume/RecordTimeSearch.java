package io.argosy.broker.leader.consume;

import io.argosy.broker.api.RecordReader.OffsetQuery;
import io.argosy.broker.api.RecordReader.OffsetResult;
import io.argosy.broker.api.RecordReader.Target;
import io.argosy.broker.state.queue.ConsecutiveMessageRange;
import io.argosy.broker.state.queue.MessageEntry;
import io.argosy.broker.state.queue.OffsetInterval;
import io.argosy.broker.state.queue.QueueIndex;
import io.argosy.broker.state.queue.RangeRecordCursor;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first record that reaches a time, or that has the highest time, among those that a fetch of the same isolation level returns.
 *
 * <p>Each range of the index has the highest time so far, so a binary search and the read of one batch usually suffice. If that time
 * belongs to a deleted, compacted or aborted record, the index is scanned from there. A search for the highest time then repeats this
 * for the part of the queue before the scanned section, while that part can still have the result.
 *
 * <p>A step that fails for lack of an offloaded file can be repeated, because it changes the search only after its reads.
 */
final class RecordTimeSearch {

    static final int RANGES_PER_TASK = 1024;

    private final QueueIndex index;
    private final BatchLoader.Reader batches;
    private final int topicId;
    private final int queueId;
    private final OffsetQuery query;
    private long wantedMillis;
    private long sectionStart;
    private long sectionEnd;
    private long offset;

    /** The first of the scanned ranges with the highest time. */
    private @Nullable ConsecutiveMessageRange highest;

    private long highestMillis;

    RecordTimeSearch(QueueIndex index, BatchLoader.Reader batches, int topicId, OffsetQuery query) {
        this.index = index;
        this.batches = batches;
        this.topicId = topicId;
        this.queueId = query.queue().queueId();
        this.query = query;
        restart();
    }

    private boolean wantsHighest() {
        return query.target() == Target.HIGHEST_TIME;
    }

    private void restart() {
        long end = index.readableEnd(topicId, queueId, query.isolation());
        startSection(wantsHighest() ? upperBoundOfTimesBefore(end) : query.timeMillis(), end);
        highest = null;
        highestMillis = 0;
    }

    private void startSection(long timeMillis, long end) {
        sectionStart = Math.max(
                index.contiguousStart(topicId, queueId), index.lowerBoundOfRecordTime(topicId, queueId, timeMillis));
        offset = sectionStart;
        sectionEnd = end;
        wantedMillis = timeMillis;
    }

    /** Returns -1 if no message is retained there. */
    private long upperBoundOfTimesBefore(long end) {
        return index.rangeBefore(topicId, queueId, end, query.isolation())
                .map(ConsecutiveMessageRange::highestRecordTimeSoFarMillis)
                .orElse(-1L);
    }

    /** Returns empty if the search needs another task. */
    Optional<OffsetResult> advance() {
        // The first range usually matches.
        int rangesMax = offset == sectionStart ? 1 : RANGES_PER_TASK;
        var ranges = index.locate(
                topicId, queueId, new OffsetInterval(offset, sectionEnd), Integer.MAX_VALUE, rangesMax, Long.MAX_VALUE);
        for (ConsecutiveMessageRange range : ranges) {
            if (range.isAborted()) {
                offset = range.endOffset();
                continue;
            }
            long millis = range.maxRecordTimeMillis();
            if (millis >= wantedMillis || (wantsHighest() && range.isPartOfBatch() && millis >= highestMillis)) {
                Optional<OffsetResult> best = bestRecordOf(range);
                if (best.isEmpty() || best.get().timeMillis() >= wantedMillis) {
                    return best;
                }
                millis = best.get().timeMillis();
            }
            offset = range.endOffset();
            if (millis > highestMillis
                    || (millis == highestMillis && (highest == null || offset <= highest.baseOffset()))) {
                highest = range;
                highestMillis = millis;
            }
        }
        if (!ranges.isEmpty() && offset < sectionEnd) {
            return Optional.empty();
        }
        return wantsHighest() ? finishSection() : Optional.of(OffsetResult.NONE);
    }

    private Optional<OffsetResult> finishSection() {
        long earlierMillis = upperBoundOfTimesBefore(sectionStart);
        if (highestMillis <= earlierMillis && earlierMillis < wantedMillis) {
            startSection(earlierMillis, sectionStart);
            return Optional.empty();
        }
        return highest == null ? Optional.of(OffsetResult.NONE) : bestRecordOf(highest);
    }

    /**
     * Returns the range's first record that reaches the wanted time, or else its first with the highest time. If the range was
     * compacted meanwhile, restarts the search and returns empty.
     */
    private Optional<OffsetResult> bestRecordOf(ConsecutiveMessageRange range) {
        if (!range.isRecordBatch() || (range.count() == 1 && !range.isPartOfBatch())) {
            return Optional.of(OffsetResult.of(range.baseOffset(), range.maxRecordTimeMillis()));
        }
        Optional<MessageEntry> entry =
                batches.read(topicId, queueId, List.of(range), 1).entryAt(0);
        if (entry.isEmpty()) {
            restart();
            return Optional.empty();
        }
        OffsetResult best = OffsetResult.NONE;
        for (RangeRecordCursor cursor = entry.get().records(range);
                best.timeMillis() < wantedMillis && cursor.next(); ) {
            long millis = cursor.record().timestampMillis();
            best = millis > best.timeMillis() ? OffsetResult.of(cursor.offset(), millis) : best;
        }
        return Optional.of(best);
    }
}
