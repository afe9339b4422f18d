package io.argosy.client;

import io.argosy.wire.name.MessageAttributeRules;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * A message that a consumer has received. Thread-safe. It may share memory with the other messages of its response, so
 * keeping one message can keep all of them in memory.
 */
public abstract sealed class ReceivedMessage permits ProtobufMessage, CompactBatchMessage {

    private final QueueRef queue;
    private final long queueOffset;
    private @Nullable LeasedRange lease;
    private long expiresMillis;

    /** Null if the handle follows from the lease, or if the message was pulled. */
    private volatile @Nullable String receiptHandle;

    ReceivedMessage(QueueRef queue, long queueOffset) {
        this.queue = queue;
        this.queueOffset = queueOffset;
    }

    /** Returns the message ID, which is the same on every delivery. */
    public abstract String messageId();

    /** Returns the name of the topic. */
    public final String topic() {
        return queue.topic();
    }

    /** Returns the queue that holds the message. */
    public final QueueRef queue() {
        return queue;
    }

    /** Returns the message's offset in its queue. */
    public final long queueOffset() {
        return queueOffset;
    }

    /** Returns a copy of the body. */
    public final byte[] body() {
        ByteBuffer view = bodyBuffer();
        byte[] body = new byte[view.remaining()];
        view.get(body);
        return body;
    }

    /** Returns a read-only view of the body, without copying it. */
    public abstract ByteBuffer bodyBuffer();

    /**
     * Like {@link #bodyBuffer}, but each call decompresses a body that a RocketMQ gRPC producer sent with the encoding
     * {@code GZIP}. The body stays compressed if it is corrupt, or if it would exceed 4 MiB.
     */
    public ByteBuffer decompressedBody() {
        return bodyBuffer();
    }

    /** Returns the size of the body in bytes. */
    public abstract int bodySizeBytes();

    /** Returns whether the message is a {@link Message#tombstone tombstone}, or a Kafka record with a null value. */
    public final boolean isTombstone() {
        return bodySizeBytes() == 0 && MessageAttributeRules.marksTombstone(properties());
    }

    /** Returns the tag, if the producer set one. */
    public abstract Optional<String> tag();

    /** Returns the lookup keys that the producer set. */
    public abstract List<String> keys();

    /** Returns the user properties. */
    public abstract Map<String, String> properties();

    /**
     * Returns the exact key and headers of a Kafka record, in an opaque form for {@link Message.Builder#kafkaAttributes}. The buffer is
     * empty if {@link #keys} and {@link #properties} are exact, or if the key and headers exceed 1 MiB.
     */
    public ByteBuffer kafkaAttributes() {
        return ByteBuffer.allocate(0);
    }

    /**
     * Returns the headers that carry the message's distributed tracing context. They include {@code traceparent} if the
     * producer sent the message within a trace.
     */
    Map<String, String> traceHeaders() {
        return properties();
    }

    /** Returns the message group, if there is one. Messages of one message group are delivered sequentially. */
    public abstract Optional<String> messageGroup();

    /** Returns the priority that the producer set, if any. It can exceed the topic's highest level. */
    public abstract OptionalInt priority();

    /** Returns the time at which the producer created the message, by the producer's clock. */
    public abstract Instant bornAt();

    /** Returns the time at which the cluster stored the message. */
    public abstract Instant storedAt();

    /**
     * Returns the end of the message's time to live, by the cluster's clock. A prefetched message can reach the listener
     * after that time. Empty if the message does not expire, if a {@link PullConsumer} read it, or with an older broker.
     */
    public final Optional<Instant> expiresAt() {
        return expiresMillis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(expiresMillis));
    }

    /** Must be called before the message is passed to another thread. */
    final void expiresMillis(long millis) {
        expiresMillis = millis;
    }

    /** Returns the host name of the producer. */
    public abstract String bornHost();

    /** Returns the delivery attempt: 1 for the first delivery, or 0 if a {@link PullConsumer} read the message. */
    public int deliveryAttempt() {
        return lease == null ? 0 : lease.attempt;
    }

    /**
     * Returns the receipt handle, which is the broker's token for acknowledging this delivery. Empty for a message read
     * by a pull consumer, which is not acknowledged.
     */
    final String receiptHandle() {
        String own = receiptHandle;
        if (own != null) {
            return own;
        }
        return lease == null ? "" : LeasedRange.Slice.of(this).handle().receiptHandle();
    }

    final void receiptHandle(String newer) {
        receiptHandle = newer;
    }

    final LeasedRange lease() {
        return Objects.requireNonNull(lease);
    }

    /** Must be called before the message is passed to another thread. */
    final void lease(LeasedRange range) {
        lease = range;
    }

    @Override
    public final String toString() {
        return messageId() + " in " + queue + " at " + queueOffset;
    }
}
