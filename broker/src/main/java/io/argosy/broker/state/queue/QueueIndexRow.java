package io.argosy.broker.state.queue;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * One row of the queue index: consecutive {@link ConsecutiveMessageRange}s of one queue. The key holds the first offset
 * of the first range, and the value holds the encoded ranges back to back. Below feature level 14, a row has exactly
 * one range.
 */
@SuppressWarnings("ArrayRecordComponent") // Safe, because the array is never changed or compared.
record QueueIndexRow(long baseOffset, byte[] value) {

    static QueueIndexRow of(byte[] key, byte[] value) {
        return new QueueIndexRow(ByteBuffer.wrap(key).getLong(2 * Integer.BYTES), value);
    }

    /** Returns the row's message ranges in offset order; never empty. */
    List<ConsecutiveMessageRange> ranges() {
        List<ConsecutiveMessageRange> ranges = new ArrayList<>();
        decodeWhile(ranges::add);
        return ranges;
    }

    boolean contains(long offset) {
        return baseOffset <= offset
                && decodeWhile(range -> range.endOffset() <= offset).endOffset() > offset;
    }

    /** Returns the row's first message in [from, to) whose range passes the test. The interval must not be empty. */
    Optional<MessagePosition> firstMatching(long from, long to, Predicate<ConsecutiveMessageRange> passes) {
        Predicate<ConsecutiveMessageRange> matches =
                range -> range.endOffset() > from && range.baseOffset() < to && passes.test(range);
        return Optional.of(decodeWhile(matches.negate()))
                .filter(matches)
                .map(range -> MessagePosition.of(this, range.subRange(from, to)));
    }

    /** Returns the last message range that starts below the offset, which must exceed the row's first offset. */
    ConsecutiveMessageRange lastRangeBelow(long offset) {
        return decodeWhile(range -> range.endOffset() < offset).lastPartBelow(offset);
    }

    /** Visits the stored ranges in order until the visitor returns false, and returns the last one visited. */
    ConsecutiveMessageRange decodeWhile(Predicate<ConsecutiveMessageRange> visitor) {
        long offset = baseOffset;
        long bytes = 0;
        for (int position = 0; ; ) {
            int start = position + Survivors.encodedBytes(value, position);
            int end = start + ConsecutiveMessageRange.encodedBytes(value, start);
            boolean isOnly = start == 0 && end == value.length;
            Survivors survivors = start == position
                    ? null
                    : new Survivors(ByteBuffer.wrap(Arrays.copyOfRange(value, position, start)));
            ConsecutiveMessageRange range = ConsecutiveMessageRange.create(
                    offset, bytes, isOnly ? value : Arrays.copyOfRange(value, start, end), survivors, null);
            if (!visitor.test(range) || end >= value.length) {
                return range;
            }
            offset = range.endOffset();
            bytes = range.cumulativeBytesAtEnd();
            position = end;
        }
    }
}
