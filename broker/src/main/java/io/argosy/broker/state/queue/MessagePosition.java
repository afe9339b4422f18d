package io.argosy.broker.state.queue;

/**
 * What the queue index records about one message. It never changes, because topic IDs and offsets are never reused.
 *
 * @param rowOffset the first offset of the index row that holds the message
 * @param bytesBefore see {@link ConsecutiveMessageRange#bytesBefore}
 * @param hasSize see {@link ConsecutiveMessageRange#hasSize}
 */
public record MessagePosition(
        long offset, long rowOffset, long logIndex, long timestampMillis, long bytesBefore, boolean hasSize) {

    /** Returns the position of the range's first message. */
    static MessagePosition of(QueueIndexRow row, ConsecutiveMessageRange range) {
        return new MessagePosition(
                range.baseOffset(),
                row.baseOffset(),
                range.logIndex(),
                range.timestampMillis(),
                range.bytesBefore(),
                range.hasSize());
    }
}
