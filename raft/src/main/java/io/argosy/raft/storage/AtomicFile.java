package io.argosy.raft.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** Replaces a small file atomically: writes a temporary file, fsyncs it, renames it, and fsyncs the directory (R4). */
final class AtomicFile {

    static final String TEMP_SUFFIX = ".tmp";

    private AtomicFile() {}

    static void replace(Disk disk, Path directory, String name, ByteBuffer bytes) throws IOException {
        Path aside = directory.resolve(name + TEMP_SUFFIX);
        try (Disk.DiskFile file = disk.open(aside, true)) {
            file.truncate(0);
            file.write(new ByteBuffer[] {bytes.duplicate()}, 1, 0);
            file.force();
        } catch (DiskFullException e) {
            disk.delete(aside);
            throw e;
        }
        disk.rename(aside, directory.resolve(name));
        disk.syncDirectory(directory);
    }

    static ByteBuffer load(Disk disk, Path path) throws IOException {
        try (Disk.DiskFile file = disk.open(path, false)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(file.sizeBytes(), 64 << 20));
            file.readFully(bytes, 0);
            return bytes.flip();
        }
    }
}
