package io.argosy.broker.protocol.remoting;

/**
 * The queue and offset of a message. Some message IDs ({@link OffsetMessageIds}) pack both into one number, without the
 * topic. The layout is 1 bit that marks a retry topic, 16 bits for the queue and 46 bits for the offset.
 */
record MessageQueuePosition(boolean inRetryTopic, int queueId, long offset) {

    private static final int OFFSET_BITS = 46;
    private static final int QUEUE_BITS = 16;

    long encode() {
        return (inRetryTopic ? 1L << (OFFSET_BITS + QUEUE_BITS) : 0) | (long) queueId << OFFSET_BITS | offset;
    }

    static MessageQueuePosition decode(long number) {
        return new MessageQueuePosition(
                (number >>> (OFFSET_BITS + QUEUE_BITS) & 1) == 1,
                (int) (number >>> OFFSET_BITS) & ((1 << QUEUE_BITS) - 1),
                number & ((1L << OFFSET_BITS) - 1));
    }
}
