package io.argosy.client.internal.ordered;

import io.argosy.client.ArgosyException;
import io.argosy.client.Message;
import io.argosy.client.QueueRef;
import io.argosy.client.SendListener;
import io.argosy.client.SendReceipt;
import io.argosy.client.internal.send.FlushTracker;
import io.argosy.client.internal.send.GrpcMessageEncoder;
import io.argosy.client.internal.send.MessageId;
import io.argosy.client.internal.send.PendingSend;
import io.argosy.client.internal.send.SenderToProducerCallbacks;
import io.argosy.proto.v2.SendResultEntry;
import io.argosy.wire.batch.BytesHash;
import io.argosy.wire.protocol.NamedProducerFields;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** A message that {@link OrderedSender} has queued or sent, with its timestamps and the listener for its outcome. */
final class OrderedMessage extends PendingSend {

    /** The approximate size of a message in a request, excluding its body and attributes. */
    private static final int MESSAGE_FRAMING_BYTES = 256;

    final Message originalMessage;
    /** The hash of the message group, or 0 if there is none. */
    final int messageGroupHash;

    final int sizeBytes;
    private final UnbatchedForm unbatchedForm;
    private final @Nullable SendListener listener;

    /** Whether the message may be moved to any queue, as it has no message group, queue index, partition key or ID. */
    boolean allowsAnyQueue;

    /** A number that increases in the order in which the sender accepted its messages. */
    long sequence;

    /** The time at which the message was first sent. Valid only if {@link #sent} is true. */
    long firstSentNanos;

    boolean sent;

    /**
     * Creates an accepted message.
     *
     * @param heldBytes the send buffer space that was acquired for the message
     * @param flushTracker the flush tracker to notify when the message has its outcome
     */
    OrderedMessage(
            UnbatchedForm unbatchedForm,
            @Nullable SendListener listener,
            int heldBytes,
            long deadlineNanos,
            FlushTracker flushTracker) {
        super(deadlineNanos, flushTracker);
        this.unbatchedForm = unbatchedForm;
        this.originalMessage = unbatchedForm.originalMessage;
        this.messageGroupHash = unbatchedForm.messageGroupHash;
        this.sizeBytes = unbatchedForm.encodedMessage == null
                ? heldBytes - OrderedSender.PER_MESSAGE_OVERHEAD_BYTES + MESSAGE_FRAMING_BYTES
                : unbatchedForm.encodedMessage.getSerializedSize();
        this.listener = listener;
        this.bufferedBytes = heldBytes;
    }

    /**
     * The data needed to send a message on its own, in RocketMQ's protobuf format, instead of in a batch. It is created
     * without holding the sender's lock. The protobuf encoding is built only once it is clear that the message will not
     * be batched.
     */
    static final class UnbatchedForm {

        private final Message originalMessage;
        private final int messageGroupHash;
        private final MessageId id;
        private final boolean transactional;
        private final String namespace;
        private final Instant createdAt;
        private QueueRef queue;
        private io.argosy.proto.v2.@Nullable Message encodedMessage;

        /** @param transactional whether the message belongs to a transaction */
        UnbatchedForm(
                Message originalMessage,
                MessageId id,
                QueueRef queue,
                boolean transactional,
                String namespace,
                Instant createdAt) {
            this.originalMessage = originalMessage;
            this.messageGroupHash =
                    BytesHash.ofTag(originalMessage.messageGroup().orElse(""));
            this.id = id;
            this.queue = queue;
            this.transactional = transactional;
            this.namespace = namespace;
            this.createdAt = createdAt;
            boolean waits = transactional
                    || originalMessage.deliverAt().isPresent()
                    || originalMessage.deliverAfter().isPresent();
            if (waits
                    || id.chosen() != null
                    || originalMessage.kafkaAttributes().isPresent()
                    || (messageGroupHash == 0 && originalMessage.priority().isEmpty())) {
                encodedMessage();
            }
        }

        private io.argosy.proto.v2.Message encodedMessage() {
            if (encodedMessage == null) {
                encodedMessage =
                        GrpcMessageEncoder.encode(originalMessage, id, queue, transactional, namespace, createdAt);
            }
            return encodedMessage;
        }
    }

    /**
     * Returns whether this message may still be sent in a batch. Returns false once the message has been encoded for
     * individual sending. A retry must keep its message ID, and a batch would assign a new one.
     */
    boolean fitsInBatch() {
        return unbatchedForm.encodedMessage == null;
    }

    boolean hasChosenId() {
        return originalMessage.id().isPresent();
    }

    io.argosy.proto.v2.Message unbatchedMessage() {
        return unbatchedForm.encodedMessage();
    }

    /** Changes the target queue. The message must be neither queued for sending nor in flight. */
    void moveToQueue(QueueRef other) {
        unbatchedForm.queue = originalMessage.priority().isPresent()
                ? new QueueRef(other.topic(), other.group(), GrpcMessageEncoder.ANY_QUEUE_ID)
                : other;
        if (unbatchedForm.encodedMessage != null) {
            unbatchedForm.encodedMessage = null;
            unbatchedForm.encodedMessage();
        }
    }

    void onStored(SenderToProducerCallbacks owner, SendResultEntry entry) {
        if (hasChosenId()) {
            QueueRef sentTo = unbatchedForm.queue;
            unbatchedForm.queue = new QueueRef(
                    sentTo.topic(),
                    sentTo.group(),
                    NamedProducerFields.queueIdOf(entry).orElseThrow());
        }
        boolean waits = unbatchedForm.transactional || !entry.getRecallHandle().isEmpty();
        String transactionId = unbatchedForm.transactional ? entry.getTransactionId() : "";
        onStored(
                owner,
                unbatchedForm.id,
                waits ? -1 : entry.getOffset(),
                entry.getRecallHandle(),
                transactionId,
                NamedProducerFields.isDuplicate(entry));
    }

    void onStored(
            SenderToProducerCallbacks owner,
            MessageId id,
            long queueOffset,
            String recallHandle,
            String transactionId,
            boolean duplicate) {
        SendListener waiting = listener;
        if (waiting != null) {
            SendReceipt receipt =
                    owner.receipt(id, unbatchedForm.queue, queueOffset, recallHandle, transactionId, duplicate);
            runListener(unbatchedForm.queue, () -> waiting.stored(receipt));
        }
    }

    @Override
    protected void completeWithFailure(SenderToProducerCallbacks owner, ArgosyException failure) {
        SendListener waiting = listener;
        if (waiting == null) {
            return;
        }
        ArgosyException told = toReportedException(owner, failure);
        runListener(unbatchedForm.queue, () -> waiting.failed(told));
    }
}
