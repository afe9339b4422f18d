package io.argosy.broker.state.command;

import java.nio.ByteBuffer;

/**
 * The command that makes a new timeline the current one, before the leader writes its first journal record. It has no
 * effect while backup is off, or if the current timeline has the same owner. The package documentation specifies the
 * layout.
 *
 * @param inheritedIndex the last log entry that the new timeline takes from its parent instead of storing it again; 0
 *     if the timeline is complete by itself
 */
public record BeginBackupTimeline(long timestampMillis, BackupTimeline timeline, long inheritedIndex)
        implements Command {

    @Override
    public Kind kind() {
        return Kind.BACKUP_TIMELINE;
    }

    @Override
    public ByteBuffer encode() {
        return timeline.put(CommandCodec.begin(this, BackupTimeline.BYTES + 8))
                .putLong(inheritedIndex)
                .flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a BACKUP_TIMELINE command of a known version */
    public static BeginBackupTimeline decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.BACKUP_TIMELINE,
                (timestampMillis, rest) ->
                        new BeginBackupTimeline(timestampMillis, BackupTimeline.get(rest), rest.getLong()));
    }
}
