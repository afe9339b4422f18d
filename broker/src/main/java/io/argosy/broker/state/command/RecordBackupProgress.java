package io.argosy.broker.state.command;

import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * The command with which the leader tells all replicas how far the backup has come. It has no effect unless
 * {@code timeline} is the backup's current timeline. The package documentation specifies the layout.
 *
 * @param takenOverByOtherCluster whether another cluster has taken over the backup, so that this broker group must reject clients
 */
public record RecordBackupProgress(
        long timestampMillis, UUID timeline, boolean takenOverByOtherCluster, BackupProgress progress)
        implements Command {

    /** The timeline in a report of a take-over that was found while the backup was reset or disabled. */
    public static final UUID NO_TIMELINE = new UUID(0, 0);

    @Override
    public Kind kind() {
        return Kind.BACKUP_PROGRESS;
    }

    @Override
    public ByteBuffer encode() {
        ByteBuffer payload = CommandCodec.allocate(this, 16 + 1 + progress.encodedBytes());
        return progress.writeTo(BackupTimeline.putUuid(payload, timeline).put((byte) (takenOverByOtherCluster ? 1 : 0)))
                .flip();
    }

    /** @throws IllegalArgumentException if the bytes are not a BACKUP_PROGRESS command of a known version */
    public static RecordBackupProgress decode(ByteBuffer payload) {
        return CommandCodec.decode(
                payload,
                Kind.BACKUP_PROGRESS,
                (timestampMillis, rest) -> new RecordBackupProgress(
                        timestampMillis, BackupTimeline.getUuid(rest), rest.get() != 0, BackupProgress.readFrom(rest)));
    }
}
