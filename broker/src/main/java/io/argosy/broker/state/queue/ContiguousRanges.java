package io.argosy.broker.state.queue;

import java.util.function.Predicate;

/** Passes the ranges of index rows to a visitor, in offset order and without a gap. It rejects a row that leaves one. */
final class ContiguousRanges implements Predicate<QueueIndexRow> {

    private final long endOffset;
    private final Predicate<ConsecutiveMessageRange> visitor;
    private long nextOffset;
    private boolean stopped;

    /** @param visitor gets each stored range that overlaps [fromOffset, endOffset), and returns false to stop */
    ContiguousRanges(long fromOffset, long endOffset, Predicate<ConsecutiveMessageRange> visitor) {
        this.nextOffset = fromOffset;
        this.endOffset = endOffset;
        this.visitor = visitor;
    }

    /** Returns whether the row after this one is wanted. */
    @Override
    public boolean test(QueueIndexRow row) {
        if (isDone() || row.baseOffset() > nextOffset) {
            return false;
        }
        row.decodeWhile(range -> {
            if (range.endOffset() > nextOffset) {
                nextOffset = range.endOffset();
                stopped = !visitor.test(range);
            }
            return !isDone();
        });
        return !isDone();
    }

    boolean isDone() {
        return stopped || nextOffset >= endOffset;
    }

    long nextOffset() {
        return nextOffset;
    }

    long endOffset() {
        return endOffset;
    }

    void skipTo(long offset) {
        nextOffset = offset;
    }
}
