package io.argosy.broker.state.queue;

/**
 * What the queue index records about one message. It never changes, because topic IDs and offsets are never reused.
 *
 * @param indexRowBaseOffset the first offset of the index row that holds the message
 * @param queueBytesBefore see {@link ConsecutiveMessageRange#cumulativeBytesAtStart}
 * @param hasSize see {@link ConsecutiveMessageRange#hasSize}
 */
public record MessagePosition(
        long offset,
        long indexRowBaseOffset,
        long logIndex,
        long timestampMillis,
        long queueBytesBefore,
        boolean hasSize) {

    /** Returns the position of the range's first message. */
    static MessagePosition of(QueueIndexRow row, ConsecutiveMessageRange range) {
        return new MessagePosition(
                range.baseOffset(),
                row.baseOffset(),
                range.logIndex(),
                range.timestampMillis(),
                range.cumulativeBytesAtStart(),
                range.hasSize());
    }
}
