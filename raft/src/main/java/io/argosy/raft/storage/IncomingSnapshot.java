package io.argosy.raft.storage;

import io.argosy.raft.storage.SnapshotManifest.SnapshotFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The files of a snapshot being downloaded. They are written in order, so a file number and offset are enough to resume
 * after a broken connection. The snapshot becomes valid when its manifest (the list of its files and checksums) is
 * atomically renamed into place (R24). Files without a manifest are deleted at the next startup. Not thread-safe.
 */
public final class IncomingSnapshot implements Closeable {

    static final String DIRECTORY = "snapshot";
    static final String MANIFEST = "snapshot.manifest";
    private static final String KEEP_LOG_MARKER_FILE = "snapshot.keeps-log";

    private static final int VERIFY_BUFFER_BYTES = 1 << 20;

    private final Disk disk;
    private final Path dataDir;
    private final SnapshotManifest manifest;
    private int currentFileIndex;
    private long offset;
    private long receivedBytes;
    private Optional<Disk.DiskFile> openFile = Optional.empty();

    /** The next chunk to request from the peer. */
    public record FileChunk(int fileIndex, long offset, int bytes) {}

    private IncomingSnapshot(Disk disk, Path dataDir, SnapshotManifest manifest) {
        this.disk = disk;
        this.dataDir = dataDir;
        this.manifest = manifest;
    }

    /** Starts a new snapshot, deleting the files of any previous attempt. */
    static IncomingSnapshot begin(Disk disk, Path dataDir, SnapshotManifest manifest) throws IOException {
        discard(disk, dataDir);
        disk.createDirectories(dataDir.resolve(DIRECTORY));
        disk.syncDirectory(dataDir);
        return new IncomingSnapshot(disk, dataDir, manifest);
    }

    /**
     * Returns the snapshot that was completely downloaded and marked for installation before the last shutdown, if any.
     * Deletes the files of any other download.
     */
    static Optional<SnapshotManifest> recover(Disk disk, Path dataDir) throws IOException {
        Path file = dataDir.resolve(MANIFEST);
        if (disk.exists(file)) {
            Optional<SnapshotManifest> found = SnapshotManifest.decode(AtomicFile.load(disk, file));
            if (found.isEmpty()) {
                // The manifest was fsynced before it was renamed, so this is corruption and not a torn write. The
                // replica cannot fall back to its previous state, because the log may already have been deleted.
                throw new CorruptStoreException(
                        file + " is corrupt, and a snapshot is partly installed: remove the replica from its group and"
                                + " add it again empty.");
            }
            // The files were verified after the download, but may have been corrupted since.
            if (!new IncomingSnapshot(disk, dataDir, found.get()).verify()) {
                throw new CorruptStoreException("a file in " + dataDir.resolve(DIRECTORY)
                        + " is corrupt, and a snapshot is partly installed: remove the replica from its group and"
                        + " add it again empty.");
            }
            return found;
        }
        discard(disk, dataDir);
        return Optional.empty();
    }

    /**
     * Deletes a downloaded snapshot. The manifest is deleted first, so that a crash cannot leave a partial snapshot
     * that looks valid: files without a manifest are ignored.
     */
    static void discard(Disk disk, Path dataDir) throws IOException {
        Path manifest = dataDir.resolve(MANIFEST);
        if (disk.exists(manifest)) {
            disk.delete(manifest);
            disk.syncDirectory(dataDir);
        }
        disk.delete(dataDir.resolve(MANIFEST + AtomicFile.TEMP_SUFFIX));
        disk.delete(dataDir.resolve(KEEP_LOG_MARKER_FILE));
        deleteDirectory(disk, dataDir.resolve(DIRECTORY));
    }

    static void deleteDirectory(Disk disk, Path directory) throws IOException {
        for (String name : disk.list(directory)) {
            disk.delete(directory.resolve(name));
        }
        disk.delete(directory);
    }

    public SnapshotManifest manifest() {
        return manifest;
    }

    public long receivedBytes() {
        return receivedBytes;
    }

    /** Returns the next chunk to request, or empty once the download is complete. */
    public Optional<FileChunk> nextChunk(int bytesMax) throws IOException {
        while (currentFileIndex < manifest.files().size()) {
            SnapshotFile file = manifest.files().get(currentFileIndex);
            if (offset < file.sizeBytes()) {
                return Optional.of(
                        new FileChunk(currentFileIndex, offset, (int) Math.min(bytesMax, file.sizeBytes() - offset)));
            }
            if (openFile.isEmpty()) {
                openFile = Optional.of(disk.open(path(file), true)); // Creates an empty file.
            }
            finishFile();
        }
        return Optional.empty();
    }

    /**
     * Writes the chunk that {@link #nextChunk} returned.
     *
     * @param crc the sender's CRC-32C of the bytes
     * @return false, without writing, if this is not the expected chunk or its checksum does not match
     */
    public boolean write(FileChunk part, ByteBuffer bytes, int crc) throws IOException {
        if (part.fileIndex() != currentFileIndex
                || part.offset() != offset
                || bytes.remaining() != part.bytes()
                || crc != Checksums.of(bytes, bytes.position(), bytes.remaining())) {
            return false;
        }
        SnapshotFile file = manifest.files().get(currentFileIndex);
        if (openFile.isEmpty()) {
            openFile = Optional.of(disk.open(path(file), true));
        }
        openFile.get().write(new ByteBuffer[] {bytes.duplicate()}, 1, offset);
        offset += part.bytes();
        receivedBytes += part.bytes();
        return true;
    }

    private void finishFile() throws IOException {
        try (Disk.DiskFile file = openFile.orElseThrow()) {
            file.force();
        }
        openFile = Optional.empty();
        currentFileIndex++;
        offset = 0;
    }

    /**
     * Reads all files back and compares them with the manifest.
     *
     * @return false if a file is missing or differs in size or checksum
     */
    public boolean verify() throws IOException {
        for (SnapshotFile expected : manifest.files()) {
            if (!disk.exists(path(expected))) {
                return false;
            }
            try (Disk.DiskFile file = disk.open(path(expected), false)) {
                if (file.sizeBytes() != expected.sizeBytes() || crcOf(file) != expected.crc()) {
                    return false;
                }
            }
        }
        return true;
    }

    static int crcOf(Disk.DiskFile file) throws IOException {
        Checksums checksums = new Checksums();
        checksums.reset();
        ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(VERIFY_BUFFER_BYTES, file.sizeBytes() + 1));
        for (long at = 0; ; ) {
            int count = file.readFully(buffer.clear(), at);
            if (count == 0) {
                return checksums.value();
            }
            checksums.add(buffer, 0, count);
            at += count;
        }
    }

    /**
     * Returns whether the snapshot being installed replaces only the state machine's state. The log is kept if it
     * contains the snapshot's last entry.
     */
    static boolean installKeepsExistingLog(Disk disk, Path dataDir) throws IOException {
        return disk.exists(dataDir.resolve(KEEP_LOG_MARKER_FILE));
    }

    /**
     * Durably marks the snapshot as complete, so that a restart finishes its installation.
     *
     * @param keepsLog whether the log has the snapshot's last entry and is kept; otherwise the log is deleted and
     *     restarts after the snapshot
     */
    public void publish(boolean keepsLog) throws IOException {
        disk.syncDirectory(directory());
        Path mark = dataDir.resolve(KEEP_LOG_MARKER_FILE);
        if (keepsLog) {
            disk.open(mark, true).close();
            disk.syncDirectory(dataDir);
        } else if (disk.exists(mark)) {
            disk.delete(mark);
            disk.syncDirectory(dataDir);
        }
        AtomicFile.replace(disk, dataDir, MANIFEST, manifest.encode());
    }

    public Path directory() {
        return dataDir.resolve(DIRECTORY);
    }

    private Path path(SnapshotFile file) {
        return directory().resolve(file.name());
    }

    /**
     * Closes the snapshot file that is currently being written, if any. The downloaded files stay on disk until
     * {@link ReplicaStore#discardSnapshot()} deletes them.
     */
    @Override
    public void close() throws IOException {
        if (openFile.isPresent()) {
            openFile.get().close();
            openFile = Optional.empty();
        }
    }
}
