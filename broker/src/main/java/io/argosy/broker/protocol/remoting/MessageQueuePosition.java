package io.argosy.broker.protocol.remoting;

/**
 * The queue and offset of a message. A message ID that names no topic ({@link OffsetMessageIds}) encodes them in one
 * number: 1 bit that marks a consumer group's retry topic, 16 bits for the queue and 46 bits for the offset.
 */
record MessageQueuePosition(boolean retry, int queueId, long offset) {

    private static final int OFFSET_BITS = 46;
    private static final int QUEUE_BITS = 16;

    long encode() {
        return (retry ? 1L << (OFFSET_BITS + QUEUE_BITS) : 0) | (long) queueId << OFFSET_BITS | offset;
    }

    static MessageQueuePosition decode(long number) {
        return new MessageQueuePosition(
                (number >>> (OFFSET_BITS + QUEUE_BITS) & 1) == 1,
                (int) (number >>> OFFSET_BITS) & ((1 << QUEUE_BITS) - 1),
                number & ((1L << OFFSET_BITS) - 1));
    }
}
