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
 * The decoded form of a recall handle or a transaction ID. A client uses a recall handle to cancel a delayed message,
 * and a transaction ID to commit or roll back a half message. {@link RecallHandleCodec} defines the text form.
 *
 * @param dueMillis the delivery time; 0 for a half message
 */
public record RecallHandle(String brokerGroup, int topicId, long dueMillis, long ticket, String messageId) {

    public RecallHandle(String brokerGroup, int topicId, PendingReleaseCondition until, long ticket, String messageId) {
        this(brokerGroup, topicId, until.code(), ticket, messageId);
    }

    public String encode() {
        return RecallHandleCodec.text(brokerGroup, topicId, dueMillis, ticket, messageId);
    }

    /**
     * Returns a text for the client that explains why a delayed message no longer awaits delivery. The broker remembers
     * for one day that a message was recalled.
     */
    public String fate(long nowMillis) {
        String due = "it was due at " + Instant.ofEpochMilli(dueMillis);
        return nowMillis < dueMillis + PendingMessage.WITHDRAWN_REMEMBERED_MILLIS
                ? "the message is no longer pending: " + due
                        + " and was delivered then, unless its topic had been deleted"
                : "unknown: " + due + ", and the broker no longer records whether it was recalled before that";
    }

    /** Returns empty if the text is not a handle that a broker issued. */
    public static Optional<RecallHandle> decode(String text) {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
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
