package io.argosy.broker.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.argosy.broker.state.command.PendingReleaseCondition;
import io.argosy.broker.state.pending.PendingMessage;
import io.argosy.wire.batch.RecallHandleCodec;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;

/**
 * The decoded form of a recall handle or a transaction ID, which share one format. A client uses a recall handle to
 * cancel a delayed message, and a transaction ID to commit or roll back a transactional message.
 * {@link RecallHandleCodec} defines the text form.
 *
 * @param dueMillis the delivery time of a delayed message; 0 for a transactional message
 */
public record RecallHandle(
        String brokerGroup, int topicId, long dueMillis, long delayedMessageTicket, String messageId) {

    /** The explanation for a client whose message is missing because its broker group was restored from a backup. */
    public static final String MISSING_AFTER_RESTORE_TEXT =
            "the broker group was restored from a backup to a time before the message was sent";

    public RecallHandle(
            String brokerGroup, int topicId, PendingReleaseCondition condition, long ticket, String messageId) {
        this(brokerGroup, topicId, condition.code(), ticket, messageId);
    }

    /** Returns the form of the handle that clients of all protocols accept. */
    public String encodeWithTopic(String topic) {
        return RecallHandleCodec.wrap(encode(), topic, brokerGroup, dueMillis, messageId);
    }

    public String encode() {
        return RecallHandleCodec.encode(brokerGroup, topicId, dueMillis, delayedMessageTicket, messageId);
    }

    /**
     * Returns the error text for a client that tries to cancel a delayed message that is no longer waiting for
     * delivery. The broker remembers cancellations for only one day. For an older message, the text therefore says that
     * it is unknown whether the message was delivered or cancelled.
     */
    public String messageNotPendingErrorText(long nowMillis) {
        String due = "it was due at " + Instant.ofEpochMilli(dueMillis);
        return nowMillis < dueMillis + PendingMessage.CANCELLED_OUTCOME_RETENTION_MILLIS
                ? "the message is no longer pending: " + due
                        + " and was delivered then, unless its topic had been deleted"
                : "unknown: " + due + ", and the broker no longer records whether it was recalled before that";
    }

    /** Parses a recall handle or transaction ID. Returns empty if the text is malformed or has a wrong checksum. */
    public static Optional<RecallHandle> decode(String text) {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(RecallHandleCodec.unwrap(text)));
            if (bytes.remaining() < 26
                    || bytes.get(0) != RecallHandleCodec.VERSION
                    || bytes.getInt(bytes.limit() - 4) != RecallHandleCodec.checksum(bytes.array())) {
                return Optional.empty();
            }
            bytes.limit(bytes.limit() - 4).position(1);
            int topicId = bytes.getInt();
            long dueMillis = bytes.getLong();
            long ticket = bytes.getLong();
            byte[] group = new byte[bytes.get() & 0xff];
            bytes.get(group);
            return Optional.of(new RecallHandle(
                    new String(group, UTF_8),
                    topicId,
                    dueMillis,
                    ticket,
                    UTF_8.decode(bytes).toString()));
        } catch (IllegalArgumentException | BufferUnderflowException e) {
            return Optional.empty();
        }
    }
}
