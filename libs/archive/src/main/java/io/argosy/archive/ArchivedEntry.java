package io.argosy.archive;

import java.nio.ByteBuffer;

/**
 * A committed Raft log entry. The archive does not interpret its type or payload.
 *
 * @param type the code of the Raft entry type
 * @param timeMillis the entry time; when writing, 0 for an entry that has none
 * @param payloadCrc the CRC-32C of the payload
 */
public record ArchivedEntry(long index, long term, byte type, long timeMillis, int payloadCrc, ByteBuffer payload) {

    private static final byte LOST_ENTRY_TYPE = -1;

    /** Returns a stand-in for an unreadable entry, with the term and the time of the given position. */
    static ArchivedEntry placeholderForLostEntry(long index, LogPosition known) {
        return new ArchivedEntry(index, known.term(), LOST_ENTRY_TYPE, known.timeMillis(), 0, ByteBuffer.allocate(0));
    }

    /**
     * Returns whether a {@linkplain Archive#withSalvageMode salvage} could not read this entry. It then has no payload, and its
     * term and time may be those of a later entry.
     */
    public boolean isLost() {
        return type == LOST_ENTRY_TYPE;
    }

    /** Returns a view of the payload with an independent position. */
    @Override
    public ByteBuffer payload() {
        return payload.duplicate();
    }

    public LogPosition position() {
        return new LogPosition(index, term, timeMillis, payloadCrc);
    }
}
