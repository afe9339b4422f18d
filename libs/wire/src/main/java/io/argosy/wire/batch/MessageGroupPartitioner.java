package io.argosy.wire.batch;

import com.google.protobuf.UnknownFieldSet;
import io.argosy.proto.v2.SendMessageResponse;
import java.util.List;

/**
 * Chooses the queue for a message group, which is the ordering key of FIFO messages. The queue is the key's unsigned
 * {@link BytesHash#ofTag hash}, modulo the number of queues that the topic uses for message groups in this broker
 * group. That number can be lower than the topic's queue count.
 *
 * <p>A producer learns the number from an extension field in each SendMessage response for a FIFO topic. Only a leader
 * that accepts message groups in compact batches sets that field. A producer sends single messages until it has seen
 * the field, so it never sends a batch that the server cannot read.
 */
public final class MessageGroupPartitioner {

    /** The number of the varint extension field in {@code SendMessageResponse}. */
    public static final int FIELD = 1001;

    private MessageGroupPartitioner() {}

    /** @param queues the number of queues used for message groups; must be positive */
    public static int queueOf(int groupHash, int queues) {
        return Integer.remainderUnsigned(groupHash, queues);
    }

    /** Returns the number of queues used for message groups, or 0 if the response does not report it. */
    public static int queueCountIn(SendMessageResponse answer) {
        UnknownFieldSet.Field field = answer.getUnknownFields().getField(FIELD);
        List<Long> told = field.getVarintList();
        return told.isEmpty() ? 0 : Math.max(0, told.get(0).intValue());
    }
}
