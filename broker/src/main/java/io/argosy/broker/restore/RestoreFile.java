package io.argosy.broker.restore;

import io.argosy.proto.v1.Promotion;
import io.argosy.proto.v1.RestoreInfo;
import io.argosy.proto.v1.RestoreRecord;
import io.argosy.proto.v1.RestoreState;
import io.argosy.raft.LogEntry;
import io.argosy.raft.Membership;
import io.argosy.raft.storage.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The file {@code restore} in a data directory: the CRC-32C of a {@link RestoreRecord} (4 bytes), followed by the
 * record. Thread-safe.
 */
public final class RestoreFile {

    private static final String FILE_NAME = "restore";

    private final Disk disk;
    private final Path directory;
    private volatile RestoreRecord record;

    private RestoreFile(Disk disk, Path directory, RestoreRecord record) {
        this.disk = disk;
        this.directory = directory;
        this.record = record;
    }

    /** Reads the file. A directory without one has an empty record. */
    public static RestoreFile open(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(FILE_NAME);
        if (!disk.exists(path)) {
            return new RestoreFile(disk, directory, RestoreRecord.getDefaultInstance());
        }
        try (Disk.DiskFile file = disk.open(path, false)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(file.sizeBytes(), 2L * LogEntry.PAYLOAD_BYTES_MAX));
            file.readFully(bytes, 0);
            if (bytes.flip().remaining() < 4 || bytes.getInt() != LogEntry.crcOf(bytes)) {
                throw new IOException(path + " is corrupt: start the replica with an empty data directory");
            }
            return new RestoreFile(disk, directory, RestoreRecord.parseFrom(bytes));
        }
    }

    RestoreRecord record() {
        return record;
    }

    /** Returns the membership of the new broker group; empty if no restore has begun in this directory. */
    Optional<Membership> membership() {
        return membershipOf(record);
    }

    static Optional<Membership> membershipOf(RestoreRecord record) {
        return record.getMembership().isEmpty()
                ? Optional.empty()
                : Optional.of(Membership.decode(record.getMembership().asReadOnlyByteBuffer()));
    }

    /** Returns whether this directory holds an unfinished restore, in which case Raft must not run on it. */
    public boolean isUnfinished() {
        return !record.getMembership().isEmpty() && !record.getFinished();
    }

    /** Returns what a running broker reports about the restore that created it, if there was one. */
    public Optional<RestoreInfo> finishedRestore() {
        return record.getFinished()
                ? Optional.of(RestoreInfo.newBuilder()
                        .setState(RestoreState.RESTORE_STATE_PROMOTED)
                        .setPromotion(withoutCommands(record.getPromotion()))
                        .build())
                : Optional.empty();
    }

    /** Returns a copy that is safe to show to any caller. The commands contain the cluster's user accounts. */
    static Promotion withoutCommands(Promotion promotion) {
        return promotion.toBuilder().clearCommands().build();
    }

    /** Changes the record atomically. The change is durable on return. */
    synchronized void update(UnaryOperator<RestoreRecord.Builder> change) throws IOException {
        RestoreRecord changed = change.apply(record.toBuilder()).build();
        if (changed.equals(record)) {
            return;
        }
        ByteBuffer body = ByteBuffer.wrap(changed.toByteArray());
        ByteBuffer bytes = ByteBuffer.allocate(4 + body.remaining())
                .putInt(LogEntry.crcOf(body))
                .put(body)
                .flip();
        disk.createDirectories(directory);
        Path temporary = directory.resolve(FILE_NAME + ".new");
        try (Disk.DiskFile file = disk.open(temporary, true)) {
            file.truncate(0);
            file.write(new ByteBuffer[] {bytes}, 1, 0);
            file.force();
        }
        disk.rename(temporary, directory.resolve(FILE_NAME));
        disk.syncDirectory(directory);
        record = changed;
    }

    /** Remembers a seal permanently, because the store can become unreachable or get a newer timeline. */
    void recordSeal(boolean isSealed) throws IOException {
        update(changed -> changed.setFenced(changed.getFenced() || isSealed));
    }
}
