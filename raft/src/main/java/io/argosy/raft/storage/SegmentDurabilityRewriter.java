package io.argosy.raft.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rewrites a range of a segment file with its current bytes, to make sure that the range is durable. A power loss
 * during the rewrite could destroy a sector that was already durable. The bytes are therefore first saved to a backup
 * file, from which the next startup finishes the rewrite. The backup never becomes stale, because segments are not
 * modified in place. Its layout is in {@code package-info}.
 */
final class SegmentDurabilityRewriter {

    private static final Logger log = LoggerFactory.getLogger(SegmentDurabilityRewriter.class);

    static final String BACKUP_FILE = "rewrite";
    private static final int MAGIC = 0x41524757;
    private static final int BACKUP_HEADER_BYTES = 24;
    /** The maximum bytes that are copied and rewritten in one step. */
    private static final int REWRITE_BYTES_MAX = 1 << 20;

    private SegmentDurabilityRewriter() {}

    /** Writes a byte range of the segment file back in place and fsyncs it, so that the range is durable on return. */
    static void rewriteAndFsyncRange(Disk disk, Path directory, Disk.DiskFile file, long epoch, long from, long to)
            throws IOException {
        ByteBuffer aside = ByteBuffer.allocate(
                BACKUP_HEADER_BYTES + (int) Math.min(REWRITE_BYTES_MAX, Math.max(0, to - from)) + 4);
        long at = from;
        while (at < to) {
            int wanted = (int) Math.min(REWRITE_BYTES_MAX, to - at);
            aside.clear().position(BACKUP_HEADER_BYTES).limit(BACKUP_HEADER_BYTES + wanted);
            // The read may be short, because the padding after the last record may be missing.
            int count = file.readFully(aside, at);
            if (count == 0) {
                break;
            }
            aside.clear().putInt(MAGIC).putLong(epoch).putLong(at).putInt(count).position(BACKUP_HEADER_BYTES + count);
            aside.putInt(Checksums.of(aside, 0, aside.position())).flip();
            saveBackup(disk, directory, aside);
            writeBackupToSegment(file, aside, at, count);
            at += count;
        }
        file.force();
        disk.delete(directory.resolve(BACKUP_FILE));
    }

    private static void saveBackup(Disk disk, Path directory, ByteBuffer bytes) throws IOException {
        try {
            AtomicFile.replace(disk, directory, BACKUP_FILE, bytes);
        } catch (DiskFullException e) {
            // Rewrite without a backup copy, because a full disk must not prevent startup (R35).
            log.warn(
                    "no space for a temporary copy of the end of the log, rewriting it in place directory={}",
                    directory);
        }
    }

    private static void writeBackupToSegment(Disk.DiskFile file, ByteBuffer aside, long at, int count)
            throws IOException {
        ByteBuffer bytes = aside.duplicate().position(BACKUP_HEADER_BYTES).limit(BACKUP_HEADER_BYTES + count);
        file.write(new ByteBuffer[] {bytes}, 1, at);
        file.force();
    }

    /**
     * Returns the backup file's contents if a crash interrupted a rewrite. The caller then calls {@link #resumeRewrite} for
     * each segment, and finally {@link #deleteBackup}.
     */
    static Optional<ByteBuffer> loadInterruptedRewrite(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(BACKUP_FILE);
        if (!disk.exists(path)) {
            return Optional.empty();
        }
        ByteBuffer found = AtomicFile.load(disk, path);
        int end = found.remaining() - 4;
        boolean whole = end > BACKUP_HEADER_BYTES
                && found.getInt(end) == Checksums.of(found, 0, end)
                && found.getInt(0) == MAGIC
                && found.getInt(20) == end - BACKUP_HEADER_BYTES;
        return whole ? Optional.of(found) : Optional.empty();
    }

    /**
     * Completes a rewrite that a crash interrupted, if the backup was taken from this segment file. The file is
     * identified by its epoch, a random ID in its header.
     */
    static void resumeRewrite(ByteBuffer interrupted, Disk.DiskFile file, long epoch) throws IOException {
        long at = interrupted.getLong(12);
        int count = interrupted.getInt(20);
        if (interrupted.getLong(4) == epoch && at + count <= file.sizeBytes()) {
            writeBackupToSegment(file, interrupted, at, count);
            log.info("completed an interrupted rewrite of the end of the log position={} bytes={}", at, count);
        }
    }

    static void deleteBackup(Disk disk, Path directory) throws IOException {
        disk.delete(directory.resolve(BACKUP_FILE));
        disk.delete(directory.resolve(BACKUP_FILE + AtomicFile.TEMP_SUFFIX));
    }
}
