package io.argosy.client.internal.send;

import io.argosy.client.ArgosyException;
import io.argosy.client.QueueRef;
import io.argosy.client.SendReceipt;
import io.argosy.client.internal.CallFailure;

/**
 * Callbacks from the classes that send requests to the producer that owns them. They release send buffer space, and
 * create receipts and exceptions for the application. Thread-safe.
 */
public interface SenderToProducerCallbacks {

    /** Releases the buffer space of completed messages. */
    void releaseBuffer(long sizeBytes);

    /**
     * Creates the receipt of a stored message.
     *
     * @param queueOffset the offset, or -1 if the message has none or it is unknown
     * @param recallHandle the recall handle, or empty if the message is not delayed
     * @param transactionId the transaction ID, or empty if the message is not transactional
     */
    SendReceipt receipt(
            MessageId id,
            QueueRef queue,
            long queueOffset,
            String recallHandle,
            String transactionId,
            boolean duplicate);

    /** Creates the receipt of a delayed or transactional message that was sent in the Argosy client's batch format. */
    SendReceipt receipt(MessageId id, QueueRef queue, PendingMessageTicket ticket);

    ArgosyException toException(CallFailure failure);
}
