package io.argosy.broker.state.pending;

import io.argosy.broker.state.command.Withdraw;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/**
 * A message that waits for its time, or for the end of its transaction; or the memory of how that ended.
 *
 * @param ticket log index of the entry that brought it << 16 | its number in there; never changes
 * @param dueMillis when it is to be delivered; of a half message when it came, of a committed one with a row of its own
 *     when it was committed
 * @param tagHash as the queue index has it; known where the bytes are
 * @param user who sent it; empty if that is not known, and of all but half messages
 * @param bytes the message as it came; empty once it does not wait any more, and not there while it {@link #isInLog}
 */
public record WaitingMessage(
        long ticket,
        long dueMillis,
        int topicId,
        int queueId,
        int tagHash,
        State state,
        String user,
        ByteBuffer bytes) {

    /** From the time on at which it was due. */
    public static final long WITHDRAWN_REMEMBERED_MILLIS = TimeUnit.DAYS.toMillis(1);

    private static final long COMMITTED_REMEMBERED_MILLIS = TimeUnit.MINUTES.toMillis(10);

    static final ByteBuffer NO_BYTES = ByteBuffer.allocate(0).asReadOnlyBuffer();

    private static final byte VERSION = 1;

    /** Has the user's name in front of the message, after its length (2). */
    private static final byte VERSION_WITH_USER = 2;

    private static final int BYTES_POSITION = 22;

    /** Codes are stored. */
    public enum State {
        /** For its time. */
        WAITS(0),
        /** It will not be delivered. */
        WITHDRAWN(1),
        /** For the end of its transaction. */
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

    /** The one of that number in an entry. */
    public static long ticket(long logIndex, int ordinal) {
        return logIndex << 16 | ordinal;
    }

    /** Of the entry that brought the message. */
    public static long logIndexOf(long ticket) {
        return ticket >>> 16;
    }

    /** The number of the message in its entry. */
    static int ordinalOf(long ticket) {
        return (int) (ticket & 0xffff);
    }

    public long logIndex() {
        return logIndexOf(ticket);
    }

    int ordinal() {
        return ordinalOf(ticket);
    }

    /** It waits, and only its entry has its bytes: {@link WaitingBodies} fetches them. */
    public boolean isInLog() {
        return isPending() && !bytes.hasRemaining();
    }

    /** @throws IllegalStateException while it {@link #isInLog}: an empty message must never pass for it */
    @Override
    public ByteBuffer bytes() {
        if (isInLog()) {
            throw new IllegalStateException("the bytes of waiting message " + ticket + " were not fetched");
        }
        return bytes;
    }

    WaitingMessage with(int itsTagHash, ByteBuffer itsBytes) {
        return new WaitingMessage(ticket, dueMillis, topicId, queueId, itsTagHash, state, user, itsBytes);
    }

    /** Its transaction is still open, or it will be delivered. */
    public boolean isPending() {
        return state == State.WAITS || state == State.HALF;
    }

    /** When it may be forgotten how it ended. */
    public long forgetMillis() {
        return dueMillis + (state == State.COMMITTED ? COMMITTED_REMEMBERED_MILLIS : WITHDRAWN_REMEMBERED_MILLIS);
    }

    /** What keeps it out of its queue; or, later, forgets that. */
    public Withdraw withdrawal(long nowMillis) {
        return new Withdraw(nowMillis, ticket, topicId);
    }

    WaitingMessage ended(State how, long atMillis) {
        return new WaitingMessage(ticket, atMillis, topicId, queueId, tagHash, how, "", NO_BYTES);
    }

    byte[] encode() {
        byte[] by = user.getBytes(StandardCharsets.UTF_8);
        int userBytes = by.length == 0 ? 0 : 2 + by.length;
        ByteBuffer value = ByteBuffer.allocate(BYTES_POSITION + userBytes + bytes.remaining());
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

    static WaitingMessage decode(long ticket, byte[] value) {
        if (value.length < BYTES_POSITION || (value[0] != VERSION && value[0] != VERSION_WITH_USER)) {
            throw new IllegalStateException("waiting message " + ticket + " is stored in an unknown layout");
        }
        ByteBuffer source = ByteBuffer.wrap(value);
        int userLength = value[0] == VERSION ? 0 : source.getShort(BYTES_POSITION) & 0xffff;
        int position = value[0] == VERSION ? BYTES_POSITION : BYTES_POSITION + 2 + userLength;
        return new WaitingMessage(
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
