package io.argosy.wire.batch;

import com.google.protobuf.UnknownFieldSet;
import io.argosy.proto.v2.SendMessageResponse;
import java.util.List;

/**
 * Chooses the queue for a FIFO message from its ordering key, which RocketMQ calls a message group. The queue is the
 * key's unsigned {@link BytesHash#ofTag hash}, modulo the number of queues that one broker group uses for the topic's
 * FIFO messages. That number can be lower than the topic's queue count.
 *
 * <p>The leader reports the number in each SendMessage response for a FIFO topic. Older leaders do not report it, and
 * cannot read batches of FIFO messages either. A producer therefore sends FIFO messages individually until it has
 * learned the number. A priority topic reports its number of queues in the same way, for batches of priority messages.
 */
public final class MessageGroupPartitioner {

    /**
     * The protobuf number of a varint field that Argosy adds to {@code SendMessageResponse}. The field tells the
     * producer over how many queues a FIFO topic spreads its ordering keys (message groups).
     */
    public static final int QUEUE_COUNT_FIELD_NUMBER = 1001;

    private MessageGroupPartitioner() {}

    /**
     * Returns the index of the queue for the message group (FIFO ordering key) with the given hash.
     *
     * @param queues the number of queues over which the topic spreads message groups; must be positive
     */
    public static int queueOf(int groupHash, int queues) {
        return Integer.remainderUnsigned(groupHash, queues);
    }

    /**
     * Returns the number of queues over which a FIFO topic spreads its ordering keys (message groups), as reported in a
     * send response. Returns 0 if the response does not report it.
     */
    public static int fifoQueueCountOf(SendMessageResponse response) {
        UnknownFieldSet.Field field = response.getUnknownFields().getField(QUEUE_COUNT_FIELD_NUMBER);
        List<Long> told = field.getVarintList();
        return told.isEmpty() ? 0 : Math.max(0, told.get(0).intValue());
    }
}
