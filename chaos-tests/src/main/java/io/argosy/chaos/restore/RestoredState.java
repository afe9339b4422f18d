package io.argosy.chaos.restore;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;

/**
 * The contents of a restored broker group, after the delayed messages that were due have entered their queues.
 *
 * @param queuedMessages the messages in the queues, with each queue in offset order
 * @param pendingIds the IDs of the delayed messages that are not due, and of the open transactions
 * @param deliveredIds the IDs of the messages that the consumer group received after the restore
 */
record RestoredState(List<QueuedMessage> queuedMessages, List<Long> pendingIds, Set<Long> deliveredIds) {

    record QueuedMessage(long id, int queueId, long offset, ByteBuffer body) {}

    RestoredState {
        queuedMessages = List.copyOf(queuedMessages);
        pendingIds = List.copyOf(pendingIds);
        deliveredIds = Set.copyOf(deliveredIds);
    }
}
