package io.argosy.wire.batch;

import com.google.protobuf.UnknownFieldSet;
import io.argosy.proto.v2.SendMessageResponse;
import java.util.List;

/**
 * Chooses the queue for a message group, which is the ordering key of FIFO messages. The queue is the key's unsigned
 * {@link BytesHash#ofTag hash}, modulo the number of queues over which the topic spreads message groups in one broker
 * group. That number can be lower than the topic's queue count.
 *
 * <p>A producer learns the number from an extension field in each SendMessage response for a FIFO topic. Only a leader
 * that accepts FIFO messages in the Argosy client's batch format sets that field. A producer sends messages
 * individually until it has seen the field, so it never sends a batch that the server cannot read.
 */
public final class MessageGroupPartitioner {

    /**
     * The protobuf field number of Argosy's varint extension to {@code SendMessageResponse}, which holds the number of
     * queues over which a FIFO topic spreads its message groups.
     */
    public static final int FIELD = 1001;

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
     * Reads from a send response the number of queues over which the FIFO topic spreads its message groups. Returns 0
     * if the response does not report it.
     */
    public static int queueCountIn(SendMessageResponse answer) {
        UnknownFieldSet.Field field = answer.getUnknownFields().getField(FIELD);
        List<Long> told = field.getVarintList();
        return told.isEmpty() ? 0 : Math.max(0, told.get(0).intValue());
    }
}
