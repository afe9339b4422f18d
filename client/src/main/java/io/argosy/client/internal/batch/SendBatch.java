package io.argosy.client.internal.batch;

import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.SendListener;
import io.argosy.client.SendReceipt;
import io.argosy.client.internal.HostName;
import io.argosy.client.internal.send.Departures;
import io.argosy.client.internal.send.Flushing;
import io.argosy.client.internal.send.MessageId;
import io.argosy.client.internal.send.SendOwner;
import io.argosy.client.internal.send.Sent;
import io.argosy.client.internal.send.Ticket;
import io.argosy.wire.batch.CompactBatchBuilder;
import io.argosy.wire.batch.CompactBatchBuilder.Labels;
import io.argosy.wire.batch.MessageIds;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Messages for one queue that leave together: their bytes, and the listeners for their outcomes. Filled under the lock
 * of {@link Departures}, then owned by one delivery.
 */
final class SendBatch extends Sent {

    /** More than what the batch's format puts around a body. */
    private static final int FRAME_BYTES = 8;

    private static final @Nullable SendListener[] NO_LISTENERS = new SendListener[0];

    /** Another one once it has moved. */
    QueueBacklog backlog;

    /** In the unfinished batches of its sender. */
    final IntrusiveList.Link<SendBatch> link = new IntrusiveList.Link<>(this);

    final long createdNanos;
    final CompactBatchBuilder messages;

    /** By ordinal; null for messages without a listener. Shorter than the batch if the last messages have none. */
    private @Nullable SendListener[] listeners = NO_LISTENERS;

    /** A caller waits for everything that was accepted so far: the batch leaves without waiting for more messages. */
    boolean hurries;

    /** None of its messages asks for a queue. */
    boolean goesAnywhere = true;

    /** It is under way to a broker group that is down, and is wanted back for another one. */
    volatile boolean stranded;

    /** It was under way before, and that stream may still read its array. */
    boolean leftBefore;

    // Set when the batch leaves first.
    private long producer;
    private long bornMillis;
    private int idSeconds;
    private int idCounter;
    private int sizeBytes;

    SendBatch(QueueBacklog backlog, byte[] bodies, long nowNanos, long deadlineNanos, Flushing flushing) {
        super(deadlineNanos, flushing);
        this.backlog = backlog;
        this.createdNanos = nowNanos;
        this.messages = new CompactBatchBuilder(bodies, HostName.LOCAL);
    }

    void add(Message message, @Nullable SendListener listener, int heldByMessage) {
        int ordinal = messages.count();
        messages.add(message.body(), message.tag(), message.keys(), message.properties());
        heldBytes += heldByMessage;
        if (listener != null) {
            if (ordinal >= listeners.length) {
                listeners = Arrays.copyOf(listeners, Math.max(ordinal + 1, listeners.length * 2));
            }
            listeners[ordinal] = listener;
        }
    }

    /** Whether a message of this size fits below the bound. */
    boolean hasRoom(int messageBytes, int countMax, int bytesMax) {
        return !hasIds()
                && messages.count() < countMax
                && messages.sizeBytes() + messageBytes + FRAME_BYTES <= bytesMax;
    }

    int count() {
        return messages.count();
    }

    long heldBytes() {
        return heldBytes;
    }

    boolean hasIds() {
        return producer != 0;
    }

    void identify(long byProducer, long nowMillis, int counter) {
        producer = byProducer;
        bornMillis = nowMillis;
        idSeconds = MessageIds.seconds(nowMillis);
        idCounter = counter;
        sizeBytes = messages.sizeBytes();
    }

    /** @param sequence in the queue where it goes now */
    Labels labels(long sequence) {
        return new Labels(backlog.queue.queueId(), producer, sequence, bornMillis, idSeconds, idCounter);
    }

    /** On the wire, about; once it leaves. */
    int sizeBytes() {
        return sizeBytes;
    }

    /** @param baseOffset of the first message, or its ticket if it waits; -1 if it is not known */
    void succeed(SendOwner owner, long baseOffset, int topicId) {
        for (int i = 0; i < listeners.length; i++) {
            SendListener listener = listeners[i];
            if (listener != null) {
                MessageId id = new MessageId(producer, idSeconds, idCounter + i);
                SendReceipt receipt = messages.waits()
                        ? owner.receipt(id, backlog.ref, new Ticket(topicId, baseOffset + i, messages.dueMillis(i)))
                        : owner.receipt(id, backlog.ref, baseOffset < 0 ? -1 : baseOffset + i, "", "");
                tell(backlog.ref, () -> listener.stored(receipt));
            }
        }
    }

    @Override
    protected void failed(SendOwner owner, ArgosyException failure) {
        ArgosyException told = told(owner, failure);
        for (SendListener listener : listeners) {
            if (listener != null) {
                tell(backlog.ref, () -> listener.failed(told));
            }
        }
    }
}
