package io.argosy.client.internal.batch;

import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.SendListener;
import io.argosy.client.SendReceipt;
import io.argosy.client.internal.HostName;
import io.argosy.client.internal.send.FlushTracker;
import io.argosy.client.internal.send.InFlightLimiter;
import io.argosy.client.internal.send.MessageId;
import io.argosy.client.internal.send.PendingMessageTicket;
import io.argosy.client.internal.send.PendingSend;
import io.argosy.client.internal.send.SenderToProducerCallbacks;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.CompactBatchBuilder.HeaderFields;
import io.argosy.wire.batch.MessageIdFormatter;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A batch of messages for one queue, with the listeners for their outcomes. It is filled under the lock of
 * {@link InFlightLimiter}, and then owned by the request that sends it.
 */
final class SendBatch extends PendingSend {

    /** An upper bound on the number of bytes that the batch format adds to each message body. */
    private static final int MESSAGE_FRAMING_BYTES = 8;

    private static final @Nullable SendListener[] NO_LISTENERS = new SendListener[0];

    /**
     * The list of unsent batches for the queue to which this batch is addressed. It changes if the batch is rerouted to
     * another queue.
     */
    QueueSendBacklog backlog;

    /** The list node that links this batch into its sender's list of all batches that are queued or in flight. */
    final IntrusiveList.Link<SendBatch> listNode = new IntrusiveList.Link<>(this);

    final long createdNanos;
    final CompactBatchBuilder batchBuilder;

    /**
     * The send listener of each message, indexed by the message's position in the batch, or null if the message has
     * none. The array may be shorter than the batch if the last messages have no listener.
     */
    private @Nullable SendListener[] listeners = NO_LISTENERS;

    /** Whether the batch is sent without lingering, for example because a caller is flushing. */
    boolean skipsLinger;

    /**
     * Whether this batch may be moved to any queue of the topic. False if one of its messages has a queue index or
     * partition key.
     */
    boolean allowsAnyQueue = true;

    /** Whether the batch is in flight to a broker group that is down, and should be requeued for another one. */
    volatile boolean needsFailover;

    /**
     * Whether this batch has been sent before and was then requeued. If so, the gRPC stream of the earlier attempt may
     * still be reading the batch's byte array, so the array must not be reused.
     */
    boolean sentAtLeastOnce;

    // The producer ID in the batch header. This field and those below are set when the batch is first sent.
    private long producerId;
    private long bornMillis;
    private int messageIdSeconds;
    private int messageIdCounter;
    private int sizeBytes;

    SendBatch(QueueSendBacklog backlog, byte[] bodies, long nowNanos, long deadlineNanos, FlushTracker flushTracker) {
        super(deadlineNanos, flushTracker);
        this.backlog = backlog;
        this.createdNanos = nowNanos;
        this.batchBuilder = new CompactBatchBuilder(bodies, HostName.LOCAL);
    }

    void add(Message message, @Nullable SendListener listener, int heldByMessage) {
        int ordinal = batchBuilder.count();
        batchBuilder.add(message.body(), message.tag(), message.keys(), message.properties());
        bufferedBytes += heldByMessage;
        if (listener != null) {
            if (ordinal >= listeners.length) {
                listeners = Arrays.copyOf(listeners, Math.max(ordinal + 1, listeners.length * 2));
            }
            listeners[ordinal] = listener;
        }
    }

    /**
     * Returns whether a message of this size can be added without exceeding the given count and size limits. Always
     * false once the batch has been sent.
     */
    boolean hasRoom(int messageBytes, int countMax, int bytesMax) {
        return !hasMessageIds()
                && batchBuilder.count() < countMax
                && batchBuilder.sizeBytes() + messageBytes + MESSAGE_FRAMING_BYTES <= bytesMax;
    }

    int count() {
        return batchBuilder.count();
    }

    long bufferedBytes() {
        return bufferedBytes;
    }

    boolean hasMessageIds() {
        return producerId != 0;
    }

    void assignMessageIds(long byProducer, long nowMillis, int counter) {
        producerId = byProducer;
        bornMillis = nowMillis;
        messageIdSeconds = MessageIdFormatter.toMessageIdSeconds(nowMillis);
        messageIdCounter = counter;
        sizeBytes = batchBuilder.sizeBytes();
    }

    /** Returns the header fields for sending this batch to its current target queue with the given sequence number. */
    HeaderFields header(long sequence) {
        return new HeaderFields(
                backlog.queue.queueId(), producerId, sequence, bornMillis, messageIdSeconds, messageIdCounter);
    }

    /** Returns the approximate encoded size. Valid once the batch has been sent. */
    int sizeBytes() {
        return sizeBytes;
    }

    /**
     * Reports success to all listeners.
     *
     * @param baseOffset the offset of the first message, or -1 if unknown. For delayed and transactional messages, this
     *     is the number (ticket) that the broker assigned instead of an offset.
     */
    void completeSuccessfully(SenderToProducerCallbacks owner, long baseOffset, int topicId) {
        for (int i = 0; i < listeners.length; i++) {
            SendListener listener = listeners[i];
            if (listener != null) {
                MessageId id = new MessageId(producerId, messageIdSeconds, messageIdCounter + i);
                SendReceipt receipt = batchBuilder.hasDelayedOrHalfMessages()
                        ? owner.receipt(
                                id,
                                backlog.ref,
                                new PendingMessageTicket(topicId, baseOffset + i, batchBuilder.dueMillis(i)))
                        : owner.receipt(id, backlog.ref, baseOffset < 0 ? -1 : baseOffset + i, "", "", false);
                runListener(backlog.ref, () -> listener.stored(receipt));
            }
        }
    }

    @Override
    protected void completeWithFailure(SenderToProducerCallbacks owner, ArgosyException failure) {
        ArgosyException told = toReportedException(owner, failure);
        for (SendListener listener : listeners) {
            if (listener != null) {
                runListener(backlog.ref, () -> listener.failed(told));
            }
        }
    }
}
