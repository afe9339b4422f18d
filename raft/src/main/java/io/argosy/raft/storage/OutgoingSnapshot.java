package io.argosy.raft.storage;

import io.argosy.raft.core.RestoredRaftState.IndexedMembership;
import io.argosy.raft.storage.SnapshotManifest.SnapshotFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A snapshot of this replica's state that peers can download. Thread-safe, because the files never change. */
public final class OutgoingSnapshot implements Closeable {

    /** The subdirectory of the data directory that contains the snapshot. It is deleted at startup. */
    static final String DIRECTORY = "checkpoint";

    private final Disk disk;
    private final Path directory;
    private final SnapshotManifest manifest;

    private OutgoingSnapshot(Disk disk, Path directory, SnapshotManifest manifest) {
        this.disk = disk;
        this.directory = directory;
        this.manifest = manifest;
    }

    /** Reads every file in the directory to build the manifest of their names, sizes and checksums. */
    static OutgoingSnapshot of(Disk disk, Path directory, long index, long term, Optional<IndexedMembership> config)
            throws IOException {
        List<SnapshotFile> found = new ArrayList<>();
        for (String name : disk.list(directory)) {
            try (Disk.DiskFile file = disk.open(directory.resolve(name), false)) {
                found.add(new SnapshotFile(name, file.sizeBytes(), IncomingSnapshot.crcOf(file)));
            }
        }
        return new OutgoingSnapshot(disk, directory, new SnapshotManifest(index, term, config, found));
    }

    public SnapshotManifest manifest() {
        return manifest;
    }

    /**
     * Reads a chunk of a snapshot file.
     *
     * @throws IllegalArgumentException if the file number or byte range is invalid
     */
    public ByteBuffer read(int file, long offset, int bytes) throws IOException {
        if (file < 0 || file >= manifest.files().size()) {
            throw new IllegalArgumentException(
                    "file " + file + " of " + manifest.files().size());
        }
        SnapshotFile wanted = manifest.files().get(file);
        if (offset < 0 || bytes < 0 || offset + bytes > wanted.sizeBytes()) {
            throw new IllegalArgumentException(bytes + " bytes at " + offset + " of " + wanted);
        }
        // Open the file for each chunk. Chunks are large, and concurrent peers then need not share handles.
        try (Disk.DiskFile open = disk.open(directory.resolve(wanted.name()), false)) {
            ByteBuffer buffer = ByteBuffer.allocate(bytes);
            if (open.readFully(buffer, offset) != bytes) {
                throw new IOException(wanted.name() + " of the snapshot became shorter");
            }
            return buffer.flip();
        }
    }

    /** Deletes the snapshot's files. */
    @Override
    public void close() throws IOException {
        IncomingSnapshot.deleteDirectory(disk, directory);
    }
}
