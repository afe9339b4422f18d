package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Identifies a timeline: one continuous history of the Raft log in the backup. Only the broker group with this UUID and
 * recovery epoch (its number of forced recoveries) may write to the timeline.
 */
public record BackupTimeline(UUID id, UUID groupUuid, long recoveryEpoch) {

    public static final int ENCODED_BYTES = 16 + 16 + 8;

    /** Writes {@link #ENCODED_BYTES} bytes at the buffer's position. */
    public ByteBuffer writeTo(ByteBuffer target) {
        return putUuid(putUuid(target, id), groupUuid).putLong(recoveryEpoch);
    }

    /** Reads the bytes that {@link #writeTo} wrote. */
    public static BackupTimeline readFrom(ByteBuffer source) {
        return new BackupTimeline(getUuid(source), getUuid(source), source.getLong());
    }

    public static ByteBuffer putUuid(ByteBuffer target, UUID id) {
        return target.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
    }

    public static UUID getUuid(ByteBuffer source) {
        return new UUID(source.getLong(), source.getLong());
    }
}
