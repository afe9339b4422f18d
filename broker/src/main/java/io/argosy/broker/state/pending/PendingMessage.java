package io.argosy.broker.state.pending;

import io.argosy.broker.state.command.CancelPendingMessage;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/**
 * A delayed or transactional message that is not in its queue yet. An instance can also be an outcome record, which
 * remembers that such a message was canceled or committed.
 *
 * @param ticket the message's permanent id: {@code logIndex << 16 | position} of the log entry that stored it
 * @param dueMillis the delivery time of a delayed message, or the arrival time of a transactional message. In the
 *     separately stored outcome record of a committed message, it is the commit time
 * @param tagHash the hash of the tag, as stored in the queue index; valid only if the bytes are present
 * @param user the sender of a transactional message; empty if unknown, and for other messages
 * @param bytes the message as it was sent; empty in an outcome record, and unavailable while {@link #isPayloadInLog} is true
 */
public record PendingMessage(
        long ticket,
        long dueMillis,
        int topicId,
        int queueId,
        int tagHash,
        State state,
        String user,
        ByteBuffer bytes) {

    /**
     * How long the state remembers that a delayed or transactional message was canceled, so that a retried request gets
     * a consistent response. The period starts at the message's delivery time, or its arrival time if it is
     * transactional.
     */
    public static final long CANCELLED_OUTCOME_RETENTION_MILLIS = TimeUnit.DAYS.toMillis(1);

    private static final long COMMITTED_OUTCOME_RETENTION_MILLIS = TimeUnit.MINUTES.toMillis(10);

    static final ByteBuffer NO_BYTES = ByteBuffer.allocate(0).asReadOnlyBuffer();

    private static final byte VERSION = 1;

    /** The row layout in which the sender's user name, with a two-byte length, precedes the message bytes. */
    private static final byte VERSION_WITH_USER = 2;

    private static final int PAYLOAD_POSITION = 22;

    /**
     * The state of a delayed or transactional message. The codes are persisted, and the package documentation lists the
     * transitions.
     */
    public enum State {
        /** A delayed message that awaits its delivery time. */
        DELAYED(0),
        /** A message that was canceled or rolled back, and will not be delivered. */
        WITHDRAWN(1),
        /**
         * A transactional message that waits for its transaction to commit or roll back. RocketMQ calls it a half
         * message.
         */
        HALF(2),
        COMMITTED(3);

        private final byte code;

        State(int code) {
            this.code = (byte) code;
        }

        private static State ofCode(byte code) {
            for (State state : values()) {
                if (state.code == code) {
                    return state;
                }
            }
            throw new IllegalStateException("waiting message in the unknown state " + code);
        }
    }

    /** Returns a pending message's permanent ID (ticket), given its log entry and its position in that entry. */
    public static long ticket(long logIndex, int ordinal) {
        return logIndex << 16 | ordinal;
    }

    /** Returns the index of the log entry that stored the ticket's message. */
    public static long logIndexOf(long ticket) {
        return ticket >>> 16;
    }

    /** Returns the position of the ticket's message within its log entry. */
    static int ordinalOf(long ticket) {
        return (int) (ticket & 0xffff);
    }

    public long logIndex() {
        return logIndexOf(ticket);
    }

    int ordinal() {
        return ordinalOf(ticket);
    }

    /** Returns whether the message is still pending and lacks its bytes; see {@link PendingMessageReader}. */
    public boolean isPayloadInLog() {
        return isPending() && !bytes.hasRemaining();
    }

    /**
     * Returns the serialized message.
     *
     * @throws IllegalStateException if the bytes have not been read from the log yet ({@link #isPayloadInLog}), so that an
     *     empty buffer is never mistaken for the message
     */
    @Override
    public ByteBuffer bytes() {
        if (isPayloadInLog()) {
            throw new IllegalStateException("the bytes of waiting message " + ticket + " were not fetched");
        }
        return bytes;
    }

    PendingMessage withPayload(int itsTagHash, ByteBuffer itsBytes) {
        return new PendingMessage(ticket, dueMillis, topicId, queueId, itsTagHash, state, user, itsBytes);
    }

    /** Returns whether the message still awaits its delivery time or the end of its transaction. */
    public boolean isPending() {
        return state == State.DELAYED || state == State.HALF;
    }

    /** Returns the time until which the state remembers that this message was committed or canceled. */
    public long expiryMillis() {
        return dueMillis
                + (state == State.COMMITTED ? COMMITTED_OUTCOME_RETENTION_MILLIS : CANCELLED_OUTCOME_RETENTION_MILLIS);
    }

    /**
     * Returns the command that cancels this message. If the message was already committed or canceled, the command
     * instead deletes the record of that outcome, provided that the record has expired.
     */
    public CancelPendingMessage cancelCommand(long nowMillis) {
        return new CancelPendingMessage(nowMillis, ticket, topicId);
    }

    PendingMessage withOutcome(State how, long atMillis) {
        return new PendingMessage(ticket, atMillis, topicId, queueId, tagHash, how, "", NO_BYTES);
    }

    byte[] encode() {
        byte[] by = user.getBytes(StandardCharsets.UTF_8);
        int userBytes = by.length == 0 ? 0 : 2 + by.length;
        ByteBuffer value = ByteBuffer.allocate(PAYLOAD_POSITION + userBytes + bytes.remaining());
        value.put(by.length == 0 ? VERSION : VERSION_WITH_USER)
                .put(state.code)
                .putLong(dueMillis)
                .putInt(topicId)
                .putInt(queueId)
                .putInt(tagHash);
        if (by.length > 0) {
            value.putShort((short) by.length).put(by);
        }
        return value.put(bytes.duplicate()).array();
    }

    static PendingMessage decode(long ticket, byte[] value) {
        if (value.length < PAYLOAD_POSITION || (value[0] != VERSION && value[0] != VERSION_WITH_USER)) {
            throw new IllegalStateException("waiting message " + ticket + " is stored in an unknown layout");
        }
        ByteBuffer source = ByteBuffer.wrap(value);
        int userLength = value[0] == VERSION ? 0 : source.getShort(PAYLOAD_POSITION) & 0xffff;
        int position = value[0] == VERSION ? PAYLOAD_POSITION : PAYLOAD_POSITION + 2 + userLength;
        return new PendingMessage(
                ticket,
                source.getLong(2),
                source.getInt(10),
                source.getInt(14),
                source.getInt(18),
                State.ofCode(value[1]),
                new String(value, position - userLength, userLength, StandardCharsets.UTF_8),
                source.slice(position, value.length - position));
    }
}
