package io.argosy.broker.state.queue;

import static io.argosy.broker.state.queue.QueueIndex.key;

import io.argosy.broker.state.store.StateStore;
import io.argosy.broker.state.store.StateStore.Family;
import io.argosy.raft.RaftNode.CorruptEntryException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Reads the rows of the {@link QueueIndex} from the write buffer, the store and history files, ignoring retention. A row leaves the
 * store only after it was moved or deleted, so the store is asked before the files. Only for a compacted topic do the files come first, because they replace the rows. Thread-safe.
 */
record QueueIndexReader(StateStore store, QueueIndexWriteBuffer buffer, MovedIndexRows moved, IndexRowHints hints) {

    Optional<ConsecutiveMessageRange> findRange(int topicId, int queueId, long offset) {
        return lastRangeBelow(topicId, queueId, offset + 1).filter(range -> range.endOffset() > offset);
    }

    Optional<ConsecutiveMessageRange> rangeAtOrAfter(int topicId, int queueId, long offset) {
        return findRange(topicId, queueId, offset)
                .or(() -> moved.firstOffsetFrom(topicId, queueId, offset).stream()
                        .boxed()
                        .findFirst()
                        .flatMap(next -> findRange(topicId, queueId, next)))
                .or(() -> firstRowFrom(topicId, queueId, offset)
                        .map(row -> row.ranges().get(0)));
    }

    Optional<ConsecutiveMessageRange> lastRangeBelow(int topicId, int queueId, long offset) {
        return lastRowBelow(topicId, queueId, offset).map(row -> row.lastRangeBelow(offset));
    }

    /** Reads the position of the message at the offset, or estimates it if its file is offloaded or unreadable; empty if it has no row. */
    Optional<MessagePosition> readPosition(int topicId, int queueId, long offset) {
        if (moved.isOffloaded(topicId, queueId, offset)) {
            return moved.estimatePosition(topicId, queueId, offset);
        }
        try {
            return lastRowBelow(topicId, queueId, offset + 1)
                    .flatMap(row -> row.firstMatching(offset, offset + 1, range -> true));
        } catch (CorruptEntryException e) {
            return moved.estimatePosition(topicId, queueId, offset);
        }
    }

    /** Passes rows to the visitor until it is done, or until no row holds its next offset. */
    void visitRows(int topicId, int queueId, ContiguousRanges visitor) {
        Predicate<QueueIndexRow> hinting = row -> {
            hints.set(topicId, queueId, row.baseOffset());
            return visitor.test(row);
        };
        for (long before = -1; !visitor.isDone() && visitor.nextOffset() > before; ) {
            before = visitor.nextOffset();
            Optional<QueueIndexRow> compacted = compactedRowAt(topicId, queueId, before);
            if (compacted.isPresent()) {
                var _ = visitor.test(compacted.get());
            } else if (storedRowAt(topicId, queueId, before).filter(hinting).isPresent()) {
                scanRows(topicId, queueId, visitor.nextOffset(), visitor.endOffset(), hinting);
            }
        }
    }

    /**
     * Binary-searches for the first offset in [low, high) whose message range satisfies the monotonic predicate, and
     * returns {@code high} if there is none. Offsets whose index rows retention has concurrently deleted are skipped.
     */
    long binarySearchOffset(int topicId, int queueId, long low, long high, Predicate<ConsecutiveMessageRange> passes) {
        OffsetInterval narrowed = moved.narrow(topicId, queueId, low, high, passes);
        if (moved.isInOffloadedExtentThatPasses(topicId, queueId, narrowed.from(), passes)) {
            return narrowed.from();
        }
        return searchRows(topicId, queueId, narrowed, high, passes);
    }

    /** Like {@link #binarySearchOffset}, but rounds down to the start of an offloaded extent, or to {@code low} within one. */
    long searchWithoutDownloads(
            int topicId, int queueId, long low, long high, Predicate<ConsecutiveMessageRange> passes) {
        OffsetInterval narrowed = moved.narrow(topicId, queueId, low, high, passes);
        if (moved.isOffloaded(topicId, queueId, narrowed.from())) {
            return narrowed.from();
        }
        return searchRows(topicId, queueId, narrowed, high, passes);
    }

    private long searchRows(
            int topicId, int queueId, OffsetInterval narrowed, long high, Predicate<ConsecutiveMessageRange> passes) {
        long from = narrowed.from();
        long to = narrowed.to();
        while (from < to) {
            long middle = from + (to - from) / 2;
            Optional<ConsecutiveMessageRange> located = rangeAtOrAfter(topicId, queueId, middle);
            if (located.isEmpty() || located.get().baseOffset() >= to || passes.test(located.get())) {
                to = located.isPresent() && located.get().baseOffset() < middle
                        ? Math.max(from, located.get().baseOffset())
                        : middle;
            } else {
                from = located.get().endOffset();
            }
        }
        if (from >= high) {
            return high;
        }
        long found = from;
        return rangeAtOrAfter(topicId, queueId, found)
                .map(range -> Math.max(found, range.baseOffset()))
                .filter(offset -> offset < high)
                .orElse(high);
    }

    /** Returns the first index row that starts at or after the offset. */
    private Optional<QueueIndexRow> firstRowFrom(int topicId, int queueId, long offset) {
        List<QueueIndexRow> found = new ArrayList<>(1);
        scanRows(topicId, queueId, offset, Long.MAX_VALUE, row -> {
            found.add(row);
            return false;
        });
        return found.stream().findFirst();
    }

    /** Returns the last index row that starts below the offset. */
    Optional<QueueIndexRow> lastRowBelow(int topicId, int queueId, long offset) {
        return compactedRowAt(topicId, queueId, offset - 1).or(() -> lastStoredRowBelow(topicId, queueId, offset));
    }

    private Optional<QueueIndexRow> compactedRowAt(int topicId, int queueId, long offset) {
        return moved.hasGaps(topicId) ? moved.rowAt(topicId, queueId, offset) : Optional.empty();
    }

    /** Like {@link #lastStoredRowBelow}, but first tries the rows at which a sequential reader continues. */
    private Optional<QueueIndexRow> storedRowAt(int topicId, int queueId, long offset) {
        return bufferedRowBelow(topicId, queueId, offset + 1)
                .or(() -> rowStartingAt(topicId, queueId, hints.get(topicId, queueId))
                        .filter(row -> row.contains(offset)))
                .or(() -> rowStartingAt(topicId, queueId, offset))
                .or(() -> lastWrittenRowBelow(topicId, queueId, offset + 1));
    }

    private Optional<QueueIndexRow> rowStartingAt(int topicId, int queueId, long baseOffset) {
        return store.get(Family.QUEUE_INDEX, key(topicId, queueId, baseOffset))
                .map(value -> new QueueIndexRow(baseOffset, value));
    }

    private Optional<QueueIndexRow> bufferedRowBelow(int topicId, int queueId, long offset) {
        return buffer.bufferedRowOf(topicId, queueId).filter(row -> row.baseOffset() < offset);
    }

    private Optional<QueueIndexRow> lastStoredRowBelow(int topicId, int queueId, long offset) {
        return bufferedRowBelow(topicId, queueId, offset).or(() -> lastWrittenRowBelow(topicId, queueId, offset));
    }

    /** The caller must ask the buffer first, or it could miss a row that is moving to the store. */
    private Optional<QueueIndexRow> lastWrittenRowBelow(int topicId, int queueId, long offset) {
        List<QueueIndexRow> found = new ArrayList<>(1);
        store.scanBackwards(
                Family.QUEUE_INDEX, key(topicId, queueId, 0), key(topicId, queueId, offset), (key, value) -> {
                    found.add(QueueIndexRow.of(key, value));
                    return false;
                });
        return found.stream().findFirst().or(() -> moved.rowAt(topicId, queueId, offset - 1));
    }

    /** Visits the rows in the store and the buffer that start in [from, to), until the visitor returns false. */
    void scanRows(int topicId, int queueId, long from, long to, Predicate<QueueIndexRow> visitor) {
        // The queue's newest index row may still be buffered in memory. Read that buffer before scanning the store, or
        // a row that is concurrently moved from the buffer to the store could be missed.
        Optional<QueueIndexRow> open =
                buffer.bufferedRowOf(topicId, queueId).filter(row -> row.baseOffset() >= from && row.baseOffset() < to);
        long storedTo = open.map(QueueIndexRow::baseOffset).orElse(to);
        boolean[] wantsMore = {true};
        store.scan(Family.QUEUE_INDEX, key(topicId, queueId, from), key(topicId, queueId, storedTo), (key, value) -> {
            wantsMore[0] = visitor.test(QueueIndexRow.of(key, value));
            return wantsMore[0];
        });
        if (wantsMore[0] && open.isPresent()) {
            var _ = visitor.test(open.get());
        }
    }
}
