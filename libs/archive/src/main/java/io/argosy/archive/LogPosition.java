package io.argosy.archive;

import java.time.Instant;

/**
 * Identifies an entry of the Raft log.
 *
 * @param index the log index, or 0 for the position before the first entry
 * @param timeMillis the entry time, which never decreases within a timeline
 * @param payloadCrc the CRC-32C of the payload, or 0 if it is unknown
 */
public record LogPosition(long index, long term, long timeMillis, int payloadCrc) {

    public LogPosition {
        if (index < 0 || term < 0) {
            throw new IllegalArgumentException("index " + index + " or term " + term + " is negative");
        }
    }

    /** Returns whether a local entry with the same index, and with this term and checksum, is the same entry. */
    public boolean matches(long localTerm, int localPayloadCrc) {
        return term == localTerm && (payloadCrc == 0 || payloadCrc == localPayloadCrc);
    }

    public Instant time() {
        return Instant.ofEpochMilli(timeMillis);
    }

    void encode(FieldWriter out) {
        out.putLong(index).putLong(term).putLong(timeMillis).putInt(payloadCrc);
    }

    static LogPosition decode(FieldReader in) {
        return new LogPosition(in.getLong(), in.getLong(), in.getLong(), in.getInt());
    }
}
