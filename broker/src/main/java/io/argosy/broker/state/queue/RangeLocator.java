package io.argosy.broker.state.queue;

import io.argosy.broker.state.topic.TopicTable;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Finds the ranges that readers see: it passes over gaps and deleted messages, and marks aborted ranges. The methods of {@link
 * QueueIndex} with the same names describe the results. Thread-safe.
 */
record RangeLocator(QueueIndex index, TopicTable topics, Supplier<QueueIndexReader> reader) {

    // A consumer group acknowledges the gaps that one search returns, which takes memory for each range and offset.
    private static final int GAP_SEARCH_RANGES_MAX = 2048;
    private static final int GAP_SEARCH_OFFSETS_MAX = 4 << 20;

    List<ConsecutiveMessageRange> locate(
            int topicId, int queueId, OffsetInterval offsets, int messagesMax, int rangesMax, long bytesMax) {
        long from = Math.max(offsets.from(), index.minOffset(topicId, queueId));
        long to = messagesMax > 0 ? offsets.to() : from;
        List<ConsecutiveMessageRange> ranges = new ArrayList<>();
        var aborts = new AbortLookup(index, topicId, queueId);
        Predicate<ConsecutiveMessageRange> collector = new Predicate<>() {
            private long messagesLeft = messagesMax;
            private long bytesLeft = bytesMax;

            @Override
            public boolean test(ConsecutiveMessageRange range) {
                if (range.isGap()) {
                    return true;
                }
                ConsecutiveMessageRange part =
                        range.subRange(from, Math.min(to, Math.max(from, range.baseOffset()) + messagesLeft));
                ranges.add(aborts.marked(part));
                messagesLeft -= part.count();
                bytesLeft -= part.sizeBytes();
                return ranges.size() < rangesMax && messagesLeft > 0 && bytesLeft > 0;
            }
        };
        var visitor = new ContiguousRanges(from, to, range -> range.visitParts(from, to, collector));
        try {
            reader.get().visitRows(topicId, queueId, visitor);
        } catch (CorruptEntryException e) {
            if (ranges.isEmpty()) {
                throw e;
            }
            return ranges; // The next call begins at the unreadable file, and fails.
        }
        if (visitor.isDone()) {
            return ranges;
        }
        long next = offsetAfterMissingRow(topicId, queueId, visitor.nextOffset());
        return next == Long.MAX_VALUE
                ? List.of()
                : locate(topicId, queueId, new OffsetInterval(next, to), messagesMax, rangesMax, bytesMax);
    }

    void visitRemainingRanges(int topicId, int queueId, ContiguousRanges ranges) {
        while (!ranges.isDone()) {
            reader.get().visitRows(topicId, queueId, ranges);
            if (!ranges.isDone()) {
                ranges.skipTo(offsetAfterMissingRow(topicId, queueId, ranges.nextOffset()));
            }
        }
    }

    /**
     * Returns where a reader continues that found no row for an offset, because the message was deleted meanwhile. That is {@code
     * Long.MAX_VALUE} if the whole topic is gone.
     *
     * @throws CorruptEntryException if the message is not deleted, so that the reader must not skip it
     */
    private long offsetAfterMissingRow(int topicId, int queueId, long offset) {
        long min = index.minOffset(topicId, queueId);
        if (min > offset || topics.topicIncludingDeleted(topicId).isEmpty()) {
            return min > offset ? min : Long.MAX_VALUE;
        }
        throw new CorruptEntryException("this replica has no index row for offset " + offset + " of queue " + queueId);
    }

    List<OffsetInterval> gaps(int topicId, int queueId, long offset) {
        List<OffsetInterval> gaps = new ArrayList<>();
        long from = Math.max(offset, index.minOffset(topicId, queueId));
        int[] rangesLeft = {GAP_SEARCH_RANGES_MAX};
        searchGaps(
                topicId,
                queueId,
                from,
                index.stableOffset(topicId, queueId),
                gaps::add,
                range -> --rangesLeft[0] > 0 && range.endOffset() - from < GAP_SEARCH_OFFSETS_MAX);
        return gaps;
    }

    void visitGaps(int topicId, int queueId, long from, long to, Predicate<OffsetInterval> visitor) {
        searchGaps(
                topicId,
                queueId,
                from,
                to,
                gap -> visitor.test(new OffsetInterval(gap.from(), Math.min(to, gap.to()))),
                range -> true);
    }

    /** Visits gaps and aborted ranges until either predicate returns false. The last gap can end after {@code to}. */
    private void searchGaps(
            int topicId,
            int queueId,
            long from,
            long to,
            Predicate<OffsetInterval> visitor,
            Predicate<ConsecutiveMessageRange> continuesAfter) {
        var aborts = new AbortLookup(index, topicId, queueId);
        index.visitRanges(topicId, queueId, from, to, range -> {
            if ((range.isGap() || aborts.isAborted(range))
                    && !visitor.test(new OffsetInterval(Math.max(from, range.baseOffset()), range.endOffset()))) {
                return false;
            }
            return continuesAfter.test(range);
        });
    }

    OptionalLong offsetOf(int topicId, int queueId, long logIndex, int ordinal) {
        long end = index.readableEnd(topicId, queueId, IsolationLevel.READ_UNCOMMITTED);
        long from = reader.get()
                .binarySearchOffset(
                        topicId,
                        queueId,
                        index.minOffset(topicId, queueId),
                        end,
                        range -> range.logIndex() >= logIndex);
        while (from < end) {
            Optional<ConsecutiveMessageRange> located = reader.get().rangeAtOrAfter(topicId, queueId, from);
            if (located.isEmpty() || located.get().logIndex() != logIndex) {
                return OptionalLong.empty();
            }
            int place = ordinal - located.get().firstOrdinal();
            if (!located.get().isGap() && place >= 0 && place < located.get().count()) {
                // A truncation can have deleted the beginning of the range.
                long offset = located.get().baseOffset() + place;
                return offset >= from && new HeldBackRanges(index, topicId, queueId).isCommitted(located.get())
                        ? OptionalLong.of(offset)
                        : OptionalLong.empty();
            }
            ConsecutiveMessageRange sparse = located.get().parent();
            // In a sparse range, the ordinal gives the only offset that the message can have.
            from = sparse == null
                    ? located.get().endOffset()
                    : place < 0
                            ? sparse.endOffset()
                            : Math.min(sparse.endOffset(), located.get().baseOffset() + place);
        }
        return OptionalLong.empty();
    }

    /** Returns whether a gap can hold messages of the log entry. A gap has only the log index of its last message. */
    boolean hasGapAt(int topicId, int queueId, long logIndex) {
        long from = index.firstOffsetFromLogIndex(topicId, queueId, logIndex);
        // An entry before the first range may be deleted instead.
        boolean mayBeDeleted = from > 0 && from == index.minOffset(topicId, queueId);
        boolean[] found = {false};
        index.visitRanges(topicId, queueId, from, index.maxOffset(topicId, queueId), range -> {
            found[0] = range.isGap() && !(mayBeDeleted && range.baseOffset() <= from && range.logIndex() > logIndex);
            return !found[0] && range.logIndex() <= logIndex;
        });
        return found[0];
    }

    Optional<ConsecutiveMessageRange> rangeBefore(int topicId, int queueId, long offset) {

        long first = index.minOffset(topicId, queueId);
        Optional<ConsecutiveMessageRange> last = reader.get().lastRangeBelow(topicId, queueId, offset);
        while (last.isPresent() && last.get().isGap() && last.get().baseOffset() > first) {
            last = reader.get().lastRangeBelow(topicId, queueId, last.get().baseOffset());
        }
        return last.filter(range -> !range.isGap() && range.endOffset() > first && offset > first)
                .map(range -> new AbortLookup(index, topicId, queueId).marked(range.subRange(first, offset)));
    }

    boolean isAborted(int topicId, int queueId, ConsecutiveMessageRange range) {
        return range.transaction() != ConsecutiveMessageRange.NO_TRANSACTION
                && new AbortLookup(index, topicId, queueId).isAborted(range);
    }
}
