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

    /** Returns a view of the payload with an independent position. */
    @Override
    public ByteBuffer payload() {
        return payload.duplicate();
    }

    public LogPosition position() {
        return new LogPosition(index, term, timeMillis, payloadCrc);
    }
}
