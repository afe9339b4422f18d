package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The command that starts a new timeline, which is one continuous history of the Raft log in the backup. The leader
 * commits this command before it uploads anything to the timeline. It has no effect if the backup is off, or if the
 * current timeline already has the same broker group UUID and recovery epoch. The package documentation specifies the
 * layout.
 *
 * @param lastInheritedLogIndex the last log entry that the new timeline reuses from the previous timeline instead of uploading
 *     it again; 0 if it reuses none
 */
public record BeginBackupTimeline(long timestampMillis, BackupTimeline timeline, long lastInheritedLogIndex)
        implements Command {

    @Override
    public Kind kind() {
        return Kind.BACKUP_TIMELINE;
    }

    @Override
    public ByteBuffer encode() {
        return timeline.writeTo(CommandCodec.allocate(this, BackupTimeline.ENCODED_BYTES + 8))
                .putLong(lastInheritedLogIndex)
                .flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a BACKUP_TIMELINE command of a known version */
    public static BeginBackupTimeline decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.BACKUP_TIMELINE,
                (timestampMillis, rest) ->
                        new BeginBackupTimeline(timestampMillis, BackupTimeline.readFrom(rest), rest.getLong()));
    }
}
